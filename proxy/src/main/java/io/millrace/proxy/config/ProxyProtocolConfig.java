package io.millrace.proxy.config;

import io.millrace.proxy.config.value.Cidr;
import java.time.Duration;
import java.util.List;

/**
 * The header that says on whose behalf a balancer in front connects. Where it is expected, nothing is taken without it.
 *
 * @param from who may send it, at least one; others are sent away
 * @param timeout from accept to the end of the header
 */
public record ProxyProtocolConfig(List<Cidr> from, Duration timeout) {
    public ProxyProtocolConfig {
        from = List.copyOf(from);
    }
}
