package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.server.DnsSettings;
import io.millrace.gtm.server.QueryLog;
import io.millrace.gtm.server.ResponseRateLimit;
import io.millrace.gtm.server.TcpLimits;
import io.millrace.gtm.zone.Domain;
import io.millrace.proxy.config.AccessLogConfig;
import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The domains and limits of the traffic manager's DNS server.
 *
 * @param rateLimit null if it is off
 * @param queryLog null if there is none; its format is always JSON
 */
@NullMarked
public record DnsServerConfig(
        List<Domain> domains,
        @Nullable ResponseRateLimit rateLimit,
        TcpLimits tcp,
        @Nullable AccessLogConfig queryLog) {

    /** The server's settings, given the opened query log. */
    public DnsSettings settings(List<InetSocketAddress> binds, @Nullable QueryLog log) {
        return new DnsSettings(binds, rateLimit, tcp, log);
    }
}
