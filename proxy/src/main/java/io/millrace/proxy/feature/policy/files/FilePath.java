package io.millrace.proxy.feature.policy.files;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.StringJoiner;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A request path as the name of a file below a root. Parsing does not touch the disk.
 *
 * @param relative never has a {@code .} or {@code ..} element; empty for the root itself
 * @param name the last segment, decoded as ISO 8859-1
 * @param trailingSlash whether the request asks for a directory
 */
@NullMarked
record FilePath(Path relative, String name, boolean trailingSlash) {

    /** PATH_MAX and NAME_MAX of Linux. */
    private static final int MAX_PATH_BYTES = 4095;

    private static final int MAX_NAME_BYTES = 255;
    private static final HexFormat PERCENT_ENCODED = HexFormat.of().withPrefix("%");

    /** Returns null for a path that must not be served: a dot segment, a hidden file, or a separator in disguise. */
    static @Nullable FilePath parse(String rawPath) {
        if (!rawPath.startsWith("/") || rawPath.length() > MAX_PATH_BYTES) {
            return null;
        }
        StringJoiner uri = new StringJoiner("/", "file:///", "");
        String name = "";
        for (String segment : rawPath.split("/", -1)) {
            if (segment.isEmpty()) {
                continue;
            }
            name = decode(segment);
            if (name == null || !mayServe(name)) {
                return null;
            }
            uri.add(PERCENT_ENCODED.formatHex(name.getBytes(StandardCharsets.ISO_8859_1)));
        }
        return new FilePath(name.isEmpty() ? Path.of("") : relative(uri.toString()), name, rawPath.endsWith("/"));
    }

    /** The file beside {@code file} whose name is {@code name}, one character for each byte. */
    static Path sibling(Path file, String name) {
        String encoded = PERCENT_ENCODED.formatHex(name.getBytes(StandardCharsets.ISO_8859_1));
        return file.resolveSibling(relative("file:///" + encoded));
    }

    /* A URI gives the file system the very bytes. A string would be encoded by the locale, which may be ASCII. */
    private static Path relative(String uri) {
        Path absolute = Path.of(URI.create(uri));
        return absolute.subpath(0, absolute.getNameCount());
    }

    /** The path below these directories; null if it is elsewhere. */
    @Nullable
    FilePath below(FilePath prefix) {
        if (relative.equals(prefix.relative)) {
            return new FilePath(Path.of(""), "", trailingSlash);
        }
        return relative.startsWith(prefix.relative)
                ? new FilePath(prefix.relative.relativize(relative), name, trailingSlash)
                : null;
    }

    /** The path with a suffix such as .html or /index.html; null if it has no name to extend. */
    @Nullable
    FilePath plus(String suffix) {
        if (suffix.isEmpty() || suffix.equals("/")) {
            return this;
        }
        if (suffix.startsWith("/")) {
            return new FilePath(relative.resolve(suffix.substring(1)), suffix.substring(1), false);
        }
        return trailingSlash || name.isEmpty()
                ? null
                : new FilePath(sibling(relative, name + suffix), name + suffix, false);
    }

    FilePath withTrailingSlash(boolean slash) {
        return new FilePath(relative, name, slash);
    }

    private static boolean mayServe(String name) {
        return name.length() <= MAX_NAME_BYTES
                && (!name.startsWith(".") || name.equals(".well-known"))
                && name.chars().noneMatch(c -> c < 0x20 || c == 0x7f || c == '/' || c == '\\');
    }

    /** One character for each byte; null for a malformed escape. */
    static @Nullable String decode(String segment) {
        StringBuilder decoded = new StringBuilder(segment.length());
        int at = 0;
        while (at < segment.length()) {
            if (segment.charAt(at) != '%') {
                decoded.append(segment.charAt(at++));
            } else if (at + 2 < segment.length()
                    && HexFormat.isHexDigit(segment.charAt(at + 1))
                    && HexFormat.isHexDigit(segment.charAt(at + 2))) {
                decoded.append((char) HexFormat.fromHexDigits(segment, at + 1, at + 3));
                at += 3;
            } else {
                return null;
            }
        }
        return decoded.toString();
    }
}
