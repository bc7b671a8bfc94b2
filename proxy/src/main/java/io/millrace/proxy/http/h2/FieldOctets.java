package io.millrace.proxy.http.h2;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/** Helpers for the bytes of header names and values. */
final class FieldOctets {

    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long EACH_ONE = 0x0101_0101_0101_0101L;

    private FieldOctets() {}

    static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    static boolean isSpace(byte octet) {
        return octet == ' ' || octet == '\t';
    }

    /** Up to eight bytes of an ASCII name in lower case, the first one lowest, with zeros from {@code to} on. */
    static long lowerWord(byte[] name, int from, int to) {
        long word = 0;
        if (from <= name.length - Long.BYTES) {
            word = (long) WORDS.get(name, from) & -1L >>> Byte.SIZE * Math.max(0, Long.BYTES - (to - from));
        } else {
            for (int at = to - 1; at >= from; at--) {
                word = word << Byte.SIZE | name[at] & 0xff;
            }
        }
        long upperCase = word + EACH_ONE * (0x80 - 'A') & ~(word + EACH_ONE * (0x7f - 'Z')) & EACH_ONE << 7;
        return word | upperCase >>> 2;
    }

    static byte lower(byte octet) {
        return octet >= 'A' && octet <= 'Z' ? (byte) (octet | 0x20) : octet;
    }
}
