package io.millrace.proxy.feature.policy.mirror;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Portions;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.PolicySpec;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The keys of {@code mirror}. */
@NullMarked
public final class MirrorSpec extends PolicyType<Values, MirrorConfig> {
    private static final Key<String> POOL = Key.required("pool", Scalars.name("a pool"), "Pool that gets the copies");
    private static final Key<Double> PERCENT =
            Key.withDefault("percent", Portions.percentNumber(), "100", "Share of the requests to copy, spread evenly");
    private static final Key<Integer> MAX_REQUESTS = Key.withDefault(
            "max-requests",
            Scalars.whole(1, 100_000),
            "256",
            "Copies in progress, for each route and node. Further ones are dropped");
    private static final Key<Integer> MAX_BUFFER = Key.withDefault(
            "max-buffer",
            Scalars.size("1KiB", "1GiB"),
            "16MiB",
            "Body data of all those copies that the pool has not taken yet. A copy that exceeds it is aborted");
    private static final Key<Duration> TIMEOUT = Key.withDefault(
            "timeout", Scalars.duration("10ms", "1h"), "10s", "How long a copy may go on after the original has ended");
    private static final Key<Values> KEY = Key.optional(
            "mirror",
            new Section(List.of(POOL, PERCENT, MAX_REQUESTS, MAX_BUFFER, TIMEOUT)),
            "none",
            "Also send requests to a second pool, and drop its responses. A route's settings replace the listener's (http only)");

    public MirrorSpec() {
        super(KEY, Phase.FORWARDING, Merge.REPLACE);
    }

    @Override
    public MirrorConfig build(Values mirror) {
        return new MirrorConfig(
                mirror.of(POOL),
                mirror.of(PERCENT),
                mirror.of(MAX_REQUESTS),
                mirror.of(MAX_BUFFER),
                mirror.of(TIMEOUT));
    }

    @Override
    public List<Located<String>> pools(Values mirror) {
        return mirror.says(POOL) ? List.of(mirror.located(POOL)) : List.of();
    }

    @Override
    public void checkOwner(Values owner, Reading reading) {
        Values mirror = owner.of(KEY);
        List<Key<?>> actions = PolicySpec.actionKeys().stream()
                .filter(action -> owner.of(action) != null)
                .toList();
        if (mirror == null || actions.size() != 1) {
            return;
        }
        List<String> served = PolicySpec.actionPools(owner).map(Located::value).toList();
        if (served.isEmpty()) {
            reading.refuse(
                    owner.located(KEY).spot(),
                    "mirror has no effect on " + actions.get(0).name()
                            + " (expected: an action that forwards to a pool)");
        } else if (served.equals(Collections.singletonList(mirror.of(POOL))) && mirror.says(POOL)) {
            reading.refuse(
                    mirror.located(POOL).spot(), "this pool serves the requests already (expected: another pool)");
        }
    }

    @Override
    public void compile(MirrorConfig config, PolicyContext context, PlanBuilder plan) {
        plan.bodyStage(new RouteMirror(config, context));
    }

    @Override
    public List<String> habits() {
        return List.of("listeners : mirrorrequestbody|requestmirrorpolicies|shadow : write mirror: { pool: NAME }");
    }
}
