package io.millrace.proxy.net.proxyprotocol;

import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.TCP4;
import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.TCP6;
import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.announcing;
import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.block;
import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.bytes;
import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.latin1;
import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.tlv;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ProxyHeaderReaderTest {

    private static final String REST = "\r\n\r\nPROXY TCP4";
    private static final String LONG_V6 = "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff";
    private static final String SSL = latin1("01 00000000");

    static Stream<Arguments> sound() {
        return Stream.of(
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 12345 443\r\n", "10.0.0.1:12345>10.0.0.2:443"),
                arguments("PROXY TCP4 255.255.255.255 0.0.0.0 65535 65535\r\n", "255.255.255.255:65535>0.0.0.0:65535"),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 0 443\r\n", "10.0.0.1:0>10.0.0.2:443"),
                arguments("PROXY TCP6 2001:db8::1 ::2 1 65535\r\n", "2001:db8:0:0:0:0:0:1:1>0:0:0:0:0:0:0:2:65535"),
                arguments("PROXY TCP6 ::ffff:10.0.0.1 1:2:3:4:5:6:7:: 1 2\r\n", "10.0.0.1:1>1:2:3:4:5:6:7:0:2"),
                arguments(
                        "PROXY TCP6 " + LONG_V6 + " " + LONG_V6 + " 65535 65535\r\n",
                        LONG_V6 + ":65535>" + LONG_V6 + ":65535"),
                arguments("PROXY UNKNOWN\r\n", "local"),
                arguments("PROXY UNKNOWN 10.0.0.1 10.0.0.2 12345 443\r\n", "local"),
                arguments("PROXY UNKNOWN what ever\r\n", "local"),
                arguments("PROXY UNKNOWN " + "x".repeat(91) + "\r\n", "local"),
                arguments(block(0x21, 0x11, TCP4), "10.0.0.1:12345>10.0.0.2:443"),
                arguments(block(0x21, 0x21, TCP6), "2001:db8:0:0:0:0:0:1:12345>2001:db8:0:0:0:0:0:2:443"),
                arguments(
                        block(0x21, 0x21, latin1("00000000000000000000ffff0a000001"), TCP6.substring(16)),
                        "10.0.0.1:12345>2001:db8:0:0:0:0:0:2:443"),
                arguments(block(0x21, 0x11, latin1("0a000001 0a000002 0000 01bb")), "10.0.0.1:0>10.0.0.2:443"),
                arguments(block(0x20, 0x00), "local"),
                arguments(block(0x20, 0x11, TCP4), "local"),
                arguments(block(0x20, 0x31, "\0".repeat(216)), "local"),
                arguments(block(0x20, 0xff, "anything"), "local"),
                arguments(block(0x21, 0x00), "local"),
                arguments(block(0x21, 0x00, TCP4, tlv(0x01, "h2")), "local"),
                arguments(block(0x21, 0x11, TCP4, tlv(0x04, "\0\0")), "10.0.0.1:12345>10.0.0.2:443"),
                arguments(block(0x21, 0x11, TCP4, tlv(0xee, "new"), tlv(0xee, "new")), "10.0.0.1:12345>10.0.0.2:443"),
                arguments(block(0x21, 0x11, TCP4, tlv(0x04, "\0".repeat(16_384 - 31))), "10.0.0.1:12345>10.0.0.2:443"),
                arguments(
                        block(0x21, 0x11, TCP4, tlv(0x01, "h2"), tlv(0x02, "shop.example"), tlv(0x05, "id")),
                        "10.0.0.1:12345>10.0.0.2:443 alpn=h2 authority=shop.example id=id"),
                arguments(
                        block(0x21, 0x11, TCP4, tlv(0x20, SSL + tlv(0x21, "TLSv1.3") + tlv(0x22, "joe"))),
                        "10.0.0.1:12345>10.0.0.2:443 ssl=TLSv1.3,joe"),
                arguments(
                        block(0x21, 0x11, TCP4, tlv(0x05, "x".repeat(128))),
                        "10.0.0.1:12345>10.0.0.2:443 id=" + "x".repeat(128)));
    }

    static Stream<Arguments> unsound() {
        return Stream.of(
                arguments("GET / HTTP/1.1\r\n", ProxyRefusal.NO_HEADER),
                arguments("\u0016\u0003\u0001", ProxyRefusal.NO_HEADER),
                arguments("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", ProxyRefusal.NO_HEADER),
                arguments("POST / HTTP/1.1\r\n", ProxyRefusal.NO_HEADER),
                arguments("proxy TCP4 10.0.0.1 10.0.0.2 1 2\r\n", ProxyRefusal.NO_HEADER),
                arguments("PROXY\tTCP4 10.0.0.1 10.0.0.2 1 2\r\n", ProxyRefusal.NO_HEADER),
                arguments("\nPROXY TCP4 10.0.0.1 10.0.0.2 1 2\r\n", ProxyRefusal.NO_HEADER),
                arguments("\r\nPROXY TCP4 10.0.0.1 10.0.0.2 1 2\r\n", ProxyRefusal.NO_HEADER),
                arguments("\r\n\r\n\0\r\nQUIX", ProxyRefusal.NO_HEADER),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 1 2\n", ProxyRefusal.BAD_LINE_END),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 1 2\r\r\n", ProxyRefusal.BAD_LINE_END),
                arguments("PROXY TCP4 10.0.0.1\r10.0.0.2 1 2\r\n", ProxyRefusal.BAD_LINE_END),
                arguments("PROXY \n", ProxyRefusal.BAD_LINE_END),
                arguments("PROXY UNKNOWN " + "x".repeat(92) + "\r\n", ProxyRefusal.LINE_TOO_LONG),
                arguments("PROXY UNKNOWN " + "x".repeat(93) + "\r\n", ProxyRefusal.LINE_TOO_LONG),
                arguments("PROXY " + "x".repeat(200), ProxyRefusal.LINE_TOO_LONG),
                arguments("PROXY UNKNOWN\0\r\n", ProxyRefusal.BAD_LINE),
                arguments("PROXY UNKNOWN \u00ff\r\n", ProxyRefusal.BAD_LINE),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2\t1 2\r\n", ProxyRefusal.BAD_LINE),
                arguments("PROXY \r\n", ProxyRefusal.OTHER_FAMILY),
                arguments("PROXY UNKNOWNS\r\n", ProxyRefusal.OTHER_FAMILY),
                arguments("PROXY UDP4 10.0.0.1 10.0.0.2 1 2\r\n", ProxyRefusal.OTHER_FAMILY),
                arguments("PROXY UNIX /a /b 1 2\r\n", ProxyRefusal.OTHER_FAMILY),
                arguments("PROXY tcp4 10.0.0.1 10.0.0.2 1 2\r\n", ProxyRefusal.OTHER_FAMILY),
                arguments("PROXY  TCP4 10.0.0.1 10.0.0.2 1 2\r\n", ProxyRefusal.OTHER_FAMILY),
                arguments("PROXY TCP4\r\n", ProxyRefusal.BAD_LINE),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 1\r\n", ProxyRefusal.BAD_LINE),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 1 2 \r\n", ProxyRefusal.BAD_LINE),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 1 2 3\r\n", ProxyRefusal.BAD_LINE),
                arguments("PROXY TCP4 10.0.0.1  10.0.0.2 1 2\r\n", ProxyRefusal.BAD_LINE),
                arguments("PROXY TCP4 ::1 10.0.0.2 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP4 ::ffff:10.0.0.1 10.0.0.2 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP6 10.0.0.1 10.0.0.2 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP6 ::1 10.0.0.2 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP4 10.0.0.256 10.0.0.2 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP4 010.0.0.1 10.0.0.2 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP4 10.0.1 10.0.0.2 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP4 localhost 10.0.0.2 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP6 1::2::3 ::1 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP6 fe80::1%eth0 ::1 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP6 [::1] ::1 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP6 00001::1 ::1 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP6 ::010.0.0.1 ::1 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP6 1:2:3:4:5:6:7:8: ::1 1 2\r\n", ProxyRefusal.BAD_ADDRESS),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 65536 2\r\n", ProxyRefusal.BAD_PORT),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 1 99999\r\n", ProxyRefusal.BAD_PORT),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 1 0\r\n", ProxyRefusal.BAD_PORT),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 01 2\r\n", ProxyRefusal.BAD_PORT),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 +1 2\r\n", ProxyRefusal.BAD_PORT),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 -1 2\r\n", ProxyRefusal.BAD_PORT),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2 0x1 2\r\n", ProxyRefusal.BAD_PORT),
                arguments("PROXY TCP4 10.0.0.1 10.0.0.2  2\r\n", ProxyRefusal.BAD_PORT),
                arguments(block(0xff, 0x11, TCP4), ProxyRefusal.UNKNOWN_VERSION),
                arguments(block(0x11, 0x11, TCP4), ProxyRefusal.UNKNOWN_VERSION),
                arguments(block(0x31, 0x11, TCP4), ProxyRefusal.UNKNOWN_VERSION),
                arguments(block(0x22, 0x11, TCP4), ProxyRefusal.UNKNOWN_COMMAND),
                arguments(block(0x2f, 0x11, TCP4), ProxyRefusal.UNKNOWN_COMMAND),
                arguments(block(0x21, 0x12, TCP4), ProxyRefusal.OTHER_FAMILY),
                arguments(block(0x21, 0x22, TCP6), ProxyRefusal.OTHER_FAMILY),
                arguments(block(0x21, 0x31, "\0".repeat(216)), ProxyRefusal.OTHER_FAMILY),
                arguments(block(0x21, 0x10, TCP4), ProxyRefusal.OTHER_FAMILY),
                arguments(block(0x21, 0x41, TCP4), ProxyRefusal.OTHER_FAMILY),
                arguments(block(0x21, 0x01, TCP4), ProxyRefusal.OTHER_FAMILY),
                arguments(announcing(0xffff, 0x21, 0x11, TCP4), ProxyRefusal.TOO_LONG),
                arguments(announcing(0xffff, 0x20, 0x00, ""), ProxyRefusal.TOO_LONG),
                arguments(announcing(16_384 - 15, 0x21, 0x11, TCP4), ProxyRefusal.TOO_LONG),
                arguments(block(0x21, 0x11), ProxyRefusal.TOO_SHORT),
                arguments(announcing(11, 0x21, 0x11, TCP4), ProxyRefusal.TOO_SHORT),
                arguments(block(0x21, 0x21, TCP4), ProxyRefusal.TOO_SHORT),
                arguments(announcing(35, 0x21, 0x21, TCP6), ProxyRefusal.TOO_SHORT),
                arguments(block(0x21, 0x11, latin1("0a000001 0a000002 3039 0000")), ProxyRefusal.BAD_PORT),
                arguments(block(0x21, 0x11, TCP4, "\1"), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, "\1\0"), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, "\1\0\3h2"), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, "\4\u00ff\u00ff"), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, tlv(0x01, "")), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, tlv(0x02, "")), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, tlv(0x02, "a\nb")), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, tlv(0x05, "x".repeat(129))), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, tlv(0x20, "\1\0\0\0")), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, tlv(0x20, SSL + "\u0021\0")), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, tlv(0x20, SSL + "\u0021\0\2x")), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, tlv(0x20, SSL + tlv(0x20, SSL))), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, tlv(0x01, "h2"), tlv(0x01, "h2")), ProxyRefusal.REPEATED_TLV),
                arguments(block(0x21, 0x11, TCP4, tlv(0x20, SSL), tlv(0x20, SSL)), ProxyRefusal.REPEATED_TLV),
                arguments(block(0x21, 0x11, TCP4, tlv(0x03, "\0\0\0")), ProxyRefusal.BAD_TLV),
                arguments(block(0x21, 0x11, TCP4, tlv(0x03, "\0\0\0\0")), ProxyRefusal.BAD_CHECKSUM));
    }

    @ParameterizedTest
    @MethodSource("sound")
    void aHeaderIsReadToItsLastByteAndNoFurther(String header, String expected) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes(header + REST));
        assertThat(described(new ProxyHeaderReader().readOrNull(in))).isEqualTo(expected);
        assertThat(in.toString(StandardCharsets.ISO_8859_1)).isEqualTo(REST);
    }

    @ParameterizedTest
    @MethodSource("sound")
    void aHeaderIsTheSameWhereverItIsCut(String header, String expected) {
        for (int cut = 0; cut < Math.min(header.length(), 400); cut++) {
            assertThat(described(readInPieces(header, cut)))
                    .as("cut at %d", cut)
                    .isEqualTo(expected);
        }
        assertThat(described(readBytewise(header))).isEqualTo(expected);
    }

    @ParameterizedTest
    @MethodSource("unsound")
    void whatIsNoHeaderIsRefusedForItsReasonWhereverItIsCut(String text, ProxyRefusal expected) {
        for (int cut = 0; cut < text.length(); cut++) {
            assertThat(readInPieces(text, cut)).as("cut at %d", cut).isEqualTo(expected);
        }
        assertThat(readBytewise(text)).isEqualTo(expected);
    }

    @Test
    void aHeaderThatIsNotCompleteIsWaitedForWithoutAVerdict() {
        String header = block(0x21, 0x11, TCP4, tlv(0x01, "h2"));
        for (int length = 0; length < header.length(); length++) {
            ByteBuf in = Unpooled.wrappedBuffer(bytes(header.substring(0, length)));
            assertThat(new ProxyHeaderReader().readOrNull(in)).isNull();
            assertThat(in.isReadable()).isFalse();
        }
    }

    @Test
    void whatIsHeldGrowsWithWhatComesAndNotWithWhatIsAnnounced() {
        String header = block(0x21, 0x11, TCP4, tlv(0x04, "\0".repeat(16_384 - 31)));
        ProxyHeaderReader reader = new ProxyHeaderReader();
        for (int length = 1; length < header.length(); length++) {
            reader.readOrNull(Unpooled.wrappedBuffer(bytes(header.substring(length - 1, length))));
            assertThat(reader.heldBytes()).isLessThanOrEqualTo(Math.max(64, 2 * length));
        }
        assertThat(reader.heldBytes()).isEqualTo(ProxyHeaderReader.MAX_BYTES);
    }

    @Test
    void everyByteOfAChecksummedHeaderIsCheckedButThoseThatMakeItAnotherKind() {
        byte[] header = ProxyHeaderWriter.v2(
                Sample.SOURCE, Sample.DESTINATION, new ProxyTlvs(bytes("h2"), bytes("a.example"), bytes("id"), null));
        for (int at = HeaderBlock.FIXED_BYTES; at < header.length; at++) {
            for (int bit = 0; bit < 8; bit++) {
                byte[] damaged = header.clone();
                damaged[at] ^= (byte) (1 << bit);
                assertThat(new ProxyHeaderReader().readOrNull(Unpooled.wrappedBuffer(damaged)))
                        .as("bit %d of byte %d", bit, at)
                        .satisfiesAnyOf(
                                outcome -> assertThat(outcome).isInstanceOf(ProxyRefusal.class),
                                outcome -> assertThat(checksumIsHidden(damaged)).isTrue());
            }
        }
    }

    /** A type that is not known is skipped, and so is a checksum within a value. */
    private static boolean checksumIsHidden(byte[] header) {
        int at = HeaderBlock.FIXED_BYTES + 12;
        while (at < header.length) {
            if (header[at] == ProxyTlvs.CRC32C) {
                return false;
            }
            at += ProxyTlvs.TLV_HEAD_BYTES + TlvSection.shortAt(header, at + 1);
        }
        return true;
    }

    private static ProxyOutcome readInPieces(String text, int cut) {
        ProxyHeaderReader reader = new ProxyHeaderReader();
        ProxyOutcome outcome = reader.readOrNull(Unpooled.wrappedBuffer(bytes(text.substring(0, cut))));
        return outcome != null ? outcome : reader.readOrNull(Unpooled.wrappedBuffer(bytes(text.substring(cut))));
    }

    static ProxyOutcome readBytewise(String text) {
        ProxyHeaderReader reader = new ProxyHeaderReader();
        for (byte octet : bytes(text)) {
            ProxyOutcome outcome = reader.readOrNull(Unpooled.wrappedBuffer(new byte[] {octet}));
            if (outcome != null) {
                return outcome;
            }
        }
        return null;
    }

    static String described(ProxyOutcome outcome) {
        if (!(outcome instanceof ProxyHeader header)) {
            return String.valueOf(outcome);
        }
        if (!header.hasAddresses()) {
            return "local";
        }
        return Sample.text(header.source()) + ">" + Sample.text(header.destination())
                + told("alpn", header.tlvs().alpn())
                + told("authority", header.tlvs().authority())
                + told("id", header.tlvs().uniqueId())
                + toldOfSsl(header.tlvs().ssl());
    }

    private static String told(String name, byte[] value) {
        return value == null ? "" : " " + name + "=" + latin1(value);
    }

    private static String toldOfSsl(byte[] value) {
        return value == null
                ? ""
                : " ssl=" + SslTlvs.textOrNull(value, SslTlv.VERSION) + ","
                        + SslTlvs.textOrNull(value, SslTlv.COMMON_NAME);
    }
}
