package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes where and how a pool's check connects. A server whose check would connect otherwise than in HAProxy could stay
 * DOWN, so it gets a "To do".
 */
@NullMarked
final class CheckTransport {

    private static final int BAD_REQUEST = 400;

    /** The check of one endpoint in HAProxy, and the port of its traffic: 0 if that is not known. */
    private record Target(CheckConnection wanted, int ownPort) {}

    private final HaproxyModel model;
    private final Mapping pool;
    private final Mapping check;
    private final ServerLine checked;
    private final @Nullable Directive connect;
    private final CheckConnection first;
    private final boolean tracked;
    private final Map<ServerLine, Target> targets = new LinkedHashMap<>();

    /**
     * @param checked the server whose check the pool gets; one of another backend if it is tracked
     * @param ownPorts the pool's servers, with the ports of their traffic
     */
    CheckTransport(
            HaproxyModel model,
            Mapping pool,
            Mapping check,
            ServerLine checked,
            @Nullable Directive connect,
            Map<ServerLine, Integer> ownPorts) {
        this.model = model;
        this.pool = pool;
        this.check = check;
        this.checked = checked;
        this.connect = connect;
        this.first = CheckConnection.of(checked, connect, model);
        this.tracked = !ownPorts.containsKey(checked);
        ownPorts.forEach((server, port) ->
                targets.put(server, new Target(tracked ? first : CheckConnection.of(server, connect, model), port)));
    }

    boolean usesTls() {
        return first.tls();
    }

    void writeDestination() {
        int port = tracked && first.port() == 0 ? checked.address().portNumber() : first.port();
        if (port > 0
                && targets.values().stream().allMatch(target -> target.wanted().port() == first.port())
                && targets.values().stream().anyMatch(target -> target.ownPort() != port)) {
            check.put("port", port);
        }
        if (!first.address().isEmpty()) {
            if (!targets.keySet().stream().allMatch(server -> isAt(server, first.address()))) {
                throw new Untranslatable("a pool's check has one address or the endpoints' own; remove addr");
            }
            check.put("address", first.address());
        }
    }

    /** The endpoint's {@code check-port}; null if it needs none. */
    @Nullable
    Integer checkPort(ServerLine server) {
        Target target = target(server);
        int port = target.wanted().port();
        return check.has("port") || check.has("command") || port == 0 || port == target.ownPort() ? null : port;
    }

    /** For a check that has its type and expectations. With {@code hello}, any TLS response passes. */
    void writeProtocols(boolean hello) {
        if (check.has("command")) {
            return;
        }
        if (isType("tls|https")) {
            boolean inherited = !tracked && targets.keySet().stream().allMatch(this::inheritsTls);
            if (!inherited) {
                check.putAll(
                        hello
                                ? Mapping.of("verify", false)
                                : PoolSettings.trust(
                                        checked, "ca-file", !first.sni().isEmpty(), model));
            }
            String verified = inherited ? null : checked.options().get("verifyhost");
            check.put("server-name", first.sni().isEmpty() ? verified : first.sni());
        }
        if (targets.keySet().stream()
                .anyMatch(server ->
                        !proxyProtocol(server).equals(target(server).wanted().proxyProtocol()))) {
            check.put("proxy-protocol", first.proxyProtocol());
        }
        for (ServerLine server : targets.keySet()) {
            String difference = difference(server, hello);
            if (difference != null) {
                model.out().needsAction(server.line(), pool, difference + "; make sure that it passes");
            }
        }
        if (connect != null && connect.args().contains("linger")) {
            model.out().differs(connect, pool, "a check ends its connection with a reset");
        }
    }

    private @Nullable String difference(ServerLine server, boolean hello) {
        CheckConnection wanted = target(server).wanted();
        boolean http = isType("https?");
        if (!check.has("address") && !wanted.address().isEmpty()) {
            return "its check goes to the endpoint's own address";
        } else if (!proxyProtocol(server).equals(wanted.proxyProtocol())) {
            return "its check has the PROXY protocol setting of the first checked server";
        } else if (!hello && usesTls(server) != wanted.tls()) {
            return wanted.tls() ? "its check does not use TLS" : "its check uses TLS";
        } else if (wanted.tls() && (tracked ? checked : server).has("crt") && !inheritsTls(server)) {
            return "its check has no client certificate, because it does not go to the traffic's port";
        } else if (http && wanted.proto().equals("fcgi") != usesFastCgi(server)) {
            return usesFastCgi(server) ? "its check uses FastCGI" : "its check uses HTTP, not FastCGI";
        } else if (http && wanted.needsHttp2() && !offersHttp2(server)) {
            return "its check uses HTTP/1.1";
        } else if (!http
                && !wanted.alpn().isEmpty()
                && !(inheritsTls(server) && wanted.alpn().equals(server.option("alpn")))) {
            return "its check does not offer these ALPN protocols";
        } else if (!wanted.sni().equals(first.sni()) && wanted.tls()) {
            return "its check has the SNI name of the first checked server";
        }
        return null;
    }

    /** What Millrace would send with the keys so far. */
    private String proxyProtocol(ServerLine server) {
        boolean elsewhere = check.has("port") || check.has("address") || checkPort(server) != null;
        Object inherited = elsewhere ? null : pool.get("proxy-protocol");
        return Objects.toString(check.get("proxy-protocol"), Objects.toString(inherited, "off"));
    }

    private boolean usesTls(ServerLine server) {
        return isType("tls|https")
                || (inheritsTls(server) && (isType("http") ? !expectsBadRequest() : check.has("steps")));
    }

    boolean usesFastCgi(ServerLine server) {
        return isType("https?") && server.option("proto").equals("fcgi") && goesToTraffic(server);
    }

    private boolean offersHttp2(ServerLine server) {
        return goesToTraffic(server)
                && (pool.has("upstream-protocol") ? "h2".equals(pool.get("upstream-protocol")) : pool.has("tls"));
    }

    private boolean inheritsTls(ServerLine server) {
        return pool.has("tls") && goesToTraffic(server);
    }

    private boolean goesToTraffic(ServerLine server) {
        boolean ownPort = check.has("port")
                ? Integer.valueOf(target(server).ownPort()).equals(check.get("port"))
                : checkPort(server) == null;
        return ownPort && (!check.has("address") || server.address().host().equals(check.get("address")));
    }

    /** Such a check stays in clear text. */
    private boolean expectsBadRequest() {
        Object expected = Objects.requireNonNullElse(check.get("expect-status"), List.of());
        return (expected instanceof List<?> ranges ? ranges.stream() : Stream.of(expected))
                .map(range -> range.toString().split("-", -1))
                .anyMatch(ends ->
                        Words.number(ends[0]) <= BAD_REQUEST && BAD_REQUEST <= Words.number(ends[ends.length - 1]));
    }

    private boolean isAt(ServerLine server, String address) {
        String wanted = target(server).wanted().address();
        return address.equals(wanted.isEmpty() ? server.address().host() : wanted);
    }

    private boolean isType(String types) {
        return String.valueOf(check.get("type")).matches(types);
    }

    private Target target(ServerLine server) {
        return Objects.requireNonNull(targets.get(server));
    }
}
