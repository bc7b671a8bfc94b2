package io.millrace.proxy.control.client;

import io.millrace.healthcheck.http.EnvironmentProxy;
import io.millrace.proxy.control.admin.Problem;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/**
 * The admin API of one node, as its client sees it.
 *
 * <p>Threading: one at a time; it waits. Errors: {@link CommandFailure} with what to look at next.
 */
public final class AdminClient {

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final URI node;
    private final String tokenOrNull;
    private final HttpClient http;

    AdminClient(URI node, String tokenOrNull, SSLContext tlsOrNull) {
        this.node = node;
        this.tokenOrNull = tokenOrNull;
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(CONNECT_TIMEOUT);
        this.http = (tlsOrNull == null ? builder : builder.sslContext(tlsOrNull)).build();
    }

    /** What a node said; {@code text} is JSON. */
    public record Answer(int status, String text) {

        public <T> T as(Class<T> report) throws CommandFailure {
            return ReportReader.read(text, report);
        }
    }

    /** A path whose segments may have any characters. */
    public static String path(String... segments) {
        StringBuilder path = new StringBuilder();
        for (String segment : segments) {
            path.append('/').append(encoded(segment));
        }
        return path.toString();
    }

    public static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    public Answer get(String path) throws CommandFailure {
        return answer(request(path).timeout(TIMEOUT).build());
    }

    public boolean exists(String path) throws CommandFailure {
        return send(request(path).timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.discarding())
                        .statusCode()
                == 200;
    }

    /** Asks for a change; what is null in {@code body} is left out. */
    public Answer post(String path, Map<String, Object> body) throws CommandFailure {
        return answer(request(path)
                .timeout(TIMEOUT)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(
                        ReportReader.MAPPER.valueToTree(body).toString()))
                .build());
    }

    /** What happens from now on. To be closed. */
    public EventStream events() throws CommandFailure {
        HttpRequest request =
                request("/events").header("Accept", "text/event-stream").build();
        HttpResponse<InputStream> response = send(request, HttpResponse.BodyHandlers.ofInputStream());
        EventStream events = new EventStream(response.body(), EventStream.LONGEST_SILENCE);
        if (response.statusCode() != 200) {
            events.close();
            throw refused(new Answer(response.statusCode(), "{}"));
        }
        return events;
    }

    private HttpRequest.Builder request(String path) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(node + path));
        EnvironmentProxy.headers(node).forEach(request::header);
        return tokenOrNull == null ? request : request.header("Authorization", "Bearer " + tokenOrNull);
    }

    private Answer answer(HttpRequest request) throws CommandFailure {
        HttpResponse<String> response = send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() == 307) {
            // The old process of an upgrade did not run it, and has closed the connection.
            response = send(request, HttpResponse.BodyHandlers.ofString());
        }
        Answer answer = new Answer(response.statusCode(), response.body());
        boolean reloadFailed = answer.status() == 422;
        if (answer.status() != 200 && !reloadFailed) {
            throw refused(answer);
        }
        return answer;
    }

    private <T> HttpResponse<T> send(HttpRequest request, HttpResponse.BodyHandler<T> handler) throws CommandFailure {
        String where = node + EnvironmentProxy.describe(node);
        try {
            return http.send(request, handler);
        } catch (ConnectException refused) {
            throw CommandFailure.failed("nobody answers at " + where
                    + " (expected: a running node with an `admin` section; --address names another)");
        } catch (HttpTimeoutException late) {
            throw CommandFailure.failed("no answer from " + where + " in time (is the machine up, and the port open?)");
        } catch (SSLException distrust) {
            throw CommandFailure.failed("no TLS with " + where + ": " + distrust.getMessage()
                    + " (expected: its authority in --ca, and --certificate where it asks for one)");
        } catch (IOException broken) {
            throw CommandFailure.failed(
                    "no answer from " + where + ": " + broken.getMessage() + " (does it want https://?)");
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw CommandFailure.failed("stopped");
        }
    }

    private CommandFailure refused(Answer answer) {
        if (answer.status() == 401) {
            return CommandFailure.failed(
                    node + " wants to know who you are (expected: a token of its file in --token-file"
                            + " or MILLRACE_TOKEN, or a --certificate)");
        }
        String detail;
        try {
            detail = Objects.requireNonNullElse(answer.as(Problem.Text.class).detail(), "");
        } catch (CommandFailure ignored) {
            // No problem in the form of the API, so its status has to do.
            detail = "";
        }
        String message = detail.isEmpty() ? node + " answers with " + answer.status() : detail;
        return answer.status() == 400 ? CommandFailure.misused(message) : CommandFailure.failed(message);
    }
}
