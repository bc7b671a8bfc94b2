package io.millrace.proxy.testing.tls;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A ClientHello put together field by field, so that any of them can be wrong.
 *
 * <p>Threading: one thread.
 */
public final class Hellos {

    public static final int RECORD = 16 * 1024;

    private static final int HANDSHAKE = 22;
    private static final byte[] CIPHERS = bytes(0x13, 0x01, 0xc0, 0x2b, 0xc0, 0x2f);

    private final List<byte[]> extensions = new ArrayList<>();
    private byte[] ciphers = CIPHERS;
    private byte[] sessionId = new byte[32];

    private Hellos() {}

    /** One that asks for TLS 1.3 or 1.2 and takes RSA and ECDSA, without a name. */
    public static Hellos hello() {
        return bare().extension(13, block16(bytes(4, 3, 8, 4))).extension(43, block8(bytes(3, 4, 3, 3)));
    }

    /** One without extensions. */
    public static Hellos bare() {
        return new Hellos();
    }

    public Hellos ciphers(int... octets) {
        ciphers = bytes(octets);
        return this;
    }

    public Hellos sessionId(int length) {
        return sessionId(new byte[length]);
    }

    public Hellos sessionId(byte[] id) {
        sessionId = id;
        return this;
    }

    public Hellos extension(int type, byte[] data) {
        extensions.add(join(int16(type), block16(data)));
        return this;
    }

    /** Asks for a server by name, or by several. */
    public Hellos name(String... names) {
        byte[] list = new byte[0];
        for (String name : names) {
            list = join(list, bytes(0), block16(latin1(name)));
        }
        return extension(0, block16(list));
    }

    public Hellos protocols(String... names) {
        byte[] list = new byte[0];
        for (String name : names) {
            list = join(list, block8(latin1(name)));
        }
        return extension(16, block16(list));
    }

    /** Keys of the sizes of X25519MLKEM768 and of X25519, and padding as of browsers: larger than one segment. */
    public Hellos postQuantumKey() {
        byte[] large = join(bytes(0x11, 0xec), block16(new byte[1216]));
        byte[] small = join(bytes(0, 29), block16(new byte[32]));
        return extension(51, block16(join(large, small))).extension(21, new byte[200]);
    }

    /** The message with its header. */
    public byte[] message() {
        byte[] fields = join(
                bytes(3, 3),
                new byte[32],
                block8(sessionId),
                block16(ciphers),
                block8(bytes(0)),
                extensions.isEmpty() ? new byte[0] : block16(join(extensions.toArray(byte[][]::new))));
        return join(bytes(1, 0), block16(fields));
    }

    /** What a server says to it, with its header. */
    public static byte[] answer(byte[] sessionId, byte[]... extensions) {
        byte[] fields = join(
                bytes(3, 3),
                new byte[32],
                block8(sessionId),
                bytes(0xc0, 0x2f, 0),
                extensions.length == 0 ? new byte[0] : block16(join(extensions)));
        return join(bytes(2, 0), block16(fields));
    }

    /** In one record. */
    public byte[] record() {
        return records(message(), RECORD);
    }

    /** In records of at most {@code recordBytes}. */
    public static byte[] records(byte[] message, int recordBytes) {
        ByteArrayOutputStream records = new ByteArrayOutputStream();
        for (int at = 0; at < message.length; at += recordBytes) {
            records.writeBytes(record(Arrays.copyOfRange(message, at, Math.min(message.length, at + recordBytes))));
        }
        return records.toByteArray();
    }

    public static byte[] record(byte[] body) {
        return join(bytes(HANDSHAKE, 3, 1), block16(body));
    }

    public static byte[] block8(byte[] data) {
        return join(bytes(data.length), data);
    }

    public static byte[] block16(byte[] data) {
        return join(int16(data.length), data);
    }

    public static byte[] join(byte[]... parts) {
        ByteArrayOutputStream joined = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            joined.writeBytes(part);
        }
        return joined.toByteArray();
    }

    public static byte[] bytes(int... octets) {
        byte[] bytes = new byte[octets.length];
        for (int i = 0; i < octets.length; i++) {
            bytes[i] = (byte) octets[i];
        }
        return bytes;
    }

    static byte[] int16(int value) {
        return bytes(value >> 8, value);
    }

    private static byte[] latin1(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
