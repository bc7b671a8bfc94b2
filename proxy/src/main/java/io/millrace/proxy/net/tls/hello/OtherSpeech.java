package io.millrace.proxy.net.tls.hello;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** What is spoken on a connection that does not begin with TLS, by its first bytes: as many as it takes to know. */
final class OtherSpeech {

    /** Of a method of HTTP, the preface of HTTP/2 included; the longest one that is registered has 17. */
    private static final int MAX_METHOD_BYTES = 20;

    /** Begins a header of the PROXY protocol, version 1, which looks like a method of HTTP. */
    private static final byte[] PROXY = "PROXY".getBytes(StandardCharsets.US_ASCII);

    private static final int SSL2_TYPE_AT = 2;
    private static final int SSL2_CLIENT_HELLO = 1;

    private OtherSpeech() {}

    /** Null while more is needed to know. */
    static HelloRefusal refusalOrNull(byte[] bytes, int length) {
        int method = methodBytes(bytes, length);
        boolean proxyHeader = Arrays.equals(bytes, 0, method, PROXY, 0, PROXY.length);
        if (!proxyHeader && method > 0 && method <= MAX_METHOD_BYTES && (method == length || bytes[method] == ' ')) {
            return method == length ? null : HelloRefusal.PLAIN_HTTP;
        }
        boolean ssl2Length = (bytes[0] & 0x80) != 0;
        if (ssl2Length && length <= SSL2_TYPE_AT) {
            return null;
        }
        return ssl2Length && bytes[SSL2_TYPE_AT] == SSL2_CLIENT_HELLO ? HelloRefusal.SSL2 : HelloRefusal.NOT_TLS;
    }

    /** How many bytes from the first on may be a method: capital letters, and hyphens as in M-SEARCH. */
    private static int methodBytes(byte[] bytes, int length) {
        int count = 0;
        while (count < length && (bytes[count] >= 'A' && bytes[count] <= 'Z' || bytes[count] == '-')) {
            count++;
        }
        return count;
    }
}
