package io.millrace.proxy.traffic.http.upstream;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.SharedUpstreams;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.net.tls.Alpn;
import io.millrace.proxy.net.tls.TlsSocket;
import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.http.UpstreamConnection;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Makes one worker's HTTP/1.1, HTTP/2 and FastCGI backend connections. */
@NullMarked
public final class HttpUpstreams implements UpstreamConnection.Factory {
    final HttpWorker http;
    final Http2RequestWriter http2Requests;

    public HttpUpstreams(HttpWorker http) {
        this.http = http;
        this.http2Requests = new Http2RequestWriter(http.worker());
    }

    @Override
    public boolean speaksHttp2(TcpSocket socket, Pool pool) {
        return socket instanceof TlsSocket ? Alpn.choseHttp2(socket) : pool.upstreamProtocol() == UpstreamProtocol.H2;
    }

    @Override
    public UpstreamConnection open(
            TcpSocket socket, Endpoint endpoint, Pool pool, UpstreamConnection.@Nullable Greeted greeted) {
        if (pool.upstreamProtocol() == UpstreamProtocol.FASTCGI) {
            return FastCgiUpstream.over(socket, endpoint, pool, http);
        }
        return speaksHttp2(socket, pool)
                ? Http2Upstream.over(socket, endpoint, this, pool, 1, greeted)
                : Http1Upstream.over(socket, endpoint, http);
    }

    @Override
    public void openShared(Endpoint endpoint, Pool pool, SharedUpstreams shared, long wantedNanos, int bufferBytes) {
        new SharedOpening(this, pool, endpoint, shared, wantedNanos).start(bufferBytes);
    }
}
