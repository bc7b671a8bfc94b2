package io.millrace.proxy.config.value;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Request headers that carry credentials, by their names in lower case.
 *
 * <p>Errors: {@link IllegalArgumentException}. Its message never quotes the input, since a misplaced token can look
 * like a name.
 */
@NullMarked
public record SecretHeaders(Map<String, String> byName) {

    public static final SecretHeaders NONE = new SecretHeaders(Map.of());

    private static final int MAX_HEADERS = 32;
    private static final Pattern NAME = Pattern.compile("[-!#$%&'*+.^_`|~0-9A-Za-z]+");
    private static final Pattern VALUE = Pattern.compile("[\\t\\x20-\\x7e]*");

    /** An empty value, or the padding of a Base64 token that stands where a name belongs. */
    private static final Pattern NO_VALUE = Pattern.compile("=*");

    /** The HTTP client sets these itself. */
    private static final Set<String> RESERVED =
            Set.of("connection", "content-length", "content-type", "expect", "host", "transfer-encoding", "upgrade");

    public SecretHeaders {
        byName = Map.copyOf(byName);
    }

    /** Parses {@code name=value,name=value} with percent-encoded values, as in {@code OTEL_EXPORTER_OTLP_HEADERS}. */
    public static SecretHeaders ofList(String text) {
        Map<String, String> headers = new HashMap<>();
        addList(text, headers);
        return new SecretHeaders(headers);
    }

    /** Parses a file whose lines are {@code Name: value}, a list as for {@link #ofList}, or a comment. */
    public static SecretHeaders ofFile(String text) {
        Map<String, String> headers = new HashMap<>();
        List<String> lines = text.lines().map(String::strip).toList();
        for (int i = 0; i < lines.size(); i++) {
            try {
                addLine(lines.get(i), headers);
            } catch (IllegalArgumentException invalid) {
                throw new IllegalArgumentException("line " + (i + 1) + ": " + invalid.getMessage(), invalid);
            }
        }
        if (headers.isEmpty()) {
            throw new IllegalArgumentException("no headers (expected: Name: value on each line)");
        }
        return new SecretHeaders(headers);
    }

    private static void addLine(String line, Map<String, String> headers) {
        if (line.isEmpty() || line.startsWith("#")) {
            return;
        }
        int colon = line.indexOf(':');
        int equals = line.indexOf('=');
        if (equals >= 0 && (colon < 0 || equals < colon)) {
            addList(line, headers);
        } else if (colon >= 0) {
            add(line.substring(0, colon), line.substring(colon + 1), headers);
        } else {
            throw new IllegalArgumentException("not a header (expected: Name: value)");
        }
    }

    private static void addList(String text, Map<String, String> headers) {
        for (String member : text.split(",", -1)) {
            int equals = member.indexOf('=');
            if (equals >= 0) {
                add(member.substring(0, equals), percentDecoded(member.substring(equals + 1)), headers);
            } else if (!member.isBlank()) {
                throw new IllegalArgumentException("not a header (expected: name=value,name=value)");
            }
        }
    }

    /** Unlike in a form, a plus sign stays one. */
    private static String percentDecoded(String value) {
        try {
            return URLDecoder.decode(value.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException quotesTheValue) {
            throw new IllegalArgumentException("invalid percent-encoding (expected: %25 for a percent sign)");
        }
    }

    private static void add(String rawName, String rawValue, Map<String, String> headers) {
        String name = rawName.strip().toLowerCase(Locale.ROOT);
        String value = rawValue.strip();
        if (!NAME.matcher(rawName.strip()).matches()) {
            throw new IllegalArgumentException("invalid header name (expected: such as Authorization)");
        }
        if (RESERVED.contains(name)) {
            throw new IllegalArgumentException("Millrace sets " + name + " itself (expected: another header)");
        }
        if (NO_VALUE.matcher(value).matches() || !VALUE.matcher(value).matches()) {
            throw new IllegalArgumentException("invalid header value (expected: printable ASCII, not empty)");
        }
        if (headers.put(name, value) != null) {
            throw new IllegalArgumentException("duplicate header (expected: each name once)");
        }
        if (headers.size() > MAX_HEADERS) {
            throw new IllegalArgumentException("too many headers (expected: at most " + MAX_HEADERS + ")");
        }
    }

    @Override
    public String toString() {
        return "SecretHeaders[" + byName.size() + "]";
    }
}
