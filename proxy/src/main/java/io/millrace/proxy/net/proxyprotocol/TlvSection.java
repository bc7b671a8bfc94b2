package io.millrace.proxy.net.proxyprotocol;

import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * The extensions of one version 2 header as they are read.
 *
 * <p>Types that are not known are skipped, as the specification demands. What is known may come once: of two that say different
 * things, the proxy behind might believe the other one.
 */
final class TlvSection {

    private final byte[] header;
    private final int end;
    private byte[] alpn;
    private byte[] authority;
    private byte[] uniqueId;
    private byte[] ssl;
    private boolean checked;

    /** @param end of the header, which the extensions fill from some place on */
    TlvSection(byte[] header, int end) {
        this.header = header;
        this.end = end;
    }

    /** Reads from {@code start} to the end of the header; returns null when all is well. */
    ProxyRefusal readOrRefusal(int start) {
        int at = start;
        while (at < end) {
            if (end - at < ProxyTlvs.TLV_HEAD_BYTES) {
                return ProxyRefusal.BAD_TLV;
            }
            int valueAt = at + ProxyTlvs.TLV_HEAD_BYTES;
            int valueEnd = valueAt + shortAt(header, at + 1);
            if (valueEnd > end) {
                return ProxyRefusal.BAD_TLV;
            }
            ProxyRefusal refusal = takeOrRefusal(header[at], valueAt, valueEnd);
            if (refusal != null) {
                return refusal;
            }
            at = valueEnd;
        }
        return null;
    }

    private ProxyRefusal takeOrRefusal(int type, int start, int valueEnd) {
        int length = valueEnd - start;
        return switch (type) {
            case ProxyTlvs.ALPN -> {
                boolean first = alpn == null;
                alpn = value(start, valueEnd);
                yield onceOrRefusal(first, length > 0);
            }
            case ProxyTlvs.AUTHORITY -> {
                boolean first = authority == null;
                authority = value(start, valueEnd);
                yield onceOrRefusal(first, isPrintable(authority));
            }
            case ProxyTlvs.UNIQUE_ID -> {
                boolean first = uniqueId == null;
                uniqueId = value(start, valueEnd);
                yield onceOrRefusal(first, length <= ProxyTlvs.MAX_UNIQUE_ID_BYTES);
            }
            case ProxyTlvs.SSL -> {
                boolean first = ssl == null;
                ssl = value(start, valueEnd);
                yield onceOrRefusal(first, SslTlv.isWellFormed(header, start, valueEnd));
            }
            case ProxyTlvs.CRC32C -> checksumOrRefusal(start, length);
            default -> null;
        };
    }

    private byte[] value(int start, int valueEnd) {
        return Arrays.copyOfRange(header, start, valueEnd);
    }

    private static ProxyRefusal onceOrRefusal(boolean first, boolean wellFormed) {
        if (!wellFormed) {
            return ProxyRefusal.BAD_TLV;
        }
        return first ? null : ProxyRefusal.REPEATED_TLV;
    }

    /** A host name as its sender has it, in UTF-8; nothing that could break a line of a log. */
    private static boolean isPrintable(byte[] text) {
        for (byte octet : text) {
            if (octet >= 0 && octet <= ' ' || octet == 0x7f) {
                return false;
            }
        }
        return text.length > 0;
    }

    private ProxyRefusal checksumOrRefusal(int start, int length) {
        if (length != ProxyTlvs.CRC32C_BYTES) {
            return ProxyRefusal.BAD_TLV;
        }
        if (checked) {
            return ProxyRefusal.REPEATED_TLV;
        }
        checked = true;
        int said = shortAt(header, start) << 16 | shortAt(header, start + 2);
        return said == checksum(header, end, start) ? null : ProxyRefusal.BAD_CHECKSUM;
    }

    /** The checksum of a header, with the four bytes of its own at {@code hole} taken for 0. */
    static int checksum(byte[] header, int end, int hole) {
        CRC32C crc = new CRC32C();
        crc.update(header, 0, hole);
        crc.update(new byte[ProxyTlvs.CRC32C_BYTES]);
        int behind = hole + ProxyTlvs.CRC32C_BYTES;
        crc.update(header, behind, end - behind);
        return (int) crc.getValue();
    }

    static int shortAt(byte[] bytes, int at) {
        return (bytes[at] & 0xff) << 8 | bytes[at + 1] & 0xff;
    }

    ProxyTlvs tlvs() {
        return new ProxyTlvs(alpn, authority, uniqueId, ssl);
    }
}
