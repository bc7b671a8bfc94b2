package io.millrace.proxy.feature.policy.responserate;

import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.value.BitRate;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import io.millrace.proxy.traffic.policy.ResponseRate;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The keys of the policy {@code response-rate}. */
@NullMarked
public final class ResponseRateSpec extends PolicyType<Values, ResponseRateConfig> {

    private static final Key<Long> RATE = Key.required("rate", BitRate.TYPE, "Highest rate of one response's body");
    private static final Key<Integer> AFTER = Key.withDefault(
            "after", Scalars.size("0B", "1GiB"), "0B", "How much of each body is sent without the limit");

    private static final Key<Values> KEY = Key.optional(
            "response-rate",
            new Section(List.of(RATE, AFTER)),
            "none",
            "Limit the speed of each response. A route's replaces the listener's (http only)");

    public ResponseRateSpec() {
        super(KEY, Phase.RESPONSE, Merge.REPLACE);
    }

    @Override
    public ResponseRateConfig build(Values rate) {
        return new ResponseRateConfig(rate.of(RATE), rate.of(AFTER));
    }

    @Override
    public void compile(ResponseRateConfig config, PolicyContext context, PlanBuilder plan) {
        ResponseRate rate = new ResponseRate(config.bitsPerSecond() / Byte.SIZE, config.afterBytes());
        plan.filterResponses((request, response) -> response.limitRate(rate));
    }

    @Override
    public List<String> habits() {
        return List.of("listeners : limitrate|limitrateafter : write response-rate: { rate: 6Mbit, after: 5MiB }");
    }
}
