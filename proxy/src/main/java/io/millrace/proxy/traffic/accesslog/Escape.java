package io.millrace.proxy.traffic.accesslog;

import java.nio.charset.StandardCharsets;

/**
 * How bytes are written that would end a value or a line, or that a terminal would obey.
 *
 * <p>Bytes of 0x80 and above are written by their number, whatever their sender meant by them: so a line is ASCII alone.
 */
enum Escape {
    /** {@code \}{@code u00e9}, as JSON has it. Spec: RFC 8259 section 7. */
    JSON("\\u00"),
    /** {@code \xe9}, as nginx has it. */
    HEX("\\x");

    /** The most bytes that {@link #write} writes. */
    static final int LONGEST = 6;

    private static final byte[] DIGITS = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);

    private final byte[] prefix;

    Escape(String prefix) {
        this.prefix = prefix.getBytes(StandardCharsets.US_ASCII);
    }

    static boolean needs(byte octet) {
        // Bytes from 0x80 on are negative.
        return octet < 0x20 || octet == 0x7f || octet == '"' || octet == '\\';
    }

    /** Writes one byte in other words. Returns where the next one goes. */
    int write(byte octet, byte[] out, int at) {
        System.arraycopy(prefix, 0, out, at, prefix.length);
        int next = at + prefix.length;
        out[next] = DIGITS[octet >>> 4 & 0xf];
        out[next + 1] = DIGITS[octet & 0xf];
        return next + 2;
    }
}
