package io.millrace.proxy.feature.ha;

import io.millrace.proxy.config.AdminConfig;
import io.millrace.proxy.config.value.IpLiteral;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Asks {@code /ready} of the node on this machine. The certificate is not verified: it need not name a local address,
 * and the request carries no secret.
 */
@NullMarked
final class ReadinessCheck {

    /** Longer than a garbage collection, and short enough to replace a frozen node within 3 s. */
    static final Duration TIMEOUT = Duration.ofMillis(1250);

    private final HttpClient client;
    private final HttpRequest request;

    ReadinessCheck(AdminConfig admin) {
        client = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .proxy(HttpClient.Builder.NO_PROXY)
                .sslContext(unverified())
                .build();
        request = HttpRequest.newBuilder(URI.create(url(admin))).build();
    }

    static String url(AdminConfig admin) {
        InetSocketAddress bind = admin.bind();
        String loopback = bind.getAddress() instanceof Inet4Address ? "127.0.0.1:" : "[::1]:";
        String authority =
                bind.getAddress().isAnyLocalAddress() ? loopback + bind.getPort() : IpLiteral.textWithPort(bind);
        return (admin.tls() == null ? "http://" : "https://") + authority + "/ready";
    }

    private static SSLContext unverified() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java has no TLS", e);
        }
    }

    /** Returns why the node is not ready, or null if it is. */
    @Nullable
    String problem() throws InterruptedException {
        Future<HttpResponse<Void>> response = client.sendAsync(request, HttpResponse.BodyHandlers.discarding());
        try {
            int status = response.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).statusCode();
            return status == 200 ? null : request.uri() + " returned " + status;
        } catch (TimeoutException late) {
            return request.uri() + " did not respond within " + TIMEOUT.toMillis() + " ms";
        } catch (ExecutionException failed) {
            Throwable cause = failed.getCause();
            return request.uri()
                    + (cause instanceof ConnectException ? " refused the connection" : " failed: " + cause);
        } finally {
            response.cancel(true);
        }
    }
}
