package io.millrace.proxy.traffic.route;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.HexFormat;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** How the routes of one {@code path-form} see a path that starts with a slash. */
@NullMarked
public enum PathView {
    NORMALIZED,
    RAW,
    DECODED;

    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    /** The visible characters that nginx escapes in a path. */
    private static final String ESCAPED = "\"#%<>?\\^`{|}";

    /** Whether the escape of this octet is seen as the octet itself. */
    public boolean decodes(int octet) {
        return this == DECODED || (this == NORMALIZED && NormalPath.isUnreserved(octet));
    }

    /** True only if {@code bytes[start, end)} is in this form already. */
    public boolean isUnchanged(byte[] bytes, int start, int end) {
        return switch (this) {
            case NORMALIZED -> NormalPath.isNormal(bytes, start, end);
            case RAW -> true;
            case DECODED -> PathReadings.isPlain(bytes, start, end);
        };
    }

    /** Writes the normalized or decoded form and returns its length. It is -1 for a path that cannot be decoded. */
    int write(byte[] bytes, int start, int end, byte[] to) {
        if (this == NORMALIZED) {
            return NormalPath.removeDotSegments(to, NormalPath.decode(bytes, start, end, NormalPath::isUnreserved, to));
        }
        int length = mergeSlashes(to, NormalPath.decode(bytes, start, end, octet -> true, to));
        return hasNulOrClimbs(to, length) ? -1 : NormalPath.removeDotSegments(to, length);
    }

    /** The normalized form of a path that starts with a slash. */
    public static String normalized(String path) {
        byte[] bytes = path.getBytes(ISO_8859_1);
        return new String(bytes, 0, NORMALIZED.write(bytes, 0, bytes.length, bytes), ISO_8859_1);
    }

    private static int mergeSlashes(byte[] path, int length) {
        int written = 1;
        for (int i = 1; i < length; i++) {
            if (path[i] != '/' || path[written - 1] != '/') {
                path[written++] = path[i];
            }
        }
        return written;
    }

    private static boolean hasNulOrClimbs(byte[] path, int length) {
        int depth = 0;
        int segment = 1;
        for (int i = 1; i <= length && depth >= 0; i++) {
            if (i == length || path[i] == '/') {
                depth += 1 - NormalPath.dots(path, segment, i);
                segment = i + 1;
            } else if (path[i] == 0) {
                return true;
            }
        }
        return depth < 0;
    }

    /**
     * The decoded form, encoded again as nginx does it: a path that was sent without any escape gets none. Null for a
     * path with NUL, or with {@code ..} above the root.
     */
    public static @Nullable String reencoded(String path) {
        byte[] bytes = path.getBytes(ISO_8859_1);
        int length = DECODED.write(bytes, 0, bytes.length, bytes);
        if (length < 0) {
            return null;
        }
        boolean hadEscapes = path.indexOf('%') >= 0;
        StringBuilder encoded = new StringBuilder(path.length());
        for (int i = 0; i < length; i++) {
            if (hadEscapes && (bytes[i] <= ' ' || bytes[i] == 0x7f || ESCAPED.indexOf(bytes[i]) >= 0)) {
                encoded.append('%').append(HEX.toHexDigits(bytes[i]));
            } else {
                encoded.append((char) bytes[i]);
            }
        }
        return encoded.toString();
    }

    /** A percent-encoded text of the configuration, with the escapes that the paths of this view have. */
    public String configured(String text) {
        return this == RAW ? text : PathReadings.decode(text, this::decodes);
    }

    /** The other readings of a route's {@code /prefix} or {@code =/exact}. */
    public Stream<String> aliases(String pattern) {
        String exact = pattern.startsWith("=") ? "=" : "";
        // The first reading differs at most in the case of its escapes.
        return PathReadings.of(pattern.substring(exact.length())).stream()
                .skip(this == RAW ? 0 : 1)
                .filter(path -> Paths.isPattern(path) && !path.equals("/"))
                .map(exact::concat)
                .filter(alias -> !alias.equals(pattern));
    }

    /** A text and its other readings. It may end within a segment, so only its escapes vary: {@code /.} stays. */
    public static Stream<String> spellings(String text) {
        return Stream.of(
                        text,
                        PathReadings.decode(text, octet -> false),
                        PathReadings.decodeUnreserved(text),
                        PathReadings.decode(text, octet -> octet > ' ' && octet < 0x7f))
                .distinct();
    }
}
