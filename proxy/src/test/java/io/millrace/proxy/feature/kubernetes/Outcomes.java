package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.node.RouteTables;
import io.millrace.proxy.traffic.route.RouteRequest;
import io.millrace.proxy.traffic.route.RouteTable;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** What clients of the listener {@code secure} get from a translation. */
final class Outcomes {
    static final String CLOSED = "closed";

    private final ListenerConfig listener;
    private final RouteTable<RouteConfig> table;

    Outcomes(Translation translation) {
        listener = translation.config().listeners().get(1);
        table = RouteTables.of(listener, null, route -> route);
    }

    /** The Secret that verifies the request's client certificate; empty if none does. */
    String clientCa(String host, String path) {
        RouteConfig route = route(host, path);
        return route == null
                ? ""
                : route.policies().all().stream()
                        .map(PolicyConfig::describe)
                        .filter(line -> line.startsWith("client-certificate"))
                        .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                        .collect(Collectors.joining());
    }

    /** The CAs that a handshake with this SNI name asks for. */
    List<X509Certificate> requestedCas(String host) {
        Map<String, List<X509Certificate>> all = listener.tls().clientCas();
        return all.getOrDefault(host, all.getOrDefault(host.replaceFirst("[^.]+", "*"), List.of()));
    }

    private RouteConfig route(String host, String path) {
        byte[] bytes = (host + path).getBytes(StandardCharsets.US_ASCII);
        return table.match(new RouteRequest().set(bytes, 0, host.length(), host.length(), bytes.length));
    }

    /** {@link #CLOSED}, or {@code NAMESPACE.SERVICE}, followed by {@code guarded} if the request must pass a check. */
    String of(String host, String path) {
        RouteConfig route = route(host, path);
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
