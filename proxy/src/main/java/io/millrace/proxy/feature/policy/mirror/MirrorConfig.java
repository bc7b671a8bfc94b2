package io.millrace.proxy.feature.policy.mirror;

import io.millrace.proxy.config.policy.PolicyConfig;
import java.math.BigDecimal;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * The settings of {@code mirror}.
 *
 * @param share of the requests, from 0 to 1
 * @param maxRequests copies in progress on one node
 * @param maxBufferBytes body bytes that wait for the pool, of all those copies
 */
@NullMarked
record MirrorConfig(String pool, double share, int maxRequests, int maxBufferBytes, Duration timeout)
        implements PolicyConfig {

    @Override
    public String sample() {
        return "mirror: { pool: second, percent: 50 }";
    }

    @Override
    public String describe() {
        String percent = BigDecimal.valueOf(Math.round(share * 1e8), 6)
                .stripTrailingZeros()
                .toPlainString();
        return "mirror: " + percent + "% to pool " + pool;
    }
}
