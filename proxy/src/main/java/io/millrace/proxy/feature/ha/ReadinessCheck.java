package io.millrace.proxy.feature.ha;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.healthcheck.http.OutgoingRequest;
import io.millrace.proxy.config.AdminConfig;
import io.millrace.proxy.config.value.IpLiteral;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpTimeoutException;
import java.security.GeneralSecurityException;
import java.time.Duration;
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

    private static final int MAX_RESPONSE_BYTES = 64 << 10;

    private final String url;
    private final OutgoingRequest request;

    ReadinessCheck(AdminConfig admin) {
        url = url(admin);
        request = new OutgoingHttp()
                .request(URI.create(url), TIMEOUT, MAX_RESPONSE_BYTES)
                .tls(unverified())
                .withoutProxy();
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
        try {
            int status = request.send().status();
            return status == 200 ? null : url + " returned " + status;
        } catch (IOException failed) {
            if (failed.getCause() instanceof HttpTimeoutException) {
                return url + " did not respond within " + TIMEOUT.toMillis() + " ms";
            }
            return url
                    + (failed.getCause() instanceof ConnectException
                            ? " refused the connection"
                            : " failed: " + failed.getMessage());
        }
    }
}
