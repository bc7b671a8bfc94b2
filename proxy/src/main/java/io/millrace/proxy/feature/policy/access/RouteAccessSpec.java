package io.millrace.proxy.feature.policy.access;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.AccessSpec;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import org.jspecify.annotations.NullMarked;

/** The key {@code access} of a route. */
@NullMarked
public final class RouteAccessSpec extends PolicyType<Values, RouteAccessConfig> {

    private static final Key<Values> KEY = Key.optional(
            "access",
            AccessSpec.SECTION,
            "none",
            "Allow and deny lists for the real client address; denied requests get 403. off skips the list or the"
                    + " refusing respond of an overlapping route (http only)");

    public RouteAccessSpec() {
        super(KEY, Phase.GUARD, Merge.ROUTE_ONLY);
    }

    @Override
    public RouteAccessConfig build(Values access) {
        return new RouteAccessConfig(AccessSpec.buildOrNull(access));
    }

    @Override
    public void check(Located<Values> access, Reading reading) {
        AccessSpec.check(access, reading);
    }

    @Override
    public void compile(RouteAccessConfig config, PolicyContext context, PlanBuilder plan) {
        plan.filterRequests(new AccessList(config, context.scope()));
    }
}
