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

    private static final Key<String> POOL = Key.required("pool", Scalars.name("a pool"), "Pool that gets this share");
    private static final Key<Integer> WEIGHT = Key.withDefault(
            "weight",
            Scalars.withOptionalPercentSign(Scalars.whole(0, 1_000_000)),
            "1",
            "Share of the requests, relative to the others. 0 sends none, not even those of sticky sessions");

    private static final Key<List<Located<Values>>> KEY = Key.optional(
            "split",
            ListType.of("pools with weights", new Section(List.of(POOL, WEIGHT)), 1, MAX_POOLS),
            "none",
            "Action: share the requests between pools by weight (http only)");

    public SplitSpec() {
        super(KEY, Phase.ACTION, Merge.REPLACE);
    }

    @Override
    public SplitConfig build(List<Located<Values>> shares) {
        return new SplitConfig(shares.stream()
                .map(share -> new SplitConfig.Share(
                        share.value().of(POOL), share.value().of(WEIGHT)))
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
        if (!shares.isEmpty()
                && shares.stream()
                        .allMatch(share -> Objects.equals(share.value().of(WEIGHT), 0))) {
            reading.refuse(split.spot(), "all weights are 0 (expected: at least one above 0)");
        }
    }

    @Override
    public void compile(SplitConfig config, PolicyContext context, PlanBuilder plan) {
        plan.action(new Split(config, context.pools(), context.scope()));
    }
}
