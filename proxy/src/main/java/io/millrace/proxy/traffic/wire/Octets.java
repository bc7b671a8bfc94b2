package io.millrace.proxy.traffic.wire;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * The character classes of RFC 9110 and RFC 3986 over single bytes, in one table, and comparisons of byte ranges.
 *
 * <p>Ranges are {@code from} inclusive to {@code to} exclusive.
 */
public final class Octets {
    static final byte CR = '\r';
    static final byte LF = '\n';
    static final byte SP = ' ';
    static final byte HTAB = '\t';

    private static final int TOKEN = 1;
    private static final int FIELD_VALUE = 1 << 1;
    private static final int TARGET = 1 << 2;
    private static final int HOST = 1 << 3;
    private static final int ODD = 1 << 4;
    private static final byte[] CLASSES = classes();

    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long EACH_ONE = 0x0101_0101_0101_0101L;
    private static final long EACH_SPACE = EACH_ONE * SP;
    private static final long EACH_COMMA = EACH_ONE * ',';
    private static final long EACH_HIGH_BIT = EACH_ONE << 7;
    private static final long EACH_HYPHEN = EACH_ONE * '-';
    private static final int CASE_BIT = 0x20;
    private static final long EACH_CASE_BIT = EACH_ONE * CASE_BIT;

    private Octets() {}

    /** Whether the byte may stand in a method or field name. Spec: tchar, RFC 9110 section 5.6.2. */
    static boolean token(byte octet) {
        return is(TOKEN, octet);
    }

    /** Whether the byte may stand in a field value or reason phrase: HTAB, SP, VCHAR, obs-text. */
    static boolean fieldValue(byte octet) {
        return is(FIELD_VALUE, octet);
    }

    /**
     * Offset of the first byte that may not stand in a field value, or the end of the range.
     *
     * <p>Why: values are most of a head, so they are looked at sixteen bytes at a time.
     */
    static int fieldValueEnd(byte[] bytes, int from, int to) {
        int p = from;
        while (p <= to - 2 * Long.BYTES) {
            long first = controls(word(bytes, p));
            long second = controls(word(bytes, p + Long.BYTES));
            if ((first | second) == 0) {
                p += 2 * Long.BYTES;
                continue;
            }
            p += (first != 0 ? Long.numberOfTrailingZeros(first) : Long.SIZE + Long.numberOfTrailingZeros(second))
                    >>> 3;
            if (!fieldValue(bytes[p])) {
                return p;
            }
            p++;
        }
        while (p < to && fieldValue(bytes[p])) {
            p++;
        }
        return p;
    }

    /** Sets the high bit of the first byte below SP or equal to DEL. A carry or borrow can mark other bytes as well. */
    private static long controls(long word) {
        return (word - EACH_SPACE | word + EACH_ONE) & ~word & EACH_HIGH_BIT;
    }

    /**
     * Skips printable ASCII, 32 bytes at a time. It may stop early near the end of the array, and may pass {@code to}, so the caller
     * must check the result.
     */
    static int skipPrintable(byte[] bytes, int from, int to) {
        int last = Math.min(to, bytes.length - 4 * Long.BYTES);
        int p = from;
        for (; p <= last; p += 4 * Long.BYTES) {
            long marks = outside(' ', word(bytes, p));
            if (marks != 0) {
                return p + firstMarked(marks);
            }
            marks = outside(' ', word(bytes, p + Long.BYTES));
            if (marks != 0) {
                return p + Long.BYTES + firstMarked(marks);
            }
            marks = outside(' ', word(bytes, p + 2 * Long.BYTES));
            if (marks != 0) {
                return p + 2 * Long.BYTES + firstMarked(marks);
            }
            marks = outside(' ', word(bytes, p + 3 * Long.BYTES));
            if (marks != 0) {
                return p + 3 * Long.BYTES + firstMarked(marks);
            }
        }
        return p;
    }

    /** Sets the high bit of the first byte that is below {@code lowest} or above the tilde, and perhaps those of later bytes. */
    private static long outside(char lowest, long word) {
        return ((word - EACH_ONE * lowest) | (word + EACH_ONE)) & EACH_HIGH_BIT;
    }

    private static int firstMarked(long marks) {
        return Long.numberOfTrailingZeros(marks) >>> 3;
    }

    /** Whether the range holds a comma. It is searched eight bytes at a time. */
    static boolean hasComma(byte[] bytes, int from, int to) {
        int p = from;
        for (; p <= to - Long.BYTES; p += Long.BYTES) {
            long others = word(bytes, p) ^ EACH_COMMA;
            if ((others - EACH_ONE & ~others & EACH_HIGH_BIT) != 0) {
                return true;
            }
        }
        while (p < to && bytes[p] != ',') {
            p++;
        }
        return p < to;
    }

    /**
     * Offset of the first byte that is neither an ASCII letter nor a hyphen, or, without one, an offset less than eight before the end of the range.
     *
     * <p>Why: nearly every byte of nearly every field name is one of these, and eight of them are told from the rest at once. Seven bits of each byte take part in
     * the sums, so that nothing is carried from one byte to the next.
     */
    static int lettersEnd(byte[] bytes, int from, int to) {
        int p = from;
        while (p + Long.BYTES <= to) {
            long word = (long) WORDS.get(bytes, p);
            long lower = (word | EACH_CASE_BIT) & ~EACH_HIGH_BIT;
            long letter = lower + EACH_ONE * (0x80 - 'a') & ~(lower + EACH_ONE * (0x7f - 'z'));
            long notHyphen = (word ^ EACH_HYPHEN) & ~EACH_HIGH_BIT;
            long hyphen = ~(notHyphen + ~EACH_HIGH_BIT);
            long other = (~(letter | hyphen) | word) & EACH_HIGH_BIT;
            if (other != 0) {
                return p + Long.numberOfTrailingZeros(other) / Byte.SIZE;
            }
            p += Long.BYTES;
        }
        return p;
    }

