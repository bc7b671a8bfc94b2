package io.millrace.proxy.net.proxyprotocol;

import io.millrace.proxy.config.value.ClientAddress;
import java.io.ByteArrayOutputStream;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;

/**
 * The making of PROXY headers.
 *
 * <p>Where one address is of IPv4 and the other of IPv6, the first is written as an IPv4-mapped one. Threading: pure.
 */
public final class ProxyHeaderWriter {

    private static final int V6_BYTES = 16;
    private static final int MAPPED_AT = 10;

    private ProxyHeaderWriter() {}

    /** A header of version 1, which tells of the addresses alone; where one is null, of none. */
    public static byte[] v1(InetSocketAddress source, InetSocketAddress destination) {
        if (source == null || destination == null) {
            return "PROXY UNKNOWN\r\n".getBytes(StandardCharsets.US_ASCII);
        }
        boolean v4 = isV4(source) && isV4(destination);
        String line = "PROXY " + (v4 ? "TCP4 " : "TCP6 ") + text(source, v4) + " " + text(destination, v4) + " "
                + source.getPort() + " " + destination.getPort() + "\r\n";
        return line.getBytes(StandardCharsets.US_ASCII);
    }

    /** A header of version 2 with {@code tlvs} and a checksum; where an address is null, one that tells of nothing. */
    public static byte[] v2(InetSocketAddress source, InetSocketAddress destination, ProxyTlvs tlvs) {
        if (source == null || destination == null) {
            return begun(HeaderBlock.LOCAL, HeaderBlock.UNSPECIFIED).toByteArray();
        }
        ByteArrayOutputStream out = addressed(source, destination, HeaderBlock.TCP4, HeaderBlock.TCP6);
        writeTlv(out, ProxyTlvs.ALPN, tlvs.alpn());
        writeTlv(out, ProxyTlvs.AUTHORITY, tlvs.authority());
        writeTlv(out, ProxyTlvs.UNIQUE_ID, tlvs.uniqueId());
        writeTlv(out, ProxyTlvs.SSL, tlvs.ssl());
        writeTlv(out, ProxyTlvs.CRC32C, new byte[ProxyTlvs.CRC32C_BYTES]);
        return complete(out.toByteArray());
    }

    /** A header of version 2 for each datagram of a flow. It has no extensions, because every byte reduces the payload. */
    public static byte[] v2Datagram(InetSocketAddress source, InetSocketAddress destination) {
        byte[] header = addressed(source, destination, HeaderBlock.UDP4, HeaderBlock.UDP6)
                .toByteArray();
        putShort(header, HeaderBlock.LENGTH_AT, header.length - HeaderBlock.FIXED_BYTES);
        return header;
    }

    private static ByteArrayOutputStream addressed(
            InetSocketAddress source, InetSocketAddress destination, int family4, int family6) {
        boolean v4 = isV4(source) && isV4(destination);
        ByteArrayOutputStream out = begun(HeaderBlock.PROXY, v4 ? family4 : family6);
        out.writeBytes(bytes(source, v4));
        out.writeBytes(bytes(destination, v4));
        writeShort(out, source.getPort());
        writeShort(out, destination.getPort());
        return out;
    }

    /** The fixed part, with the length of nothing. */
    private static ByteArrayOutputStream begun(int command, int family) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(128);
        out.writeBytes(HeaderBlock.SIGNATURE);
        out.write(HeaderBlock.VERSION | command);
        out.write(family);
        writeShort(out, 0);
        return out;
    }

    private static byte[] complete(byte[] header) {
        putShort(header, HeaderBlock.LENGTH_AT, header.length - HeaderBlock.FIXED_BYTES);
        int checksumAt = header.length - ProxyTlvs.CRC32C_BYTES;
        int checksum = TlvSection.checksum(header, header.length, checksumAt);
        putShort(header, checksumAt, checksum >>> 16);
        putShort(header, checksumAt + 2, checksum);
        return header;
    }

    private static void writeTlv(ByteArrayOutputStream out, int type, byte[] valueOrNull) {
        if (valueOrNull != null) {
            out.write(type);
            writeShort(out, valueOrNull.length);
            out.writeBytes(valueOrNull);
        }
    }

    private static void writeShort(ByteArrayOutputStream out, int value) {
        out.write(value >>> 8);
        out.write(value);
    }

    private static void putShort(byte[] bytes, int at, int value) {
        bytes[at] = (byte) (value >>> 8);
        bytes[at + 1] = (byte) value;
    }

    private static boolean isV4(InetSocketAddress address) {
        return address.getAddress() instanceof Inet4Address;
    }

    private static String text(InetSocketAddress address, boolean v4) {
        InetAddress ip = address.getAddress();
        String text = ClientAddress.text(ip);
        return !v4 && ip instanceof Inet4Address ? "::ffff:" + text : text;
    }

    private static byte[] bytes(InetSocketAddress address, boolean v4) {
        byte[] own = address.getAddress().getAddress();
        if (v4 || own.length == V6_BYTES) {
            return own;
        }
        byte[] mapped = new byte[V6_BYTES];
        mapped[MAPPED_AT] = (byte) 0xff;
        mapped[MAPPED_AT + 1] = (byte) 0xff;
        System.arraycopy(own, 0, mapped, MAPPED_AT + 2, own.length);
        return mapped;
    }
}
