package io.millrace.proxy.testing.tunnel;

import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;

/**
 * A way of a WebSocket through a node: the version of HTTP on the client's side and on the backend's, and whether both are encrypted.
 */
public enum TunnelWay {
    FROM_HTTP1_TO_HTTP1(false, false, false),
    FROM_HTTP1_TO_HTTP2(false, true, false),
    FROM_HTTP2_TO_HTTP1(true, false, false),
    FROM_HTTP2_TO_HTTP2(true, true, false),
    FROM_HTTP1_TO_HTTP1_OVER_TLS(false, false, true),
    FROM_HTTP1_TO_HTTP2_OVER_TLS(false, true, true),
    FROM_HTTP2_TO_HTTP1_OVER_TLS(true, false, true),
    FROM_HTTP2_TO_HTTP2_OVER_TLS(true, true, true);

    private final boolean fromHttp2;
    private final boolean toHttp2;
    private final boolean secure;

    TunnelWay(boolean fromHttp2, boolean toHttp2, boolean secure) {
        this.fromHttp2 = fromHttp2;
        this.toHttp2 = toHttp2;
        this.secure = secure;
    }

    /** The files that secure ways need. */
    public record Trust(Certificates.PemFiles node, Path authority) {
        /** Makes them in {@code folder}, which exists. */
        public static Trust in(Path folder) {
            return new Trust(
                    Certificates.write(folder, "node", Shared.CERTIFICATE),
                    Certificates.writeAuthority(folder, "authority", Certificates.authority()));
        }
    }

    private static final class Shared {
        static final X509Bundle CERTIFICATE = Certificates.ecdsa("localhost", "127.0.0.1");
    }

    public TunnelBackend newBackend() throws Exception {
        if (toHttp2) {
            return new Http2TunnelBackend(secure ? Shared.CERTIFICATE : null);
        }
        KeyManager[] keys = secure ? Shared.CERTIFICATE.toKeyManagerFactory().getKeyManagers() : null;
        return new Http1TunnelBackend(secure ? TlsClients.context(keys) : null);
    }

    /** A listener {@code web} in front of {@code endpoints}; with further keys of both, one a line. */
    public String setup(Trust trust, List<String> listenerLines, List<String> poolLines, String... endpoints) {
        String protocol = "upstream-protocol: " + (toHttp2 ? "h2" : "h1");
        List<String> own = secure ? List.of(protocol, "tls: { ca: " + trust.authority() + " }") : List.of(protocol);
        return listener(trust, listenerLines)
                + Setup.pool(joined(own, poolLines), Setup.zone("a", "primary", endpoints));
    }

    private String listener(Trust trust, List<String> lines) {
        String tls = "tls: { certificates: [ { certificate: " + trust.node().chain() + ", key: "
                + trust.node().key() + " } ] }";
        List<String> own = List.of(secure ? tls : "http2: { enabled: on }");
        return Setup.listener("web", secure ? "https" : "http", joined(own, lines));
    }

    private static List<String> joined(List<String> one, List<String> other) {
        return Stream.concat(one.stream(), other.stream()).toList();
    }

    /** Asks a node for a tunnel. */
    public TunnelClient open(InetSocketAddress node) throws IOException {
        Socket line = connected(node);
        Socket socket = secure ? TlsClients.secure(line, "localhost", fromHttp2 ? "h2" : "http/1.1") : line;
        return fromHttp2 ? new Http2TunnelClient(Http2Client.over(socket)) : new Http1TunnelClient(socket, line);
    }

    private static Socket connected(InetSocketAddress node) throws IOException {
        Socket line = new Socket();
        line.setSoTimeout(RawClient.READ_MILLIS);
        line.setTcpNoDelay(true);
        line.connect(node, RawClient.READ_MILLIS);
        return line;
    }
}
