package io.millrace.proxy.net.proxyprotocol;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/**
 * The value of the extension that tells of TLS: flags, the result of verifying the client's certificate, and extensions within.
 *
 * <p>Spec: section 2.2.6, PP2_TYPE_SSL. Limits: a text within of at most {@value #MAX_TEXT_BYTES} bytes; more is left out.
 */
public final class SslTlv {

    public static final int VERSION = 0x21;
    public static final int COMMON_NAME = 0x22;
    public static final int CIPHER = 0x23;

    static final int FIXED_BYTES = 5;

    private static final int CLIENT_SSL = 0x01;
    private static final int CERTIFICATE_ON_CONNECTION = 0x02;
    private static final int CERTIFICATE_IN_SESSION = 0x04;
    private static final int NOT_VERIFIED = 1;
    private static final int MAX_TEXT_BYTES = 256;

    private SslTlv() {}

    /**
     * The value for a connection that spoke TLS with this node.
     *
     * @param version such as TLSv1.3
     * @param certificate whether the client has shown one
     * @param verified whether it is good
     * @param commonName of its subject; null for none
     */
    public static byte[] of(String version, String cipher, boolean certificate, boolean verified, String commonName) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(64);
        out.write(CLIENT_SSL | (certificate ? CERTIFICATE_ON_CONNECTION | CERTIFICATE_IN_SESSION : 0));
        out.writeBytes(new byte[] {0, 0, 0, (byte) (certificate && verified ? 0 : NOT_VERIFIED)});
        writeText(out, VERSION, version);
        writeText(out, COMMON_NAME, commonName);
        writeText(out, CIPHER, cipher);
        return out.toByteArray();
    }

    private static void writeText(ByteArrayOutputStream out, int type, String text) {
        byte[] bytes = text == null ? new byte[0] : text.getBytes(StandardCharsets.UTF_8);
        if (bytes.length > 0 && bytes.length <= MAX_TEXT_BYTES) {
            out.write(type);
            out.write(bytes.length >>> 8);
            out.write(bytes.length);
            out.writeBytes(bytes);
        }
    }

    /** Whether the bytes from {@code start} to {@code end} are such a value: its extensions fill it, and hold none of their own kind. */
    static boolean isWellFormed(byte[] bytes, int start, int end) {
        int at = start + FIXED_BYTES;
        while (at <= end - ProxyTlvs.TLV_HEAD_BYTES && bytes[at] != ProxyTlvs.SSL) {
            at += ProxyTlvs.TLV_HEAD_BYTES + TlvSection.shortAt(bytes, at + 1);
        }
        return at == end;
    }

    /** Whether a value says that the client's connection was over TLS. */
    static boolean overTls(byte[] value) {
        return (value[0] & CLIENT_SSL) != 0;
    }
}
