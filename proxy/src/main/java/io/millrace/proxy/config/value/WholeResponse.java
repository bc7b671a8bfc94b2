package io.millrace.proxy.config.value;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A response as it is written in an error file of HAProxy: status line, headers, an empty line and the body.
 *
 * @param headers without those for framing and the connection
 * @param bodyStart the offset of the body in the text
 */
@NullMarked
public record WholeResponse(int status, List<Map.Entry<String, String>> headers, int bodyStart) {

    private static final int MAX_HEAD = 8192;
    private static final int MAX_HEADERS = 32;
    private static final Pattern STATUS_LINE =
            Pattern.compile("(?:\\xef\\xbb\\xbf)?\\s*HTTP/[0-9.]+ +([0-9]{3})[^\n]*");
    private static final Pattern HEAD_END = Pattern.compile("\n\r?\n|\\z");
    private static final Pattern HEADER = Pattern.compile("([\\w.-]+):([^\\x00-\\x08\\x0a-\\x1f\\x7f]*)");

    /** Null if the text has no status line. Throws {@link IllegalArgumentException} if the rest of its head is invalid. */
    public static @Nullable WholeResponse parse(String text) {
        Matcher start = STATUS_LINE.matcher(text);
        Matcher end = HEAD_END.matcher(text);
        if (!start.lookingAt() || !end.find(start.end())) {
            return null;
        }
        int status = Integer.parseInt(start.group(1));
        List<String> lines =
                text.substring(start.end(), end.start()).strip().lines().toList();
        if (status < 200 || status > 599 || end.end() > MAX_HEAD || lines.size() > MAX_HEADERS) {
            throw new IllegalArgumentException(
                    "invalid response (expected: a status 200..599, at most 32 headers in 8 KiB, and an empty line)");
        }
        List<Map.Entry<String, String>> headers = new ArrayList<>();
        for (String line : lines) {
            Matcher header = HEADER.matcher(line);
            if (!header.matches()) {
                throw new IllegalArgumentException(
                        "invalid header (expected: NAME: VALUE, and an empty line before the body)");
            }
            if (!EditableHeaders.isFixed(header.group(1))) {
                headers.add(Map.entry(header.group(1), header.group(2).strip()));
            }
        }
        return new WholeResponse(status, List.copyOf(headers), end.end());
    }
}
