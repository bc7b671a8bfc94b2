package io.millrace.proxy.net.proxyprotocol;

import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.bytes;
import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.latin1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxySSLTLV;
import io.netty.handler.codec.haproxy.HAProxyTLV;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ProxyHeaderWriterTest {

    static Stream<List<InetSocketAddress>> pairs() {
        return Stream.of(
                List.of(Sample.SOURCE, Sample.DESTINATION),
                List.of(Sample.SOURCE_V6, Sample.DESTINATION_V6),
                List.of(Sample.SOURCE, Sample.DESTINATION_V6),
                List.of(Sample.SOURCE_V6, Sample.DESTINATION));
    }

    @ParameterizedTest
    @MethodSource("pairs")
    void whatIsWrittenInEitherVersionIsReadAgain(List<InetSocketAddress> pair) {
        ProxyTlvs tlvs = new ProxyTlvs(bytes("h2"), bytes("shop.example"), bytes("id"), null);
        String addresses = Sample.text(pair.get(0)) + ">" + Sample.text(pair.get(1));
        assertThat(read(ProxyHeaderWriter.v1(pair.get(0), pair.get(1)))).isEqualTo(addresses);
        assertThat(read(ProxyHeaderWriter.v2(pair.get(0), pair.get(1), ProxyTlvs.NONE)))
                .isEqualTo(addresses);
        assertThat(read(ProxyHeaderWriter.v2(pair.get(0), pair.get(1), tlvs)))
                .isEqualTo(addresses + " alpn=h2 authority=shop.example id=id");
    }

    @Test
    void theLineIsThatOfTheSpecification() throws UnknownHostException {
        InetAddress zoned =
                Inet6Address.getByAddress(null, InetAddress.getByName("fe80::1").getAddress(), 3);
        assertThat(latin1(ProxyHeaderWriter.v1(Sample.SOURCE, Sample.DESTINATION)))
                .isEqualTo("PROXY TCP4 10.0.0.1 10.0.0.2 12345 443\r\n");
        assertThat(latin1(ProxyHeaderWriter.v1(new InetSocketAddress(zoned, 1), Sample.DESTINATION)))
                .isEqualTo("PROXY TCP6 fe80::1 ::ffff:10.0.0.2 1 443\r\n");
    }

    /** Another implementation's reader as the judge. */
    @ParameterizedTest
    @MethodSource("pairs")
    void anotherReaderUnderstandsWhatIsWritten(List<InetSocketAddress> pair) {
        byte[] ssl = SslTlv.of("TLSv1.3", "TLS_AES_128_GCM_SHA256", true, true, "joe");
        byte[] header = ProxyHeaderWriter.v2(
                pair.get(0), pair.get(1), new ProxyTlvs(bytes("h2"), bytes("shop.example"), null, ssl));
        EmbeddedChannel channel = new EmbeddedChannel(new HAProxyMessageDecoder());
        assertThat(channel.writeInbound(Unpooled.wrappedBuffer(header))).isTrue();
        HAProxyMessage message = channel.readInbound();
        assertThat(message.sourcePort()).isEqualTo(pair.get(0).getPort());
        assertThat(message.destinationPort()).isEqualTo(pair.get(1).getPort());
        assertThat(message.tlvs().get(0).content().toString(StandardCharsets.US_ASCII))
                .isEqualTo("h2");
        assertThat(message.tlvs().get(1).content().toString(StandardCharsets.US_ASCII))
                .isEqualTo("shop.example");
        HAProxySSLTLV told = (HAProxySSLTLV) message.tlvs().get(2);
        assertThat(told.isPP2ClientSSL() && told.isPP2ClientCertConn()).isTrue();
        assertThat(told.verify()).isZero();
        assertThat(told.encapsulatedTLVs())
                .extracting(HAProxyTLV::type, tlv -> tlv.content().toString(StandardCharsets.US_ASCII))
                .containsExactly(
                        tuple(HAProxyTLV.Type.PP2_TYPE_SSL_VERSION, "TLSv1.3"),
                        tuple(HAProxyTLV.Type.PP2_TYPE_SSL_CN, "joe"),
                        tuple(HAProxyTLV.Type.OTHER, "TLS_AES_128_GCM_SHA256"));
        message.release();
        channel.finishAndReleaseAll();
    }

    @Test
    void aClientWithoutAGoodCertificateIsNotTakenForVerified() {
        assertThat(SslTlv.of("TLSv1.2", "x", false, false, null)).startsWith(1, 0, 0, 0, 1);
        assertThat(SslTlv.of("TLSv1.2", "x", true, false, "joe")).startsWith(7, 0, 0, 0, 1);
        assertThat(SslTlv.of("TLSv1.2", "x", true, true, "joe")).startsWith(7, 0, 0, 0, 0);
    }

    @Test
    void aTextThatIsTooLongIsLeftOutRatherThanCut() {
        byte[] value = SslTlv.of("TLSv1.3", "x", true, true, "n".repeat(257));
        assertThat(SslTlvs.textOrNull(value, SslTlv.COMMON_NAME)).isNull();
        assertThat(SslTlvs.textOrNull(value, SslTlv.CIPHER)).isEqualTo("x");
    }

    private static String read(byte[] header) {
        return ProxyHeaderReaderTest.described(new ProxyHeaderReader().readOrNull(Unpooled.wrappedBuffer(header)));
    }
}
