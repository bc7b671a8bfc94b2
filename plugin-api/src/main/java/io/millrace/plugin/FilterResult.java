package io.millrace.plugin;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What a filter does with a request: proceed, respond or wait. Immutable. */
@NullMarked
public final class FilterResult {
    private static final int MAX_TEXT_CHARACTERS = 64 * 1024;
    private static final FilterResult PROCEED = new FilterResult(0, "", List.of(), null);

    private final int status;
    private final String text;
    private final List<Map.Entry<String, String>> headers;
    private final @Nullable CompletionStage<FilterResult> pending;

    private FilterResult(
            int status,
            String text,
            List<Map.Entry<String, String>> headers,
            @Nullable CompletionStage<FilterResult> pending) {
        this.status = status;
        this.text = text;
        this.headers = headers;
        this.pending = pending;
    }

    /** The request goes on, with the filter's edits. */
    public static FilterResult proceed() {
        return PROCEED;
    }

    /** Responds with a status from 200 to 599. An error status gets the route's error page. */
    public static FilterResult respond(int status) {
        return respond(status, "");
    }

    /** Responds with up to 65,536 characters in UTF-8. They are plain text unless a Content-Type header is added. */
    public static FilterResult respond(int status, String text) {
        if (status < 200 || status > 599) {
            throw new IllegalArgumentException("status " + status + " (expected: 200 to 599)");
        }
        if (text.length() > MAX_TEXT_CHARACTERS) {
            throw new IllegalArgumentException(
                    "a text of " + text.length() + " characters (expected: at most " + MAX_TEXT_CHARACTERS + ")");
        }
        return new FilterResult(status, text, List.of(), null);
    }

    /**
     * Waits for the result without holding a thread. The request can be edited until then. Millrace does not cancel the
     * stage after a timeout, so requests may share one.
     */
    public static FilterResult await(CompletionStage<FilterResult> result) {
        return new FilterResult(0, "", List.of(), requireNonNull(result));
    }

    /** The same response with one more header, which must follow the rules of {@link Headers}. */
    public FilterResult withHeader(String name, String value) {
        if (status == 0) {
            throw new IllegalStateException("only a result of respond() has headers");
        }
        return new FilterResult(
                status,
                text,
                Stream.concat(headers.stream(), Stream.of(Map.entry(name, value)))
                        .toList(),
                null);
    }

    /** The status of the response; 0 for a result that proceeds or waits. */
    public int status() {
        return status;
    }

    /** The text of the response. */
    public String text() {
        return text;
    }

    /** The headers of the response. */
    public List<Map.Entry<String, String>> headers() {
        return headers;
    }

    /** What it waits for. */
    public Optional<CompletionStage<FilterResult>> pending() {
        return Optional.ofNullable(pending);
    }
}
