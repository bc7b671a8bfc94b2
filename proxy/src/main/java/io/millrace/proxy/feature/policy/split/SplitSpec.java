package io.millrace.proxy.feature.policy.split;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/** The keys of the action {@code split}. */
@NullMarked
public final class SplitSpec extends PolicyType<List<Located<Values>>, SplitConfig> {

    private static final int MAX_POOLS = 32;

    private static final Key<String> POOL =
            Key.optional("pool", Scalars.name("a pool"), "none", "Pool that gets this share");
    private static final Key<Integer> STATUS = Key.optional(
            "status",
            Scalars.whole(400, 599),
            "none",
            "In place of pool: the error that this share gets. On a tls route, its connections are refused");
    private static final Key<Integer> WEIGHT = Key.withDefault(
            "weight",
            Scalars.withOptionalPercentSign(Scalars.whole(0, 1_000_000)),
            "1",
            "Share of the requests, relative to the others. 0 sends none, not even those of sticky sessions");

    private static final Key<List<Located<Values>>> KEY = Key.optional(
            "split",
            ListType.of("pools with weights", new Section(List.of(POOL, STATUS, WEIGHT)), 1, MAX_POOLS),
            "none",
            "Action: share the requests or connections between pools by weight (all but tcp and udp)");

    public SplitSpec() {
        super(KEY, Phase.ACTION, Merge.REPLACE);
    }

    @Override
    public SplitConfig build(List<Located<Values>> shares) {
        return new SplitConfig(
                shares.stream()
                        .filter(share -> share.value().says(POOL))
                        .map(share -> new SplitConfig.Share(
                                share.value().of(POOL), share.value().of(WEIGHT)))
                        .toList(),
                shares.stream()
                        .map(Located::value)
                        .filter(share -> share.says(STATUS))
                        .map(share -> new SplitConfig.StatusShare(share.of(STATUS), share.of(WEIGHT)))
                        .toList());
    }

    @Override
    public List<Located<String>> pools(List<Located<Values>> shares) {
        return CrossChecks.said(CrossChecks.present(shares), POOL);
    }

    @Override
    public void check(Located<List<Located<Values>>> split, Reading reading) {
        List<Located<Values>> shares = CrossChecks.present(split.value());
        CrossChecks.refuseRepeated("pool", CrossChecks.said(shares, POOL), Function.identity(), reading);
        for (Located<Values> share : shares) {
            if (share.value().says(POOL) && share.value().says(STATUS)) {
                reading.refuse(share.value().located(STATUS).spot(), "status beside pool (expected: one of them)");
            } else if (!share.value().says(POOL) && !share.value().says(STATUS)) {
                reading.refuse(share.spot(), "missing key \"pool\" (expected: pool or status)");
            }
        }
        if (!shares.isEmpty()
                && shares.stream()
                        .allMatch(share -> Objects.equals(share.value().of(WEIGHT), 0))) {
            reading.refuse(split.spot(), "all weights are 0 (expected: at least one above 0)");
        }
    }

    @Override
    public void compile(SplitConfig config, PolicyContext context, PlanBuilder plan) {
        Split split = new Split(config, context.pools(), context.scope());
        plan.action(config.statuses().isEmpty() ? split : new StatusSplit(config, split, context.scope()));
    }

    @Override
    public boolean servesConnections() {
        return true;
    }
}
