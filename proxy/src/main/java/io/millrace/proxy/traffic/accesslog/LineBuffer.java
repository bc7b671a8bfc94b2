package io.millrace.proxy.traffic.accesslog;

import java.util.Arrays;

/**
 * A line in the making.
 *
 * <p>Threading: one thread. Limits: {@link #MAX_BYTES} and the end of the line; what is beyond is left out.
 */
final class LineBuffer {

    /** Room for ten of the longest texts that a record keeps, where each of their bytes takes as many as it may. */
    static final int MAX_BYTES = 10 * AccessRecord.MAX_TEXT_BYTES * Escape.LONGEST;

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

    /** Makes room for {@code count} bytes and the slack of a {@link FixedText}. Returns whether they may be added. */
    boolean room(int count) {
        return length + count + FixedText.SLACK_BYTES <= bytes.length || grow(length + count);
    }

    /** Takes in what the caller has written into its {@link #room}. */
    void extendTo(int end) {
        length = end;
    }

    private boolean grow(int needed) {
        if (needed > MAX_BYTES) {
            return false;
        }
        bytes = Arrays.copyOf(bytes, Math.min(MAX_BYTES, Math.max(2 * bytes.length, needed)) + FixedText.SLACK_BYTES);
        return true;
    }

    void add(FixedText text) {
        if (room(text.length())) {
            length = text.copyTo(bytes, length);
        }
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
            length = LineText.word(bytes, length, word);
        }
    }

    /** Ends the line, whatever was left out of it. The slack has room for that. */
    void end() {
        bytes[length++] = '\n';
    }

    /** Adds a decimal number. */
    void add(long number) {
        if (room(LineText.LONGEST_NUMBER)) {
            length = LineText.number(bytes, length, number);
        }
    }

    /** Adds a decimal point and three digits. */
    void addThousandths(int thousandths) {
        if (room(4)) {
            length = LineText.thousandths(bytes, length, thousandths);
        }
    }

    /** Adds 16 hexadecimal digits. */
    void addHex(long number) {
        if (room(16)) {
            length = LineText.hex(bytes, length, number);
        }
    }

    /** Adds text from outside, so that it neither ends a line nor a quoted value. */
    void addEscaped(byte[] source, int from, int to, Escape escape) {
        if (room(to - from) && LineScan.copyIfPlain(source, from, to, bytes, length)) {
            length += to - from;
        } else {
            addWithEscapes(source, from, to, escape);
        }
    }

    private void addWithEscapes(byte[] source, int from, int to, Escape escape) {
        int clean = from;
        for (int at = from; at < to; at++) {
            if (Escape.needs(source[at])) {
                add(source, clean, at);
                clean = at + 1;
                if (room(Escape.LONGEST)) {
                    length = escape.write(source[at], bytes, length);
                }
            }
        }
        add(source, clean, to);
    }
}
