package io.millrace.proxy.feature.policy.responserate;

import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.value.BitRate;
import org.jspecify.annotations.NullMarked;

/** The policy {@code response-rate}. */
@NullMarked
record ResponseRateConfig(long bitsPerSecond, int afterBytes) implements PolicyConfig {

    @Override
    public String sample() {
        return "response-rate: { rate: 10Gbit }";
    }

    @Override
    public String describe() {
        return "response-rate: " + BitRate.format(bitsPerSecond)
                + (afterBytes == 0 ? "" : " after " + afterBytes + " bytes");
    }
}
