package io.millrace.proxy.backend.upstream;

import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/** A backend of the JDK that serves one connection: an optional first line in clear text, TLS, and an echo of what it gets. */
final class TlsBackend implements AutoCloseable {

    private final ServerSocket listening;
    private final SSLContext context;
    private final boolean asksForCertificate;
    private final int clearBytes;

    /** What it knows of its client: the name of its certificate, or that it had none. */
    final CompletableFuture<String> client = new CompletableFuture<>();

    /** What came in clear text. */
    final CompletableFuture<String> before = new CompletableFuture<>();

    TlsBackend(X509Bundle certificate, boolean asksForCertificate, int clearBytes)
            throws GeneralSecurityException, IOException {
        this.asksForCertificate = asksForCertificate;
        this.clearBytes = clearBytes;
        context = SSLContext.getInstance("TLS");
        TrustManager trust = Certificates.authority().toTrustManager();
        context.init(certificate.toKeyManagerFactory().getKeyManagers(), new TrustManager[] {trust}, null);
        listening = new ServerSocket(0, 4, InetAddress.getLoopbackAddress());
        Thread server = new Thread(this::serve, "tls-backend");
        server.setDaemon(true);
        server.start();
    }

    InetSocketAddress address() {
        return (InetSocketAddress) listening.getLocalSocketAddress();
    }

    private void serve() {
        try (Socket accepted = listening.accept()) {
            byte[] clear = accepted.getInputStream().readNBytes(clearBytes);
            before.complete(new String(clear, StandardCharsets.US_ASCII));
            try (SSLSocket secured = (SSLSocket) context.getSocketFactory().createSocket(accepted, null, true)) {
                secured.setNeedClientAuth(asksForCertificate);
                SSLParameters parameters = secured.getSSLParameters();
                parameters.setApplicationProtocols(new String[] {"http/1.1"});
                secured.setSSLParameters(parameters);
                secured.startHandshake();
                client.complete(
                        asksForCertificate
                                ? secured.getSession().getPeerPrincipal().getName()
                                : "none");
                echo(secured);
            }
        } catch (IOException e) {
            client.completeExceptionally(e);
        }
    }

    private static void echo(SSLSocket secured) throws IOException {
        InputStream in = secured.getInputStream();
        byte[] bytes = new byte[1024];
        for (int got = in.read(bytes); got > 0; got = in.read(bytes)) {
            secured.getOutputStream().write(bytes, 0, got);
        }
    }

    @Override
    public void close() throws IOException {
        listening.close();
    }
}
