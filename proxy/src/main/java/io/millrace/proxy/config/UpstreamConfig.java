package io.millrace.proxy.config;

import io.millrace.proxy.config.tls.PoolTlsConfig;

/**
 * How connections to the endpoints of a pool are made.
 *
 * @param tls null for clear text
 * @param protocol of pools that serve http
 * @param http2 of pools that serve http, whether or not HTTP/2 is spoken
 * @param transparent whether connections come from the client's address
 */
public record UpstreamConfig(
        PoolTlsConfig tls,
        UpstreamProtocol protocol,
        UpstreamHttp2Config http2,
        SendProxy proxyProtocol,
        boolean transparent) {

    /** Connections from the node's own address. */
    public UpstreamConfig(
            PoolTlsConfig tls, UpstreamProtocol protocol, UpstreamHttp2Config http2, SendProxy proxyProtocol) {
        this(tls, protocol, http2, proxyProtocol, false);
    }

    /** Whether a connection identifies its client, so that no other client may use it. */
    public boolean identifiesClient() {
        return transparent || proxyProtocol != SendProxy.OFF;
    }
}
