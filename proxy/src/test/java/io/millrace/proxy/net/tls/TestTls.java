package io.millrace.proxy.net.tls;

import io.millrace.proxy.testing.tls.Certificates;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.pkitesting.X509Bundle;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/** Both sides of TLS for tests of what is over it: engines as the proxy has them, and sockets of the JDK. */
public final class TestTls implements AutoCloseable {

    private static final String NAME = "localhost";

    private final X509Bundle certificate = Certificates.ecdsa(NAME, "127.0.0.1");
    private final SslContext boringServer;
    private final SslContext boringClient;
    private final SslContext jdkServer;
    private final SslContext jdkClient;
    private final SSLContext jdk;

    /** @param protocols versions, as {@code TLSv1.2}; those of the library where none is named */
    public TestTls(String... protocols) {
        String[] versions = protocols.length == 0 ? null : protocols;
        try {
            boringServer = server(SslProvider.OPENSSL_REFCNT, versions);
            jdkServer = server(SslProvider.JDK, versions);
            boringClient = client(SslProvider.OPENSSL_REFCNT, versions);
            jdkClient = client(SslProvider.JDK, versions);
            jdk = SSLContext.getInstance("TLS");
            TrustManager trust = Certificates.authority().toTrustManager();
            jdk.init(certificate.toKeyManagerFactory().getKeyManagers(), new TrustManager[] {trust}, null);
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException("TLS for tests cannot be made", e);
        }
    }

    private SslContext server(SslProvider provider, String[] versions) throws IOException {
        return SslContextBuilder.forServer(
                        certificate.getKeyPair().getPrivate(), certificate.getCertificatePathWithRoot())
                .sslProvider(provider)
                .protocols(versions)
                .applicationProtocolConfig(alpn())
                .build();
    }

    private static SslContext client(SslProvider provider, String[] versions) throws IOException {
        return SslContextBuilder.forClient()
                .sslProvider(provider)
                .protocols(versions)
                .trustManager(Certificates.authority().getCertificate())
                .applicationProtocolConfig(alpn())
                .build();
    }

    private static ApplicationProtocolConfig alpn() {
        return new ApplicationProtocolConfig(
                Protocol.ALPN,
                SelectorFailureBehavior.NO_ADVERTISE,
                SelectedListenerFailureBehavior.ACCEPT,
                "h2",
                "http/1.1");
    }

    public SSLEngine serverEngine() {
        return boringServer.newEngine(PooledByteBufAllocator.DEFAULT);
    }

    public SSLEngine jdkServerEngine() {
        return jdkServer.newEngine(PooledByteBufAllocator.DEFAULT);
    }

    public SSLEngine clientEngine(String host) {
        return boringClient.newEngine(PooledByteBufAllocator.DEFAULT, host, 443);
    }

    public SSLEngine jdkClientEngine(String host) {
        return jdkClient.newEngine(PooledByteBufAllocator.DEFAULT, host, 443);
    }

    /** A client that has shaken hands over a connected socket, which it closes with itself. */
    public SSLSocket clientOver(Socket connected) throws IOException {
        SSLSocket client = unshakenClientOver(connected);
        client.startHandshake();
        return client;
    }

    public SSLSocket unshakenClientOver(Socket connected) throws IOException {
        return (SSLSocket) jdk.getSocketFactory().createSocket(connected, NAME, connected.getPort(), true);
    }

    /** A server over a connection that it has accepted, before its handshake. */
    public SSLSocket serverOver(Socket accepted) throws IOException {
        return (SSLSocket) jdk.getSocketFactory().createSocket(accepted, null, true);
    }

    @Override
    public void close() {
        ReferenceCountUtil.release(boringServer);
        ReferenceCountUtil.release(boringClient);
        ReferenceCountUtil.release(jdkServer);
        ReferenceCountUtil.release(jdkClient);
    }
}
