package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.node.RouteTables;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteTable;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Comparator;
import java.util.List;

/** What clients of the listener {@code secure} get from a translation. */
final class Outcomes {
    static final String CLOSED = "closed";

    private final ListenerConfig listener;
    private final RouteTable<RouteConfig> table;

    Outcomes(Translation translation) {
        listener = translation.config().listeners().get(1);
        table = RouteTables.of(listener, null, route -> route);
    }

    /** {@link #CLOSED}, or {@code NAMESPACE.SERVICE}, followed by {@code guarded} if the request must pass a check. */
    String of(String host, String path) {
        byte[] bytes = (host + path).getBytes(StandardCharsets.US_ASCII);
        RouteConfig route = table.match(new RouteRequest().set(bytes, 0, host.length(), host.length(), bytes.length));
        return route == null || route.pool() == null
                ? CLOSED
                : route.pool().substring(0, route.pool().indexOf(".80"))
                        + (route.pageChecks().isEmpty() ? "" : " guarded");
    }

    /** The pools that get TLS connections with this SNI name. */
    List<String> passthrough(String host) {
        return listener.passthrough().stream()
                .filter(route -> route.host().equals(host))
                .map(RouteConfig::pool)
                .toList();
    }

    /** Those among which a handshake chooses. */
    List<X509Certificate> certificates(String host) {
        List<HostCertificate> all = listener.tls().hostCertificates();
        String nearest = all.stream()
                .filter(each -> each.pattern().equals(host)
                        || (each.pattern().startsWith("*")
                                && host.endsWith(each.pattern().substring(1))))
                .max(Comparator.comparingInt(
                        each -> each.pattern().replace("*", "").length()))
                .filter(each -> each.key() != null)
                .map(HostCertificate::pattern)
                .orElse("*");
        return all.stream()
                .filter(each -> each.pattern().equals(nearest) && each.key() != null)
                .map(each -> each.chain().get(0))
                .toList();
    }
}
