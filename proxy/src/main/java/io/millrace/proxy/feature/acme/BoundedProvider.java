package io.millrace.proxy.feature.acme;

import io.millrace.proxy.net.tls.TrustedCas;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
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
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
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

    private final HttpClient client;
    private long retryAfterMillis;

    BoundedProvider(HttpClient client) {
        this.client = client;
    }

    /** @param trusted empty for the system's CAs */
    static HttpClient newClient(List<Certificate> trusted) {
        HttpClient.Builder builder = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .followRedirects(HttpClient.Redirect.NORMAL)
                .connectTimeout(TIMEOUT.dividedBy(3));
        return trusted.isEmpty()
                ? builder.build()
                : builder.sslContext(TrustedCas.context(trusted)).build();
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

    @Override
    public HttpClient createHttpClient(NetworkSettings settings) {
        return client;
    }

    @Override
    public Connection connect(URI server, NetworkSettings settings, HttpClient unused) {
        return new DefaultConnection(createHttpConnector(settings, client)) {
            @Override
            protected void sendRequest(Session session, URL url, Consumer<HttpRequest.Builder> body)
                    throws IOException {
                HttpRequest.Builder request =
                        httpConnector.createRequestBuilder(url).header("Accept-Language", session.getLanguageHeader());
                body.accept(request);
                retryAfterMillis = 0;
                lastResponse = send(request.build());
                if (lastResponse.statusCode() >= 400) {
                    retryAfterMillis =
                            getRetryAfter().map(Instant::toEpochMilli).orElse(0L);
                }
            }
        };
    }

    private HttpResponse<InputStream> send(HttpRequest request) throws IOException {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        Consumer<Optional<byte[]>> collect = part -> part.ifPresent(bytes -> {
            if (body.size() + bytes.length > MAX_RESPONSE_BYTES) {
                throw new UncheckedIOException(
                        new IOException("the response is larger than " + (MAX_RESPONSE_BYTES >> 10) + " KiB"));
            }
            body.writeBytes(bytes);
        });
        CompletableFuture<HttpResponse<InputStream>> response = client.sendAsync(
                request,
                head -> HttpResponse.BodySubscribers.mapping(
                        HttpResponse.BodySubscribers.ofByteArrayConsumer(collect),
                        end -> new ByteArrayInputStream(body.toByteArray())));
        try {
            return response.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        } catch (TimeoutException e) {
            throw new IOException("no response within " + TIMEOUT.toSeconds() + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted");
        } finally {
            response.cancel(true);
        }
    }
}
