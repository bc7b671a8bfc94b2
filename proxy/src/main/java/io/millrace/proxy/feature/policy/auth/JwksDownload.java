package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.healthcheck.http.EnvironmentProxy;
import io.millrace.proxy.net.tls.TrustedCas;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.channels.UnresolvedAddressException;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;

/** One GET of a JWKS, limited in time and size. Redirects are not followed. */
@NullMarked
final class JwksDownload implements HttpResponse.BodySubscriber<String> {
    private final CompletableFuture<String> text = new CompletableFuture<>();
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();
    private final int status;
    private Runnable cancel = () -> {};

    private JwksDownload(int status) {
        this.status = status;
    }

    /** Blocks. The JDK's client leaves a thread in the caller's thread group, which ends when it is interrupted. */
    static String get(URI url, List<Certificate> trusted, Duration timeout) throws IOException, InterruptedException {
        HttpClient.Builder client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).executor(Runnable::run);
        if (!trusted.isEmpty()) {
            client.sslContext(TrustedCas.context(trusted));
        }
        HttpRequest.Builder request =
                HttpRequest.newBuilder(url).header("Accept", "application/json, application/jwk-set+json");
        EnvironmentProxy.headers(url).forEach(request::setHeader);
        Future<HttpResponse<String>> response =
                client.build().sendAsync(request.build(), head -> new JwksDownload(head.statusCode()));
        try {
            return response.get(timeout.toNanos(), TimeUnit.NANOSECONDS).body();
        } catch (TimeoutException late) {
            throw new IOException("no complete response in time" + EnvironmentProxy.describe(url), late);
        } catch (ExecutionException failed) {
            throw new IOException(reason(failed) + EnvironmentProxy.describe(url), failed);
        } finally {
            response.cancel(true);
        }
    }

    /** The JDK's client leaves most of its exceptions without a message. */
    private static String reason(Throwable failure) {
        if (failure.getCause() != null) {
            return reason(failure.getCause());
        }
        return failure instanceof UnresolvedAddressException
                ? "unknown host"
                : Objects.requireNonNullElse(failure.getMessage(), "the connection was refused or closed");
    }

    @Override
    public CompletionStage<String> getBody() {
        return text;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        cancel = subscription::cancel;
        if (status == 200) {
            subscription.request(Long.MAX_VALUE);
        } else {
            fail("status " + status);
        }
    }

    @Override
    public void onNext(List<ByteBuffer> parts) {
        for (ByteBuffer part : parts) {
            if (body.size() + part.remaining() > KeyLocation.MAX_KIBIBYTES * 1024) {
                fail("the response is larger than " + KeyLocation.MAX_KIBIBYTES + " KiB");
                return;
            }
            byte[] bytes = new byte[part.remaining()];
            part.get(bytes);
            body.writeBytes(bytes);
        }
    }

    private void fail(String reason) {
        onError(new IOException(reason));
        cancel.run();
    }

    @Override
    public void onError(Throwable failure) {
        text.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
        text.complete(body.toString(UTF_8));
    }
}
