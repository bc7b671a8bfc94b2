package io.millrace.proxy.net.proxyprotocol;

import io.millrace.proxy.config.value.IpLiteral;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A version 2 header: a signature, what it carries, a length, the addresses, and extensions.
 *
 * <p>Spec: section 2.2. What comes with LOCAL, or with no family, is skipped. Unix sockets and datagrams are refused: they
 * name no TCP client.
 */
final class HeaderBlock {

    static final byte[] SIGNATURE = "\r\n\r\n\0\r\nQUIT\n".getBytes(StandardCharsets.US_ASCII);

    /** Signature, version with command, family with transport, length. */
    static final int FIXED_BYTES = SIGNATURE.length + 4;

    static final int COMMAND_AT = SIGNATURE.length;
    static final int FAMILY_AT = COMMAND_AT + 1;
    static final int LENGTH_AT = FAMILY_AT + 1;

    static final int VERSION = 0x20;
    static final int LOCAL = 0;
    static final int PROXY = 1;
    static final int UNSPECIFIED = 0x00;
    static final int TCP4 = 0x11;
    static final int TCP6 = 0x21;
    static final int UDP4 = 0x12;
    static final int UDP6 = 0x22;

    private static final int VERSION_MASK = 0xf0;
    private static final int PORTS_BYTES = 4;

    private HeaderBlock() {}

    /** What the last of {@code length} bytes says, at most {@link #FIXED_BYTES}; null as long as it may become a header. */
    static ProxyRefusal refusalOrNull(byte[] bytes, int length) {
        byte last = bytes[length - 1];
        int at = length - 1;
        if (at < SIGNATURE.length) {
            return last == SIGNATURE[at] ? null : ProxyRefusal.NO_HEADER;
        }
        if (at == COMMAND_AT) {
            return commandRefusalOrNull(last);
        }
        if (at == FAMILY_AT) {
            return isLocal(bytes) || isKnownFamily(last) ? null : ProxyRefusal.OTHER_FAMILY;
        }
        boolean tooLong = length == FIXED_BYTES && totalBytes(bytes) > ProxyHeaderReader.MAX_BYTES;
        return tooLong ? ProxyRefusal.TOO_LONG : null;
    }

    private static ProxyRefusal commandRefusalOrNull(int octet) {
        if ((octet & VERSION_MASK) != VERSION) {
            return ProxyRefusal.UNKNOWN_VERSION;
        }
        return (octet & ~VERSION_MASK) <= PROXY ? null : ProxyRefusal.UNKNOWN_COMMAND;
    }

    private static boolean isKnownFamily(int octet) {
        return octet == UNSPECIFIED || octet == TCP4 || octet == TCP6;
    }

    private static boolean isLocal(byte[] bytes) {
        return bytes[COMMAND_AT] == (VERSION | LOCAL);
    }

    /** How long the whole header is, once its fixed part is there. */
    static int totalBytes(byte[] bytes) {
        return FIXED_BYTES + TlvSection.shortAt(bytes, LENGTH_AT);
    }

    /** What a whole header says. */
    static ProxyOutcome parse(byte[] bytes, int length) {
        if (isLocal(bytes) || bytes[FAMILY_AT] == UNSPECIFIED) {
            return ProxyHeader.LOCAL;
        }
        int addressBytes = bytes[FAMILY_AT] == TCP4 ? 4 : 16;
        int portsAt = FIXED_BYTES + 2 * addressBytes;
        int tlvsAt = portsAt + PORTS_BYTES;
        if (tlvsAt > length) {
            return ProxyRefusal.TOO_SHORT;
        }
        InetSocketAddress source = address(bytes, FIXED_BYTES, addressBytes, portsAt);
        InetSocketAddress destination = address(bytes, FIXED_BYTES + addressBytes, addressBytes, portsAt + 2);
        if (destination.getPort() == 0) {
            return ProxyRefusal.BAD_PORT;
        }
        TlvSection tlvs = new TlvSection(bytes, length);
        ProxyRefusal refusal = tlvs.readOrRefusal(tlvsAt);
        return refusal != null ? refusal : new ProxyHeader(source, destination, tlvs.tlvs());
    }

    private static InetSocketAddress address(byte[] bytes, int at, int addressBytes, int portAt) {
        byte[] address = Arrays.copyOfRange(bytes, at, at + addressBytes);
        return new InetSocketAddress(IpLiteral.ofBytes(address), TlvSection.shortAt(bytes, portAt));
    }
}
