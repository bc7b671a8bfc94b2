package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.traffic.route.PathView;
import io.millrace.proxy.traffic.wire.Octets;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Replaces the path prefix that a route matched: a {@code path-prefix} as text, or else a {@code path} segment by
 * segment. Any spelling of the prefix is found, and the rest keeps its escapes. Immutable; allocates nothing.
 */
@NullMarked
public final class PrefixChange implements PathChange {

    private static final int ESCAPED_SLASH = 0x100;

    /** The segments of each of the route's paths, longest first. */
    private final byte[][][] prefixes;

    private final byte[][] texts;
    private final PathView form;
    private final boolean ignoreCase;
    private final byte[] replacement;

    public PrefixChange(MatchConfig match, String replacement) {
        this.prefixes = match.paths().stream()
                .flatMap(PrefixChange::andBeforeAsterisk)
                .map(PrefixChange::segments)
                .sorted(Comparator.comparingInt(segments -> -segments.length))
                .toArray(byte[][][]::new);
        this.texts = match.pathPrefixes().stream()
                .flatMap(PrefixChange::andBeforeAsterisk)
                .map(text -> text.getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new);
        this.form = TargetConditions.view(match);
        this.ignoreCase = match.ignoreCase();
        this.replacement = replacement.getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public PathView form() {
        return form;
    }

    /** If an asterisk stands for any text, the prefix ends before it. */
    private static Stream<String> andBeforeAsterisk(String path) {
        return path.contains("*") ? Stream.of(path, path.substring(0, path.indexOf('*'))) : Stream.of(path);
    }

    private static byte[][] segments(String path) {
        return Arrays.stream(path.substring(path.indexOf('/')).split("/", -1))
                .filter(segment -> !segment.isEmpty())
                .map(segment -> segment.getBytes(StandardCharsets.US_ASCII))
                .toArray(byte[][]::new);
    }

    @Override
    public boolean write(byte[] path, int from, int to, TextBuffer out) {
        int rest = from;
        if (texts.length > 0) {
            for (byte[] text : texts) {
                rest = Math.max(rest, endOfText(text, path, from, to));
            }
            out.add(replacement, 0, replacement.length);
            out.add(path, rest, to);
            return true;
        }
        for (byte[][] prefix : prefixes) {
            int end = endOf(prefix, path, from, to);
            if (end >= 0) {
                rest = end;
                break;
            }
        }
        // The result never starts with two slashes, which would read as a host.
        while (replacement.length == 1 && rest + 1 < to && path[rest + 1] == '/') {
            rest++;
        }
        boolean slashTwice = rest < to && replacement[replacement.length - 1] == '/';
        out.add(replacement, 0, replacement.length - (slashTwice ? 1 : 0));
        out.add(path, rest, to);
        return true;
    }

    /** The offset after the prefix's last segment, or -1 if the path does not start with it. */
    private int endOf(byte[][] prefix, byte[] path, int from, int to) {
        int at = from;
        for (byte[] segment : prefix) {
            while (at < to && path[at] == '/') {
                at++;
            }
            int end = Octets.indexOf('/', path, at, to);
            if (endOfText(segment, path, at, end) != end) {
                return -1;
            }
            at = end;
        }
        return at;
    }

    /** The offset after {@code text}, or -1 if {@code path[from, to)} does not start with it. */
    private int endOfText(byte[] text, byte[] path, int from, int to) {
        int at = from;
        for (int i = 0; i < text.length; i += width(text, i, text.length)) {
            if (at == to || character(text, i, text.length) != character(path, at, to)) {
                return -1;
            }
            at += width(path, at, to);
        }
        return at;
    }

    private int width(byte[] path, int at, int to) {
        return form == PathView.RAW ? 1 : DotSegments.width(path, at, to);
    }

    /** Equal for the spellings of one character. An escaped slash is not a slash unless the form decodes it. */
    private int character(byte[] path, int at, int to) {
        int octet = form == PathView.RAW ? path[at] : DotSegments.octet(path, at, to);
        if (octet == '/' && path[at] != '/' && !form.decodes(octet)) {
            return ESCAPED_SLASH;
        }
        return ignoreCase ? Texts.lowerCase(octet) : octet;
    }
}
