package io.millrace.proxy.net.proxyprotocol;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Headers of version 2 as bytes, sound and otherwise. A character of a text is a byte. */
final class HeaderBytes {

    static final String SIGNATURE = "\r\n\r\n\0\r\nQUIT\n";
    static final String TCP4 = latin1("0a000001 0a000002 3039 01bb");
    static final String TCP6 = latin1("20010db8000000000000000000000001 20010db8000000000000000000000002 3039 01bb");

    private HeaderBytes() {}

    /** A header whose length is that of its parts. */
    static String block(int command, int family, String... parts) {
        String rest = String.join("", parts);
        return announcing(rest.length(), command, family, rest);
    }

    /** A header whose length is as it says. */
    static String announcing(int length, int command, int family, String rest) {
        return SIGNATURE + (char) command + (char) family + uint16(length) + rest;
    }

    static String tlv(int type, String value) {
        return (char) type + uint16(value.length()) + value;
    }

    static String uint16(int value) {
        return "" + (char) (value >>> 8 & 0xff) + (char) (value & 0xff);
    }

    /** From digits, with spaces between them. */
    static String latin1(String hex) {
        return latin1(HexFormat.of().parseHex(hex.replace(" ", "")));
    }

    static String latin1(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    static byte[] bytes(String latin1) {
        return latin1.getBytes(StandardCharsets.ISO_8859_1);
    }
}
