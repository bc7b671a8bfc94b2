package io.millrace.sessionsync.wire;

import java.util.Arrays;

/**
 * Bytes being read within bounds. Once something did not fit, it has {@link #failed} and all that follows reads as 0; so a reader
 * asks once at the end and nothing is thrown.
 */
final class Input {

    private byte[] bytes;
    private int at;
    private int end;
    private boolean failed;

    void reset(byte[] in, int from, int length) {
        bytes = in;
        at = from;
        end = from + length;
        failed = false;
    }

    boolean failed() {
        return failed;
    }

    void fail() {
        failed = true;
        at = end;
    }

    int remaining() {
        return end - at;
    }

    int u8() {
        return has(1) ? bytes[at++] & 0xff : 0;
    }

    long fixed(int count) {
        if (!has(count)) {
            return 0;
        }
        long value = 0;
        for (int i = 0; i < count; i++) {
            value = value << 8 | bytes[at++] & 0xff;
        }
        return value;
    }

    long varint() {
        long value = 0;
        for (int shift = 0; shift < 64; shift += 7) {
            if (!has(1)) {
                return 0;
            }
            byte next = bytes[at++];
            value |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return value;
            }
        }
        fail();
        return 0;
    }

    /** A number from 0 to {@code most}; a greater one fails. */
    int count(int most) {
        long value = varint();
        if (value < 0 || value > most) {
            fail();
            return 0;
        }
        return (int) value;
    }

    /** A copy of all bytes that remain. */
    byte[] rest() {
        byte[] rest = Arrays.copyOfRange(bytes, at, end);
        at = end;
        return rest;
    }

    /** Goes into the next {@code count} bytes: {@link #leave} with the result skips what is left of them. */
    int enter(int count) {
        int outer = end;
        if (has(count)) {
            end = at + count;
        }
        return outer;
    }

    void leave(int outer) {
        at = failed ? outer : end;
        end = outer;
    }

    private boolean has(int count) {
        if (count < 0 || end - at < count) {
            fail();
            return false;
        }
        return true;
    }
}
