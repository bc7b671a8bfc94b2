package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.healthcheck.http.OutgoingRequest;
import io.millrace.healthcheck.http.OutgoingResponse;
import io.millrace.proxy.config.value.CaFileType;
import io.millrace.proxy.config.value.SecretFileType;
import io.millrace.proxy.control.RetryAfter;
import io.millrace.proxy.net.loop.NanoClock;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Sends the requests of all sources, with their current token and CA files. Threading: any thread. */
@NullMarked
public final class RegistryClients {
    static final String BEARER = "Authorization: Bearer ";

    /** etcd stores up to 1.5 MiB, and JSON may spell each byte with six. */
    static final int MAX_KUBERNETES_BYTES = 10 << 20;

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_OBJECT_BYTES = 4 << 20;
    private static final int MAX_TOKEN_KIBIBYTES = 16;
    private static final int MAX_CA_KIBIBYTES = 1024;
    private static final int MAX_ERROR_BYTES = 4096;
    private static final int MAX_ERROR_CHARACTERS = 300;

    /** A response that reports no success. */
    public static final class StatusException extends IOException {
        private final int status;
        private final long retryAfterNanos;

        StatusException(int status, String message) {
            this(status, "status " + status, message, 0);
        }

        private StatusException(int status, String summary, String message, long retryAfterNanos) {
            super(summary
                    + (message.isBlank()
                            ? ""
                            : ": "
                                    + message.substring(0, Math.min(message.length(), MAX_ERROR_CHARACTERS))
                                            .strip()));
            this.status = status;
            this.retryAfterNanos = retryAfterNanos;
        }

        public int status() {
            return status;
        }
    }

    private final OutgoingHttp http;
    private final RetryAfter retryAfter = new RetryAfter();

    public RegistryClients(OutgoingHttp http) {
        this.http = http;
    }

    /** The least wait before a request that failed in this way is sent again. */
    public static long retryAfterNanos(Throwable failure) {
        return failure instanceof StatusException refused ? refused.retryAfterNanos : 0;
    }

    /** Null without a file. */
    static @Nullable String token(@Nullable Path file) throws IOException {
        if (file == null) {
            return null;
        }
        try {
            String token = SecretFileType.text(file, MAX_TOKEN_KIBIBYTES).strip();
            if (!token.matches("[!-~]+")) {
                throw new IllegalArgumentException("no token (expected: one word of ASCII)");
            }
            return token;
        } catch (IllegalArgumentException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
    }

    /** Empty without a file. */
    static List<Certificate> trusted(@Nullable Path file) throws IOException {
        try {
            return file == null ? List.of() : CaFileType.certificates(SecretFileType.text(file, MAX_CA_KIBIBYTES));
        } catch (IllegalArgumentException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
    }

    /** The time for a request that the server holds for {@code wait}. Consul adds up to a sixteenth. */
    static Duration timeoutFor(Duration wait) {
        return wait.plus(wait.dividedBy(8)).plusSeconds(5);
    }

    static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /**
     * Returns a response with status 200, which the caller closes.
     *
     * @param tokenHeader the name of the header, a colon, and what stands before the token
     * @param timeout for the whole response
     */
    JsonResponse get(RegistryServer server, String target, String tokenHeader, Duration timeout)
            throws IOException, InterruptedException {
        return send(server, HttpRequest.newBuilder(), target, tokenHeader, timeout, MAX_OBJECT_BYTES);
    }

    /** Reads or changes one Kubernetes object, and returns it. A PATCH is a JSON merge patch. */
    public JsonNode callKubernetes(RegistryServer server, String method, String target, @Nullable JsonNode body)
            throws IOException, InterruptedException {
        URI url = URI.create(server.url() + target);
        if (retryAfter.remainingNanos(url, NanoClock.now()) > 0) {
            throw new IOException("the API server has asked to wait (Retry-After)");
        }
        HttpRequest.Builder message = HttpRequest.newBuilder()
                .method(method, HttpRequest.BodyPublishers.ofString(body == null ? "" : body.toString()))
                .header("User-Agent", "millrace")
                .header("Content-Type", method.equals("PATCH") ? "application/merge-patch+json" : "application/json");
        try (JsonResponse response = send(server, message, target, BEARER, CALL_TIMEOUT, MAX_KUBERNETES_BYTES)) {
            JsonNode object = response.next();
            // Reading to the end keeps the connection.
            JsonResponse.require(object != null && response.next() == null);
            return Objects.requireNonNull(object);
        } catch (StatusException refused) {
            retryAfter.hold(url, refused.retryAfterNanos, NanoClock.now());
            throw refused;
        }
    }

    JsonResponse send(
            RegistryServer server,
            HttpRequest.Builder method,
            String target,
            String tokenHeader,
            Duration timeout,
            int maxObjectBytes)
            throws IOException, InterruptedException {
        String base = server.url().toString().replaceFirst("/+$", "");
        OutgoingRequest request = http.request(method.uri(URI.create(base + target)), timeout, maxObjectBytes)
                .trusting(trusted(server.caFile()))
                .header("Accept", "application/json");
        String token = token(server.tokenFile());
        if (token != null) {
            String[] header = tokenHeader.split(": ?", 2);
            request.header(header[0], header[1] + token);
        }
        OutgoingResponse response;
        try {
            response = request.open();
        } catch (IOException e) {
            throw new IOException("cannot reach " + base + ": " + e.getMessage(), e);
        }
        if (response.status() == 200 || response.status() == 201) {
            return new JsonResponse(response);
        }
        try (response) {
            String message = JsonResponse.messageOf(response.excerpt(MAX_ERROR_BYTES));
            throw new StatusException(
                    response.status(),
                    response.describeStatus(),
                    token == null ? message : message.replace(token, "(token)"),
                    RetryAfter.nanos(response));
        }
    }
}
