package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.config.value.CaFileType;
import io.millrace.proxy.config.value.SecretFileType;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.tls.TrustedCas;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sends the requests of all sources, with one HTTP client for each set of trusted CAs. Threading: any thread. */
@NullMarked
final class RegistryClients {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_CLIENTS = 16;
    private static final int MAX_TOKEN_KIBIBYTES = 16;
    private static final int MAX_CA_KIBIBYTES = 1024;
    private static final int MAX_ERROR_BYTES = 4096;
    private static final int MAX_ERROR_CHARACTERS = 300;

    /** A response with another status than 200. */
    static final class StatusException extends IOException {
        private final int status;

        StatusException(int status, String message) {
            super("status " + status
                    + (message.isBlank()
                            ? ""
                            : ": "
                                    + message.substring(0, Math.min(message.length(), MAX_ERROR_CHARACTERS))
                                            .strip()));
            this.status = status;
        }

        int status() {
            return status;
        }
    }

    private final Map<List<Certificate>, HttpClient> clients = new HashMap<>();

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

    /** HTTP/1.1, so that giving up a silent request also closes its connection. Redirects are not followed. */
    private synchronized HttpClient client(List<Certificate> trusted) {
        if (clients.size() == MAX_CLIENTS && !clients.containsKey(trusted)) {
            clients.clear();
        }
        return clients.computeIfAbsent(trusted, cas -> {
            HttpClient.Builder builder =
                    HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(CONNECT_TIMEOUT);
            return (cas.isEmpty() ? builder : builder.sslContext(TrustedCas.context(cas))).build();
        });
    }

    /**
     * Returns a response with status 200, which the caller closes.
     *
     * @param tokenHeader the name of the header, a colon, and what stands before the token
     * @param timeout for the whole response
     */
    JsonResponse get(SourceConfig.Server server, String target, String tokenHeader, Duration timeout)
            throws IOException, InterruptedException {
        String base = server.url().toString().replaceFirst("/+$", "");
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(base + target))
                .timeout(timeout)
                .header("Accept", "application/json");
        String token = token(server.tokenFile());
        if (token != null) {
            String[] header = tokenHeader.split(": ?", 2);
            request.header(header[0], header[1] + token);
        }
        HttpClient client = client(trusted(server.caFile()));
        long deadlineNanos = NanoClock.now() + timeout.toNanos();
        HttpResponse<TimedBody> response;
        try {
            response = client.send(request.build(), head -> new TimedBody(deadlineNanos));
        } catch (IOException e) {
            throw new IOException("cannot reach " + base + ": " + reason(e), e);
        }
        if (response.statusCode() == 200) {
            return new JsonResponse(response.headers(), response.body());
        }
        try (TimedBody body = response.body()) {
            String text = new String(body.readNBytes(MAX_ERROR_BYTES), StandardCharsets.UTF_8);
            String message = JsonResponse.messageOf(text);
            throw new StatusException(
                    response.statusCode(), token == null ? message : message.replace(token, "(token)"));
        }
    }

    /** The JDK's client leaves most of its exceptions without a message. */
    private static String reason(IOException failure) {
        if (failure instanceof HttpTimeoutException) {
            return "no response in time";
        }
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        if (root instanceof UnresolvedAddressException) {
            return "unknown host";
        }
        return Objects.requireNonNullElse(root.getMessage(), "the connection was refused or closed");
    }
}
