package io.millrace.proxy.traffic.policy;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Replaces the path prefix that a route matched, segment by segment, so that any spelling of the prefix is found and
 * the rest keeps its escapes. Immutable; allocates nothing.
 */
@NullMarked
public final class PrefixChange implements PathChange {

    /** The segments of each of the route's paths, longest first. */
    private final byte[][][] prefixes;

    private final byte[] replacement;

    /** {@code matched} holds the route's paths as the configuration has them; it is empty for a route without one. */
    public PrefixChange(List<String> matched, String replacement) {
        this.prefixes = matched.stream()
                .map(PrefixChange::segments)
                .sorted(Comparator.comparingInt(segments -> -segments.length))
                .toArray(byte[][][]::new);
        this.replacement = replacement.getBytes(StandardCharsets.US_ASCII);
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
    private static int endOf(byte[][] prefix, byte[] path, int from, int to) {
        int at = from;
        for (byte[] segment : prefix) {
            while (at < to && path[at] == '/') {
                at++;
            }
            int end = DotSegments.segmentEnd(path, at, to);
            if (!sameDecoded(segment, path, at, end)) {
                return -1;
            }
            at = end;
        }
        return at;
    }

    private static boolean sameDecoded(byte[] segment, byte[] path, int from, int to) {
        int i = 0;
        int at = from;
        while (i < segment.length && at < to) {
            if (DotSegments.octet(segment, i, segment.length) != DotSegments.octet(path, at, to)) {
                return false;
            }
            i += DotSegments.width(segment, i, segment.length);
            at += DotSegments.width(path, at, to);
        }
        return i == segment.length && at == to;
    }
}
