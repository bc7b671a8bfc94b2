package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.value.IpLiteral;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The connection that HAProxy makes for the check of one server. A text that is not set is "".
 *
 * <p>Without {@code default}, a connect rule takes only the address and port from the server's line. With {@code port}
 * or {@code addr}, that line does not lend the check its own TLS and PROXY protocol.
 *
 * @param address an IP address; "" for the server's own
 * @param port 0 for the server's own
 * @param proxyProtocol off, v1 or v2
 * @param proto the forced HTTP version
 */
@NullMarked
record CheckConnection(
        String address, int port, boolean tls, String proxyProtocol, String sni, String alpn, String proto) {

    /** {@code via-socks4} needs a server with {@code socks4}, which is refused. */
    private static final String FLAGS = "default|send-proxy|ssl|linger|via-socks4";

    private static final String VALUED = "port|addr|sni|alpn|proto|comment";

    static CheckConnection of(ServerLine server, @Nullable Directive connect, HaproxyModel model) {
        LineOptions rule = LineOptions.parse(connect == null ? List.of("default") : connect.readAll(), FLAGS, VALUED);
        LineOptions line = rule.has("default") ? server.options() : LineOptions.parse(List.of(), FLAGS, VALUED);
        boolean likeTraffic = rule.has("default") && !server.has("port") && !server.has("addr");
        boolean tls = line.has("check-ssl")
                || rule.has("ssl")
                || (likeTraffic && server.has("ssl") && !server.has("no-check-ssl"));
        boolean sendsHeader = line.has("check-send-proxy")
                || rule.has("send-proxy")
                || (likeTraffic && server.proxyProtocol() != null);
        // HAProxy too passes over the options that this connection does not take from the line.
        if (!rule.has("default")) {
            server.options().hasAny(tls || server.has("ssl") ? "check-.*" : "check-.*|verify.*|ca-file");
        }
        HaproxyAddress ofServer = address(server.option("addr"), server.line(), model);
        HaproxyAddress ofRule = connect == null ? ofServer : address(rule.getOrDefault("addr", ""), connect, model);
        String host = (ofRule.host().isEmpty() ? ofServer : ofRule).host();
        String serverPort = server.options().getOrDefault("port", ofServer.port());
        String port =
                rule.getOrDefault("port", connect != null && !ofRule.port().isEmpty() ? ofRule.port() : serverPort);
        return new CheckConnection(
                host.equals(server.address().host())
                        ? ""
                        : host.replaceFirst("^localhost$", "127.0.0.1").replaceAll("[\\[\\]]", ""),
                port.isEmpty() ? 0 : Words.number(port),
                tls,
                !sendsHeader ? "off" : "v2".equals(server.proxyProtocol()) ? "v2" : "v1",
                tls ? rule.getOrDefault("sni", line.getOrDefault("check-sni", "")) : "",
                tls ? rule.getOrDefault("alpn", line.getOrDefault("check-alpn", "")) : "",
                rule.getOrDefault("proto", line.getOrDefault("check-proto", line.getOrDefault("proto", ""))));
    }

    private static HaproxyAddress address(String word, Directive line, HaproxyModel model) {
        if (word.isEmpty() || word.equals("localhost")) {
            return new HaproxyAddress(word, "");
        }
        boolean bareIpv6 = word.contains(":") && IpLiteral.parseOrNull(word) != null;
        HaproxyAddress address = model.withoutName(line, bareIpv6 ? "[" + word + "]" : word);
        if (address.isHostName() || address.isUnix()) {
            throw new Untranslatable("the address of a check must be an IP address; write it in place of addr's");
        }
        return address;
    }

    /** Whether an HTTP check cannot fall back to HTTP/1. */
    boolean needsHttp2() {
        return proto.equals("h2") || alpn.equals("h2");
    }
}
