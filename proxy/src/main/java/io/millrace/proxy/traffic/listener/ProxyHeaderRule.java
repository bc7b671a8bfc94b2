package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.config.ProxyProtocolConfig;
import io.millrace.proxy.traffic.client.Networks;
import java.util.List;

/**
 * Whose header about a connection is taken for the truth, as of one configuration.
 *
 * @param from who may connect at all
 * @param limitNanos from accept to the end of the header
 */
public record ProxyHeaderRule(Networks from, long limitNanos) {

    /** Null where no header is expected. */
    public static ProxyHeaderRule ofOrNull(ProxyProtocolConfig config) {
        return config == null
                ? null
                : new ProxyHeaderRule(
                        new Networks(config.from(), List.of(), false),
                        config.timeout().toNanos());
    }
}
