package io.millrace.proxy.cli.warmup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.millrace.proxy.net.tls.TlsCodec;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.net.tls.keys.SelfSigned;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.ReferenceCountUtil;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Blocking TCP and TLS connections of one thread. They share their buffers, because each reads its responses whole.
 * They use the data path's TLS code: another client would double the compiler's work.
 */
@NullMarked
final class Connections implements AutoCloseable {

    private static final byte[] PROXY_HEADER = "PROXY TCP4 127.0.0.1 127.0.0.1 40000 443\r\n".getBytes(US_ASCII);

    private final byte[] scratch = new byte[32 * 1024];
    private final ByteBuf in = buffer(2 * scratch.length);
    private final ByteBuf out = buffer(scratch.length);
    private final ByteBuf plain = buffer(8 * scratch.length);
    private final Map<String, SslContext> contexts = new HashMap<>();
    private final SplittableRandom random = new SplittableRandom(1);
    private final @Nullable SelfSigned identity;
    private final int timeoutMillis;

    /** @param identity null if no connection uses TLS */
    Connections(@Nullable SelfSigned identity, int timeoutMillis) {
        this.identity = identity;
        this.timeoutMillis = timeoutMillis;
    }

    private static ByteBuf buffer(int bytes) {
        return PooledByteBufAllocator.DEFAULT.directBuffer(bytes, bytes);
    }

    Connection open(InetSocketAddress node, Shape.Listener listener, String alpn) throws IOException {
        Connection connection =
                new Connection(listener.protocol().tellsServerName() ? new Tls().codec(alpn, node) : null);
        try {
            connection.connect(node, listener.proxyProtocol());
            return connection;
        } catch (IOException e) {
            connection.close();
            throw e;
        }
    }

    /** A class of its own, so that a start without TLS does not load the TLS classes. */
    private final class Tls {
        TlsCodec codec(String alpn, InetSocketAddress node) throws SSLException {
            String version = random.nextInt(4) == 0 ? "TLSv1.2" : "TLSv1.3";
            boolean offered = alpn.equals("h2") || random.nextBoolean();
            String kind = version + (offered ? alpn : "");
            SslContext context = contexts.get(kind);
            if (context == null) {
                SelfSigned own = Objects.requireNonNull(identity);
                context = SslContextBuilder.forClient()
                        .sslProvider(Provider.choose().netty())
                        .protocols(version)
                        .keyManager(own.key(), own.certificate())
                        .trustManager(InsecureTrustManagerFactory.INSTANCE)
                        .endpointIdentificationAlgorithm(null)
                        .applicationProtocolConfig(
                                offered
                                        ? new ApplicationProtocolConfig(
                                                ApplicationProtocolConfig.Protocol.ALPN,
                                                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                                                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                                                alpn)
                                        : null)
                        .sessionCacheSize(4)
                        .build();
                contexts.put(kind, context);
            }
            return new TlsCodec(context.newEngine(PooledByteBufAllocator.DEFAULT, Request.HOST, node.getPort()));
        }
    }

    final class Connection {

        private final Socket socket = new Socket(Proxy.NO_PROXY);
        private final @Nullable TlsCodec tls;

        private Connection(@Nullable TlsCodec tls) {
            this.tls = tls;
        }

        private void connect(InetSocketAddress node, boolean proxyHeader) throws IOException {
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(timeoutMillis);
            socket.connect(node, timeoutMillis);
            out.clear().writeBytes(PROXY_HEADER, 0, proxyHeader ? PROXY_HEADER.length : 0);
            if (tls != null) {
                tls.receive(in.clear(), plain.clear(), out);
            }
            flush();
        }

        void write(byte[] message) throws IOException {
            if (tls == null) {
                out.clear().writeBytes(message);
            } else {
                while (!tls.established()) {
                    read();
                }
                tls.encrypt(plain.clear().writeBytes(message), out.clear());
            }
            flush();
        }

        /** The next bytes, which are valid until any connection reads or writes again. */
        ByteBuf read() throws IOException {
            plain.clear();
            readMore();
            return plain;
        }

        /** Appends to the buffer that {@link #read} has returned. */
        void readMore() throws IOException {
            in.clear();
            do {
                int length = socket.getInputStream().read(scratch);
                if (length < 0 || plain.writableBytes() < in.capacity() || in.writableBytes() < length) {
                    throw new EOFException("incomplete response");
                }
                if (tls == null) {
                    plain.writeBytes(scratch, 0, length);
                } else {
                    tls.receive(in.writeBytes(scratch, 0, length), plain, out.clear());
                    flush();
                }
            } while (in.discardReadBytes().isReadable());
        }

        private void flush() throws IOException {
            int length = out.readableBytes();
            if (length > 0) {
                out.readBytes(scratch, 0, length);
                socket.getOutputStream().write(scratch, 0, length);
            }
        }

        /** Ends with or without close_notify, and with a FIN or a reset. */
        void close() {
            try (socket;
                    tls) {
                socket.setSoLinger(random.nextBoolean(), 0);
                if (tls != null && tls.established() && random.nextBoolean()) {
                    tls.end(out.clear());
                    flush();
                }
            } catch (IOException ignored) {
                // The node has closed it first.
            }
        }
    }

    @Override
    public void close() {
        for (Object context : contexts.values()) { // A lambda would load the TLS classes.
            ReferenceCountUtil.release(context);
        }
        List.of(in, out, plain).forEach(ByteBuf::release);
    }
}
