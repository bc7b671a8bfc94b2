package io.millrace.proxy.traffic.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.net.proxyprotocol.ProxyHeader;
import io.millrace.proxy.net.proxyprotocol.ProxyHeaderReader;
import io.millrace.proxy.net.proxyprotocol.ProxyTlvs;
import io.millrace.proxy.net.proxyprotocol.SslTlv;
import io.millrace.proxy.net.proxyprotocol.SslTlvs;
import io.millrace.proxy.net.tls.TlsFacts;
import io.netty.buffer.Unpooled;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class ClientTest {

    private static final InetSocketAddress REMOTE = new InetSocketAddress("127.0.0.1", 4711);
    private static final InetSocketAddress LOCAL = new InetSocketAddress("127.0.0.1", 443);
    private static final InetSocketAddress SOURCE = new InetSocketAddress("203.0.113.7", 1);
    private static final InetSocketAddress DESTINATION = new InetSocketAddress("198.51.100.1", 443);
    private static final ProxyHeader FRONT =
            new ProxyHeader(SOURCE, DESTINATION, new ProxyTlvs(bytes("h2"), bytes("front.test"), bytes("id"), null));
    private static final TlsFacts FACTS = new TlsFacts(
            "TLSv1.3", "TLS_AES_128_GCM_SHA256", "shop.test", "http/1.1", "anna", new byte[0], true, null, null, null);

    private final Client plain = Client.of(REMOTE, LOCAL);

    @Test
    void isToldByTheAddressesOfItsConnectionUnlessAProxyInFrontToldOthers() {
        assertThat(told(plain.relayHeaderOrNull(SendProxy.V1)).source()).isEqualTo(REMOTE);
        assertThat(told(plain.relayHeaderOrNull(SendProxy.V2)).destination()).isEqualTo(LOCAL);
        assertThat(told(plain.restored(FRONT).relayHeaderOrNull(SendProxy.V1)).source())
                .isEqualTo(SOURCE);
        assertThat(told(plain.restored(FRONT).requestHeaderOrNull(SendProxy.V2)).destination())
                .isEqualTo(DESTINATION);
        assertThat(plain.restored(FRONT).relayHeaderOrNull(SendProxy.OFF)).isNull();
        assertThat(plain.requestHeaderOrNull(SendProxy.OFF)).isNull();
    }

    @Test
    void itsOwnHandshakeCountsMoreThanWhatAProxyInFrontTold() {
        ProxyTlvs tlvs = told(plain.restored(FRONT).secured(FACTS).relayHeaderOrNull(SendProxy.V2))
                .tlvs();
        assertThat(tlvs.alpn()).asString().isEqualTo("http/1.1");
        assertThat(tlvs.authority()).asString().isEqualTo("shop.test");
        assertThat(tlvs.uniqueId()).asString().isEqualTo("id");
        assertThat(SslTlvs.textOrNull(tlvs.ssl(), SslTlv.VERSION)).isEqualTo("TLSv1.3");
        assertThat(SslTlvs.textOrNull(tlvs.ssl(), SslTlv.CIPHER)).isEqualTo("TLS_AES_128_GCM_SHA256");
        assertThat(SslTlvs.textOrNull(tlvs.ssl(), SslTlv.COMMON_NAME)).isEqualTo("anna");
        assertThat(tlvs.ssl()).startsWith(7, 0, 0, 0, 0);
    }

    @Test
    void isSecureWhereTlsEndedHereOrAtTheProxyInFront() {
        byte[] overTls = SslTlv.of("TLSv1.3", null, false, false, null);
        byte[] inClearText = {0, 0, 0, 0, 1};
        assertThat(plain.secure()).isFalse();
        assertThat(plain.restored(FRONT).secure()).isFalse();
        assertThat(plain.restored(front(inClearText)).secure()).isFalse();
        assertThat(plain.restored(front(overTls)).secure()).isTrue();
        assertThat(plain.restored(front(inClearText)).secured(FACTS).secure()).isTrue();
    }

    private static ProxyHeader front(byte[] ssl) {
        return new ProxyHeader(SOURCE, DESTINATION, new ProxyTlvs(null, null, null, ssl));
    }

    /** What it agreed on with this node is not what is spoken with the endpoint. */
    @Test
    void aRequestThatIsSaidAnewIsNotToldToBeInTheClientsProtocol() {
        assertThat(told(plain.restored(FRONT).requestHeaderOrNull(SendProxy.V2))
                        .tlvs()
                        .alpn())
                .isNull();
        assertThat(told(plain.secured(FACTS).requestHeaderOrNull(SendProxy.V2))
                        .tlvs()
                        .authority())
                .asString()
                .isEqualTo("shop.test");
    }

    private static ProxyHeader told(byte[] header) {
        return (ProxyHeader) new ProxyHeaderReader().readOrNull(Unpooled.wrappedBuffer(header));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
