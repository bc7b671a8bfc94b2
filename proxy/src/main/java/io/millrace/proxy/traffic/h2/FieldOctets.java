package io.millrace.proxy.traffic.h2;

import java.nio.charset.StandardCharsets;

/** Helpers for the bytes of header names and values. */
final class FieldOctets {

    private FieldOctets() {}

    static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    static boolean isSpace(byte octet) {
        return octet == ' ' || octet == '\t';
    }
}
