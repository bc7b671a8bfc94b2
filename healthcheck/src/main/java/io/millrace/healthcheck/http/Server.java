package io.millrace.healthcheck.http;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The settings that requests must share to share connections.
 *
 * @param host as in a URL, so an IPv6 address has brackets
 */
@NullMarked
record Server(
        boolean secure,
        String host,
        int port,
        @Nullable InetSocketAddress proxy,
        List<Certificate> trusted,
        @Nullable SSLContext tls,
        Duration connectTimeout) {

    static Server of(
            URI url, boolean direct, List<Certificate> trusted, @Nullable SSLContext tls, Duration connectTimeout) {
        boolean secure = url.getScheme().equalsIgnoreCase("https");
        int port = url.getPort() < 0 ? defaultPort(secure) : url.getPort();
        ProxySelector selector = direct ? null : ProxySelector.getDefault();
        List<Proxy> proxies = selector == null ? List.of() : selector.select(url);
        InetSocketAddress proxy = !proxies.isEmpty() && proxies.get(0).type() == Proxy.Type.HTTP
                ? (InetSocketAddress) proxies.get(0).address()
                : null;
        return new Server(secure, url.getHost(), port, proxy, trusted, tls, connectTimeout);
    }

    private static int defaultPort(boolean secure) {
        return secure ? 443 : 80;
    }

    String scheme() {
        return secure ? "https" : "http";
    }

    String hostHeader() {
        return port == defaultPort(secure) ? host : host + ":" + port;
    }

    /** Where to connect: to the proxy if there is one. It blocks, and ignores an interrupt. */
    List<InetSocketAddress> resolve() throws UnknownHostException {
        InetSocketAddress peer = proxy == null ? InetSocketAddress.createUnresolved(host, port) : proxy;
        return peer.isUnresolved()
                ? Stream.of(InetAddress.getAllByName(peer.getHostString()))
                        .map(address -> new InetSocketAddress(address, peer.getPort()))
                        .toList()
                : List.of(peer);
    }
}
