package io.millrace.proxy.feature.cache;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HexFormat;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * The URLs that a purge removes. It matches the keys of the store, which are a host and a target as they were received.
 *
 * @param host in lower case; empty for any
 * @param port 0 for any
 * @param path the start of the path and query, in ASCII with escapes in upper case
 */
@NullMarked
record UrlPrefix(String host, int port, String path) implements Predicate<String> {

    static final UrlPrefix ALL = new UrlPrefix("", 0, "/");

    /** It must fit into a shared record. */
    private static final int MAX_CHARS = 1_000;

    private static final Pattern URL = Pattern.compile("(?i)(?:(https?)://)?"
            + "([a-z0-9_](?:[a-z0-9_.-]*[a-z0-9_-])?|\\[[0-9a-f:.]+])\\.?(?::([0-9]{1,5}))?([/?].*)?");
    private static final Pattern BLANK = Pattern.compile("[\\p{Cc}\\p{Z}]");

    /** Errors: {@link IllegalArgumentException} with a message for the user. */
    static UrlPrefix parse(String given) {
        String text = given.endsWith("*") ? given.substring(0, given.length() - 1) : given;
        require(!BLANK.matcher(text).find(), "has a space or a control character (expected: %20 for a space)");
        require(!text.contains("*"), "has a * before its end (expected: the start of a URL, not a pattern)");
        require(!text.contains("#"), "has a fragment, which clients do not send (expected: no #)");
        UrlPrefix prefix = text.startsWith("/") ? new UrlPrefix("", 0, encoded(text)) : withHost(text);
        require(
                prefix.toString().length() <= MAX_CHARS,
                "is too long (expected: at most " + MAX_CHARS + " characters)");
        return prefix;
    }

    private static UrlPrefix withHost(String text) {
        Matcher url = URL.matcher(text);
        require(
                url.matches(),
                "is not the start of a URL (expected: https://example.com/a/ or example.com/a/ with an ASCII host name,"
                        + " /a/ for all hosts, or / for everything)");
        int port = url.group(3) == null ? 0 : Integer.parseInt(url.group(3));
        require(url.group(3) == null || (port >= 1 && port <= 65_535), "has port " + port + " (expected: 1..65535)");
        boolean defaultPort = url.group(1) != null && port == (url.group(1).equalsIgnoreCase("https") ? 443 : 80);
        String rest = Objects.requireNonNullElse(url.group(4), "");
        return new UrlPrefix(
                url.group(2).toLowerCase(Locale.ROOT),
                defaultPort ? 0 : port,
                encoded(rest.startsWith("/") ? rest : "/" + rest));
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException("the prefix " + problem);
        }
    }

    private static String encoded(String path) {
        return normalized(new String(path.getBytes(UTF_8), ISO_8859_1));
    }

    /** Escapes what is not ASCII, and puts escapes in upper case. {@code bytes} has one character for each byte. */
    private static String normalized(String bytes) {
        StringBuilder text = new StringBuilder(bytes.length());
        int escapeEnd = 0;
        for (int i = 0; i < bytes.length(); i++) {
            char each = bytes.charAt(i);
            escapeEnd = each == '%' ? i + 3 : escapeEnd;
            if (each >= 0x80) {
                text.append('%').append(HexFormat.of().withUpperCase().toHexDigits((byte) each));
            } else {
                text.append(i < escapeEnd && HexFormat.isHexDigit(each) ? Character.toUpperCase(each) : each);
            }
        }
        return text.toString();
    }

    /** @param url as {@link CacheRequest#url} gives it */
    @Override
    public boolean test(String url) {
        int slash = url.indexOf('/');
        return (host.isEmpty() || matchesAuthority(url, slash))
                && (path.indexOf('%') < 0
                        ? url.startsWith(path, slash)
                        : normalized(url.substring(slash)).startsWith(path));
    }

    private boolean matchesAuthority(String url, int end) {
        if (!url.regionMatches(true, 0, host, 0, host.length())) {
            return false;
        }
        int colon = host.length() + (url.startsWith(".", host.length()) ? 1 : 0);
        if (colon == end) {
            return port == 0 || port == 80 || port == 443;
        }
        return url.startsWith(":", colon) && (port == 0 || url.startsWith(port + "/", colon + 1));
    }

    /** {@link #parse} reads it back. */
    @Override
    public String toString() {
        return host + (port == 0 ? "" : ":" + port) + path;
    }
}
