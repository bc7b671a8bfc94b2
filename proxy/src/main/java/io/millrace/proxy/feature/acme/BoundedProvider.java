package io.millrace.proxy.feature.acme;

import io.millrace.healthcheck.http.EnvironmentProxy;
import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.proxy.net.loop.NanoClock;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.Session;
import org.shredzone.acme4j.connector.Connection;
import org.shredzone.acme4j.connector.DefaultConnection;
import org.shredzone.acme4j.connector.NetworkSettings;
import org.shredzone.acme4j.provider.GenericAcmeProvider;

/**
 * The HTTP side of acme4j for one conversation with the CA. It limits the time and size of whole responses, where
 * acme4j limits only the wait for their headers, and keeps the {@code Retry-After} of any error.
 *
 * <p>Threading: one thread.
 */
@NullMarked
final class BoundedProvider extends GenericAcmeProvider {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int MAX_RESPONSE_BYTES = 64 << 10;
    private static final int MAX_REDIRECTS = 4;
    private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);

    private final OutgoingHttp http;
    private final List<Certificate> trusted;
    private long retryAfterMillis;
    private int status;

    BoundedProvider(OutgoingHttp http, List<Certificate> trusted) {
        this.http = http;
        this.trusted = trusted;
    }

    Session newSession(URI directory) {
        Session session = new Session(directory, this);
        session.setLocale(Locale.ENGLISH);
        session.networkSettings().setTimeout(TIMEOUT);
        session.networkSettings().setCompressionEnabled(false);
        return session;
    }

    /** The wall time that the last response has asked to wait for, if it was an error; else 0. */
    long retryAfterMillis() {
        return retryAfterMillis;
    }

    /** That of the last response; 0 if the last request got none. */
    int status() {
        return status;
    }

    /** Keeps acme4j from building a client of its own. */
    @Override
    public @Nullable HttpClient createHttpClient(NetworkSettings settings) {
        return null;
    }

    @Override
    public Connection connect(URI server, NetworkSettings settings, HttpClient unused) {
        return new DefaultConnection(createHttpConnector(settings, unused)) {
            @Override
            protected void sendRequest(Session session, URL url, Consumer<HttpRequest.Builder> body)
                    throws IOException {
                HttpRequest.Builder request =
                        httpConnector.createRequestBuilder(url).header("Accept-Language", session.getLanguageHeader());
                body.accept(request);
                status = 0;
                retryAfterMillis = 0;
                lastResponse = send(request);
                status = lastResponse.statusCode();
                if (lastResponse.statusCode() >= 400) {
                    retryAfterMillis =
                            getRetryAfter().map(Instant::toEpochMilli).orElse(0L);
                }
                String type = lastResponse.headers().firstValue("Content-Type").orElse("");
                if (lastResponse.statusCode() >= 300
                        && lastResponse.statusCode() != 304
                        && !type.toLowerCase(Locale.ROOT).contains("json")) {
                    // Not an ACME error, so it may come from the proxy.
                    throw new IOException(
                            "HTTP " + lastResponse.statusCode() + EnvironmentProxy.describe(lastResponse.uri()));
                }
            }
        };
    }

    /** Follows redirects, except from HTTPS to HTTP. Each hop is a new request, since it may have another proxy. */
    private HttpResponse<InputStream> send(HttpRequest.Builder request) throws IOException {
        long deadlineNanos = NanoClock.now() + TIMEOUT.toNanos();
        try {
            for (int redirects = 0; ; redirects++) {
                Duration left = Duration.ofNanos(deadlineNanos - NanoClock.now());
                HttpResponse<InputStream> response = http.request(request, left, MAX_RESPONSE_BYTES)
                        .connectTimeout(TIMEOUT.dividedBy(3))
                        .trusting(trusted)
                        .send()
                        .head();
                if (redirects == MAX_REDIRECTS || !redirect(request, response)) {
                    return response;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted");
        }
    }

    /** Points the request at the response's location. Returns false if there is no redirect to follow. */
    private static boolean redirect(HttpRequest.Builder request, HttpResponse<?> response) {
        int status = response.statusCode();
        String location = response.headers().firstValue("Location").orElse(null);
        if (location == null || !REDIRECTS.contains(status)) {
            return false;
        }
        if (status == 303 || (status < 303 && response.request().method().equals("POST"))) {
            request.GET();
        }
        URI next = response.uri().resolve(location);
        request.uri(next);
        return "https".equalsIgnoreCase(next.getScheme())
                || "http".equalsIgnoreCase(response.uri().getScheme());
    }
}