    /** The eight bytes at an offset, the first one lowest. */
    static long word(byte[] bytes, int at) {
        return (long) WORDS.get(bytes, at);
    }

    /** Offset of the first byte that may not stand by itself in a request target, or the end of the range. */
    static int targetEnd(byte[] bytes, int from, int to) {
        int p = from;
        // Eight at a time while all are above the percent sign.
        while (p <= to - Long.BYTES && outside('&', word(bytes, p)) == 0) {
            p += Long.BYTES;
        }
        while (p < to && target(bytes[p])) {
            p++;
        }
        return p;
    }

    /** Whether the byte may stand by itself in a request target: visible ASCII, neither {@code #} nor {@code %}. */
    static boolean target(byte octet) {
        return is(TARGET, octet);
    }

    /** Whether the byte may stand in a host name: unreserved or sub-delims, not the comma. */
    static boolean host(byte octet) {
        return is(HOST, octet);
    }

    /** Whether the byte is one of the token characters that some backends turn into a hyphen: all but letters, digits and hyphens. */
    static boolean odd(byte octet) {
        return is(ODD, octet);
    }

    static boolean digit(byte octet) {
        return octet >= '0' && octet <= '9';
    }

    static boolean space(byte octet) {
        return octet == SP || octet == HTAB;
    }

    /** Value of a hexadecimal digit, or -1 for any other byte. */
    static int hexOrMinusOne(byte octet) {
        if (digit(octet)) {
            return octet - '0';
        }
        int lower = octet | 0x20;
        return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
    }

    static boolean equal(byte[] expected, byte[] bytes, int from, int to) {
        if (to - from != expected.length) {
            return false;
        }
        for (int i = 0; i < expected.length; i++) {
            if (bytes[from + i] != expected[i]) {
                return false;
            }
        }
        return true;
    }

    /** Whether a range holds a lower-case ASCII word in any case. */
    static boolean equalAnyCase(byte[] lowerCase, byte[] bytes, int from, int to) {
        return ShortText.equalAnyCase(lowerCase, bytes, from, to);
    }

    /** Whether a range begins with a lower-case ASCII word in any case. */
    public static boolean startsAnyCase(byte[] lowerCase, byte[] bytes, int from, int to) {
        if (to - from < lowerCase.length) {
            return false;
        }
        for (int i = 0; i < lowerCase.length; i++) {
            if (lower(bytes[from + i]) != lowerCase[i]) {
                return false;
            }
        }
        return true;
    }

    /** Whether two ranges of one array hold the same ASCII text but for case. */
    static boolean sameAnyCase(byte[] bytes, int from, int to, int otherFrom, int otherTo) {
        if (to - from != otherTo - otherFrom) {
            return false;
        }
        for (int i = 0; i < to - from; i++) {
            if (lower(bytes[from + i]) != lower(bytes[otherFrom + i])) {
                return false;
            }
        }
        return true;
    }

    static int lower(byte octet) {
        return octet >= 'A' && octet <= 'Z' ? octet | 0x20 : octet;
    }

    static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    public static boolean equalAnyCase(String lowerCase, byte[] bytes, int from, int to) {
        boolean equal = to - from == lowerCase.length();
        for (int at = from; equal && at < to; at++) {
            equal = lower(bytes[at]) == lowerCase.charAt(at - from);
        }
        return equal;
    }

    /** The first position of {@code wanted}, or {@code to} if there is none. */
    public static int indexOf(int wanted, byte[] bytes, int from, int to) {
        int at = from;
        while (at < to && bytes[at] != wanted) {
            at++;
        }
        return at;
    }

    /** As {@link #indexOf}, outside quoted strings. */
    public static int indexOfUnquoted(char wanted, byte[] bytes, int from, int to) {
        boolean quoted = false;
        int at = from;
        while (at < to && (quoted || bytes[at] != wanted)) {
            quoted ^= bytes[at] == '"';
            at += quoted && bytes[at] == '\\' ? 2 : 1;
        }
        return Math.min(at, to);
    }

    public static int skipSpace(byte[] bytes, int from, int to) {
        int at = from;
        while (at < to && space(bytes[at])) {
            at++;
        }
        return at;
    }

    public static int trimSpace(byte[] bytes, int from, int to) {
        int at = to;
        while (at > from && space(bytes[at - 1])) {
            at--;
        }
        return at;
    }

    private static boolean is(int kind, byte octet) {
        return (CLASSES[octet & 0xff] & kind) != 0;
    }

    private static byte[] classes() {
        byte[] classes = new byte[256];
        for (int octet = 0; octet < 256; octet++) {
            boolean visible = octet > ' ' && octet < 0x7f;
            boolean alphanumeric = visible && Character.isLetterOrDigit(octet);
            boolean token = alphanumeric || "!#$%&'*+-.^_`|~".indexOf(octet) >= 0;
            boolean host = alphanumeric || "-._~!$&'()*+;=".indexOf(octet) >= 0;
            int kinds = token ? TOKEN : 0;
            kinds |= visible || octet == SP || octet == HTAB || octet > 0x7f ? FIELD_VALUE : 0;
            kinds |= visible && octet != '#' && octet != '%' ? TARGET : 0;
            kinds |= host ? HOST : 0;
            kinds |= token && !alphanumeric && octet != '-' ? ODD : 0;
            classes[octet] = (byte) kinds;
        }
        return classes;
    }
}
