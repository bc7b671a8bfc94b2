package io.millrace.proxy.traffic.accesslog;

import org.jspecify.annotations.NullMarked;

/** Writes the values of a log line into an array that has room for them. Each method returns the offset after its text. */
@NullMarked
final class LineText {

    static final int LONGEST_NUMBER = 20;

    private static final byte[] HEX = LineFormat.ascii("0123456789abcdef");

    private LineText() {}

    /** A word of this program or of its configuration, which is ASCII and needs no escape. */
    @SuppressWarnings("deprecation") // The only copy out of a string that does not allocate.
    static int word(byte[] out, int at, String word) {
        word.getBytes(0, word.length(), out, at);
        return at + word.length();
    }

    static int number(byte[] out, int at, long number) {
        if (number >= 0 && number < 10) {
            out[at] = (byte) ('0' + number);
            return at + 1;
        }
        return digits(out, at, number);
    }

    private static int digits(byte[] out, int at, long number) {
        // It counts below zero, because the lowest long has no positive form.
        long rest = -Math.abs(number);
        out[at] = '-';
        int end = number < 0 ? at + 2 : at + 1;
        for (long limit = -1; rest / 10 <= limit; limit *= 10) {
            end++;
        }
        for (int digit = end - 1; rest != 0; digit--) {
            long higher = rest / 10;
            out[digit] = (byte) ('0' + 10 * higher - rest);
            rest = higher;
        }
        return end;
    }

    /** A decimal point and three digits. */
    static int thousandths(byte[] out, int at, int thousandths) {
        int hundredths = thousandths / 10;
        int tenths = hundredths / 10;
        out[at] = '.';
        out[at + 1] = (byte) ('0' + tenths);
        out[at + 2] = (byte) ('0' + hundredths - 10 * tenths);
        out[at + 3] = (byte) ('0' + thousandths - 10 * hundredths);
        return at + 4;
    }

    /** 16 hexadecimal digits. */
    static int hex(byte[] out, int at, long number) {
        for (int digit = 0; digit < 16; digit++) {
            out[at + digit] = HEX[(int) (number >>> (60 - 4 * digit)) & 0xf];
        }
        return at + 16;
    }
}
