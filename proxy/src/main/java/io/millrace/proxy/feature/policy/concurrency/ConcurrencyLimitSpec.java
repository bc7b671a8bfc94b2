package io.millrace.proxy.feature.policy.concurrency;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.traffic.policy.LimitKey;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.security.SecureRandom;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The keys of {@code concurrency-limit}. */
@NullMarked
public final class ConcurrencyLimitSpec extends PolicyType<Values, ConcurrencyLimitConfig> implements Feature {
    private static final Key<Integer> MAX = Key.required(
            "max", Scalars.whole(1, 10_000_000), "Requests in progress for each client or value, on this node");

    private static final Key<Values> KEY = Key.optional(
            "concurrency-limit",
            new Section(List.of(LimitKey.BY, MAX, LimitKey.GROUP)),
            "none",
            "Respond 429 to a client with too many requests in progress. On a route, off skips the listener's"
                    + " (http only)");

    public ConcurrencyLimitSpec() {
        super(KEY, Phase.GUARD, Merge.ADD);
    }

    @Override
    public ConcurrencyLimitConfig build(Values limit) {
        return new ConcurrencyLimitConfig(LimitKey.read(limit), limit.of(MAX), limit.of(LimitKey.GROUP));
    }

    @Override
    public boolean usesClaims(Values limit) {
        return LimitKey.read(limit).on() == LimitKey.By.CLAIM;
    }

    @Override
    public void compile(ConcurrencyLimitConfig config, PolicyContext context, PlanBuilder plan) {
        // Requests in progress also count against a changed maximum.
        Slots slots = config.group() != null
                ? context.part(SlotGroups.class).find(List.of(config.group(), config.by()))
                : context.scope()
                        .keep(List.of(context.owner(), config.by()), Slots.class, () -> new Slots(new SecureRandom()));
        plan.filterRequests(new ConcurrencyLimiter(config, slots, context.scope()));
    }

    @Override
    public FeaturePart start(NodeContext node) {
        return new SlotGroups();
    }

    @Override
    public List<String> habits() {
        return List.of("listeners : limitconn : write concurrency-limit: { max: 10 }");
    }
}
