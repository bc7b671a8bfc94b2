package io.millrace.proxy.accesslog;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A line in the making.
 *
 * <p>Threading: one thread. Limits: {@link #MAX_BYTES} and the end of the line; what is beyond is left out.
 */
final class LineBuffer {

    /** Room for ten of the longest texts that a record keeps, where each of their bytes takes as many as it may. */
    static final int MAX_BYTES = 10 * AccessRecord.MAX_TEXT_BYTES * Escape.LONGEST;

    private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
    private static final int LONGEST_NUMBER = 20;

    private byte[] bytes = new byte[1024];
    private int length;

    void clear() {
        length = 0;
    }

    byte[] bytes() {
        return bytes;
    }

    int length() {
        return length;
    }

    /** Makes room for {@code count} bytes. Returns whether they may be added. */
    private boolean room(int count) {
        if (length + count > MAX_BYTES) {
            return false;
        }
        if (length + count > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, length + count));
        }
        return true;
    }

    void add(byte[] source) {
        add(source, 0, source.length);
    }

    void add(byte[] source, int from, int to) {
        if (room(to - from)) {
            System.arraycopy(source, from, bytes, length, to - from);
            length += to - from;
        }
    }

    void add(char ascii) {
        if (room(1)) {
            bytes[length++] = (byte) ascii;
        }
    }

    /** Adds a word of this program or of its configuration, which is ASCII and needs no escape. */
    void add(String word) {
        if (room(word.length())) {
            for (int at = 0; at < word.length(); at++) {
                bytes[length++] = (byte) word.charAt(at);
            }
        }
    }

    /** Ends the line, whatever was left out of it. */
    void end() {
        if (length == bytes.length) {
            bytes = Arrays.copyOf(bytes, length + 1);
        }
        bytes[length++] = '\n';
    }

    /** Adds a decimal number. */
    void add(long number) {
        if (!room(LONGEST_NUMBER)) {
            return;
        }
        if (number < 0) {
            bytes[length++] = '-';
        }
        int digits = digits(number);
        long rest = number;
        for (int at = length + digits - 1; at >= length; at--) {
            bytes[at] = (byte) ('0' + Math.abs(rest % 10));
            rest /= 10;
        }
        length += digits;
    }

    private static int digits(long number) {
        int digits = 1;
        for (long rest = number / 10; rest != 0; rest /= 10) {
            digits++;
        }
        return digits;
    }

    /** Adds a number of {@code digits} digits, with zeros in front. */
    void addPadded(int number, int digits) {
        if (!room(digits)) {
            return;
        }
        int rest = number;
        for (int at = length + digits - 1; at >= length; at--) {
            bytes[at] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
        length += digits;
    }

    /** Adds 16 hexadecimal digits. */
    void addHex(long number) {
        if (!room(16)) {
            return;
        }
        for (int shift = 60; shift >= 0; shift -= 4) {
            bytes[length++] = HEX[(int) (number >>> shift) & 0xf];
        }
    }

    /** Adds text from outside, so that it neither ends a line nor a quoted value. */
    void addEscaped(byte[] source, int from, int to, Escape escape) {
        int clean = from;
        for (int at = LineScan.plainEnd(source, from, to); at < to; at = LineScan.plainEnd(source, clean, to)) {
            add(source, clean, at);
            clean = at + 1;
            if (room(Escape.LONGEST)) {
                length = escape.write(source[at], bytes, length);
            }
        }
        add(source, clean, to);
    }
}
