package io.millrace.bench.load;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;

/** An event loop for HTTP/1.1 clients of a loopback port. Every connection makes a full TLS handshake. */
@NullMarked
public final class HttpsClients implements AutoCloseable {
    /** For a handshake, and for a response. */
    public static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    private final SslContext tls;
    private final String path;
    private final List<String> headers;

    public HttpsClients(String path, List<String> headers) throws SSLException {
        this.path = path;
        this.headers = headers;
        tls = Tls.context(Kind.HTTP1);
        ((OpenSslSessionContext) tls.sessionContext()).setSessionCacheEnabled(false);
    }

    public EventLoop loop() {
        return group.next();
    }

    /** Makes lanes to one site. */
    Function<LaneOwner, Lane> lanes(int port, String host) {
        InetSocketAddress target = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        LoadOptions options = new LoadOptions(
                Kind.HTTP1,
                target,
                host,
                true,
                path,
                headers,
                0,
                1,
                1,
                Duration.ZERO,
                Duration.ZERO,
                0,
                List.of(),
                TIMEOUT);
        Dialer dialer = new Dialer(loop(), true, options, tls);
        ByteBuf request = HttpDialog.request(options, path, headers);
        byte[] line = new byte[HttpAnswer.MOST_LINE_BYTES];
        return owner -> new ByteLane(owner, dialer, null, new HttpDialog(() -> request, line, true));
    }

    @Override
    public void close() {
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
