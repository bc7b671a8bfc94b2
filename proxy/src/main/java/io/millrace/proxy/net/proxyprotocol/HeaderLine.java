package io.millrace.proxy.net.proxyprotocol;

import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * A version 1 header: one line of text.
 *
 * <p>Spec: section 2.1. One space between the words, decimal numbers without leading zeros, and CRLF, all to the letter.
 */
final class HeaderLine {

    /** {@code PROXY TCP6} with the longest addresses and ports, CRLF included. Behind UNKNOWN there may be more than such addresses. */
    static final int MAX_BYTES = 107;

    private static final byte[] PREFIX = "PROXY ".getBytes(StandardCharsets.US_ASCII);
    private static final Pattern PORT = Pattern.compile("0|[1-9][0-9]{0,4}");
    private static final int MAX_PORT = 65_535;
    private static final int WORDS = 5;

    private HeaderLine() {}

    /** Whether a header that begins with {@code first} can be one of version 1. */
    static boolean beginsWith(byte first) {
        return first == PREFIX[0];
    }

    /**
     * What the last of {@code length} bytes says; null while the line goes on.
     *
     * <p>Why: byte by byte, so that what cannot become a header is refused at once, and nothing behind it is touched.
     */
    static ProxyOutcome outcomeOrNull(byte[] bytes, int length) {
        byte last = bytes[length - 1];
        boolean afterCr = length > 1 && bytes[length - 2] == '\r';
        if (length <= PREFIX.length) {
            return last == PREFIX[length - 1] ? null : ProxyRefusal.NO_HEADER;
        }
        if (afterCr || last == '\n') {
            return afterCr && last == '\n' ? parse(bytes, length) : ProxyRefusal.BAD_LINE_END;
        }
        if (length == MAX_BYTES) {
            return ProxyRefusal.LINE_TOO_LONG;
        }
        return last >= ' ' && last < 0x7f || last == '\r' ? null : ProxyRefusal.BAD_LINE;
    }

    private static ProxyOutcome parse(byte[] bytes, int length) {
        int start = PREFIX.length;
        String line = new String(bytes, start, length - start - 2, StandardCharsets.US_ASCII);
        if (line.equals("UNKNOWN") || line.startsWith("UNKNOWN ")) {
            return ProxyHeader.LOCAL;
        }
        String[] words = line.split(" ", -1);
        boolean v4 = words[0].equals("TCP4");
        if (!v4 && !words[0].equals("TCP6")) {
            return ProxyRefusal.OTHER_FAMILY;
        }
        if (words.length != WORDS) {
            return ProxyRefusal.BAD_LINE;
        }
        InetAddress from = addressOrNull(words[1], v4);
        InetAddress to = addressOrNull(words[2], v4);
        if (from == null || to == null) {
            return ProxyRefusal.BAD_ADDRESS;
        }
        int[] ports = Arrays.stream(words, 3, WORDS)
                .mapToInt(HeaderLine::portOrNegative)
                .toArray();
        if (ports[0] < 0 || ports[1] <= 0) {
            return ProxyRefusal.BAD_PORT;
        }
        return new ProxyHeader(
                new InetSocketAddress(from, ports[0]), new InetSocketAddress(to, ports[1]), ProxyTlvs.NONE);
    }

    private static InetAddress addressOrNull(String text, boolean v4) {
        return v4 == text.indexOf(':') < 0 ? IpLiteral.parseOrNull(text) : null;
    }

    private static int portOrNegative(String text) {
        int port = PORT.matcher(text).matches() ? Integer.parseInt(text) : -1;
        return port <= MAX_PORT ? port : -1;
    }
}
