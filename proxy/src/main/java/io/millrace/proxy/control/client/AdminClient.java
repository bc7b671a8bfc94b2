package io.millrace.proxy.control.client;

import io.millrace.healthcheck.http.EnvironmentProxy;
import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.healthcheck.http.OutgoingRequest;
import io.millrace.healthcheck.http.OutgoingResponse;
import io.millrace.proxy.control.admin.Problem;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/**
 * The admin API of one node, as its client sees it.
 *
 * <p>Threading: one at a time; it waits. Errors: {@link CommandFailure} with what to look at next.
 */
public final class AdminClient {

    private static final long MAX_RESPONSE_BYTES = 1L << 30;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Pattern UNKNOWN_MEMBER = Pattern.compile("(wait|force): Unrecognized");

    private final URI node;
    private final String tokenOrNull;
    private final SSLContext tlsOrNull;
    private final OutgoingHttp http = new OutgoingHttp();

    AdminClient(URI node, String tokenOrNull, SSLContext tlsOrNull) {
        this.node = node;
        this.tokenOrNull = tokenOrNull;
        this.tlsOrNull = tlsOrNull;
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
        return answer(request(path));
    }

    /** For a report that takes up to {@code wait} longer than usual. */
    public Answer get(String path, Duration wait) throws CommandFailure {
        return answer(request(path, TIMEOUT.plus(wait), MAX_RESPONSE_BYTES));
    }

    /** Null if the node has no such thing. */
    public Answer getOrNull(String path) throws CommandFailure {
        return getOrNull(path, 404);
    }

    /** The status without the routes of the listeners, which no command prints. A node before 0.6.0 sends them too. */
    public Answer statusWithoutRoutes() throws CommandFailure {
        Answer answer = getOrNull("/status?omit=routes", 400);
        return answer != null ? answer : get("/status");
    }

    private Answer getOrNull(String path, int statusForNull) throws CommandFailure {
        Answer answer = fetch(request(path));
        if (answer.status() != 200 && answer.status() != statusForNull) {
            throw refused(answer);
        }
        return answer.status() == 200 ? answer : null;
    }

    public boolean exists(String path) throws CommandFailure {
        return fetch(request(path)).status() == 200;
    }

    /** Asks for a change; what is null in {@code body} is left out. */
    public Answer post(String path, Map<String, Object> body) throws CommandFailure {
        return answer(
                request(path).postJson(ReportReader.MAPPER.valueToTree(body).toString()));
    }

    /** Asks for a change that may take {@code wait} longer than usual. Errors: for every status but 200. */
    Answer change(String path, Map<String, Object> body, Duration wait) throws CommandFailure {
        Answer answer = answer(request(path, TIMEOUT.plus(wait), MAX_RESPONSE_BYTES)
                .postJson(ReportReader.MAPPER.valueToTree(body).toString()));
        if (answer.status() != 200) {
            // Only a change that force would allow gets 422.
            throw CommandFailure.failed(String.valueOf(refused(answer).getMessage())
                            .replace("\n", "; ") + "; nothing has changed (--force does it anyway)");
        }
        return answer;
    }

    /** What happens from now on. To be closed. */
    public EventStream events() throws CommandFailure {
        // The stream has no end; EventStream limits its silence.
        OutgoingRequest request = request("/events", Duration.ofMillis(Long.MAX_VALUE), Long.MAX_VALUE);
        OutgoingResponse response;
        try {
            response = request.header("Accept", "text/event-stream").open();
        } catch (IOException | InterruptedException failed) {
            throw unreachable(failed);
        }
        if (response.status() != 200) {
            response.close();
            throw refused(new Answer(response.status(), "{}"));
        }
        return new EventStream(response, EventStream.LONGEST_SILENCE);
    }

    /** Starts a stream of events, which is to be closed. */
    public EventStream stream(String path, Object body) throws CommandFailure {
        OutgoingRequest request = request(path, Duration.ofMillis(Long.MAX_VALUE), Long.MAX_VALUE)
                .postJson(ReportReader.MAPPER.valueToTree(body).toString());
        try {
            OutgoingResponse response = request.open();
            if (response.status() == 200) {
                return new EventStream(response, EventStream.LONGEST_SILENCE);
            }
            try (response) {
                throw refused(new Answer(response.status(), response.text()));
            }
        } catch (IOException | InterruptedException failed) {
            throw unreachable(failed);
        }
    }

    private OutgoingRequest request(String path) {
        return request(path, TIMEOUT, MAX_RESPONSE_BYTES);
    }

    private OutgoingRequest request(String path, Duration timeout, long maxBytes) {
        OutgoingRequest request =
                http.request(URI.create(node + path), timeout, maxBytes).tls(tlsOrNull);
        return tokenOrNull == null ? request : request.header("Authorization", "Bearer " + tokenOrNull);
    }

    private Answer answer(OutgoingRequest request) throws CommandFailure {
        Answer answer = fetch(request);
        if (answer.status() == 307) {
            // The old process of an upgrade did not run it, and has closed the connection.
            answer = fetch(request);
        }
        boolean reloadFailed = answer.status() == 422;
        if (answer.status() != 200 && !reloadFailed) {
            throw refused(answer);
        }
        return answer;
    }

    private Answer fetch(OutgoingRequest request) throws CommandFailure {
        try (OutgoingResponse response = request.open()) {
            return new Answer(response.status(), response.text());
        } catch (IOException | InterruptedException failed) {
            throw unreachable(failed);
        }
    }

    private CommandFailure unreachable(Exception failure) {
        String where = node + EnvironmentProxy.describe(node);
        Throwable cause = failure.getCause();
        if (failure instanceof InterruptedException || failure instanceof InterruptedIOException) {
            Thread.currentThread().interrupt();
            return CommandFailure.failed("stopped");
        } else if (cause instanceof ConnectException) {
            return CommandFailure.failed("nobody answers at " + where
                    + " (expected: a running node with an `admin` section; --address names another)");
        } else if (cause instanceof HttpTimeoutException) {
            return CommandFailure.failed(
                    "no answer from " + where + " in time (is the machine up, and the port open?)");
        } else if (cause instanceof SSLException) {
            return CommandFailure.failed("no TLS with " + where + ": " + cause.getMessage()
                    + " (expected: its authority in --ca, and --certificate where it asks for one)");
        }
        return CommandFailure.failed("no answer from " + node + ": " + failure.getMessage()
                + (cause == null ? "" : " (does it want https://?)"));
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
        Matcher unknown = UNKNOWN_MEMBER.matcher(detail);
        if (unknown.lookingAt()) {
            return CommandFailure.failed(
                    "the node's release is too old for --" + unknown.group(1) + "; nothing has changed");
        }
        if (answer.status() == 404 && detail.startsWith("no such path")) {
            String cause = node.getRawPath().isEmpty() ? "" : "--address has a wrong path, or ";
            return CommandFailure.failed(cause + "the node at " + node + " is too old for this command");
        }
        String message =
                detail.isEmpty() ? node + " answers with " + answer.status() + EnvironmentProxy.describe(node) : detail;
        return answer.status() == 400 ? CommandFailure.misused(message) : CommandFailure.failed(message);
    }
}
