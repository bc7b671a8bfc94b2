package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.tls.HostCertificate;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.X509Bundle;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Certificates from memory on a running listener that has no others. */
@ExtendWith(CleanState.class)
final class HostCertificatesIT {
    private static final String PLAIN =
            "listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, respond: { body: ok } } ]\n";

    private static void serve(TestNode node, X509Bundle... bundles) throws Exception {
        node.node().reload(config(bundles));
    }

    private static Config config(X509Bundle... bundles) {
        Config file =
                TestNode.config(1, PLAIN.replace("http,", "https, http3: on, tls: { certificates: unused.pem },"));
        List<HostCertificate> certificates = Stream.of(bundles)
                .map(bundle -> new HostCertificate(
                        "*.test",
                        "secret",
                        List.of(bundle.getCertificate()),
                        bundle.getKeyPair().getPrivate()))
                .toList();
        ListenerConfig web = file.listeners().get(0);
        return file.with(
                List.of(web.with(web.routes(), TlsFolder.config(null).withHosts(certificates, Map.of()))), List.of());
    }

    @Test
    void certificatesComeAndGoWhileAQuicConnectionStays() throws Exception {
        X509Bundle first = Certificates.ecdsa("a.test");
        X509Bundle renewed = Certificates.ecdsa("a.test");
        try (TestNode node = TestNode.start(1, PLAIN)) {
            serve(node);
            assertThatThrownBy(() -> TlsClients.connect(node.web(), "a.test"))
                    .hasMessageContaining("unrecognized_name");
            serve(node, first);
            assertThat(node.meter("millrace.tls.certificate.left.seconds", "certificate", "host:*.test"))
                    .isPositive();
            try (Http3Client quic = Http3Client.connect(node.web(), "a.test", null)) {
                assertThat(quic.serverCertificate()).isEqualTo(first.getCertificate());
                serve(node, renewed);
                try (var tcp = TlsClients.connect(node.web(), "a.test")) {
                    assertThat(tcp.getSession().getPeerCertificates()).containsExactly(renewed.getCertificate());
                }
                assertThat(quic.get("/").body()).isEqualTo("ok");
                assertThat(quic.goAways).isEmpty();
            }
            serve(node);
            assertThatThrownBy(() -> TlsClients.connect(node.web(), null)).hasMessageContaining("unrecognized_name");
            assertThat(node.meters()).doesNotContain("host:*.test");
        }
    }

    @Test
    void newTlsSettingsHaveTheirCertificatesBeforeAnyClientReachesThem() throws Exception {
        Config next = config(Certificates.ecdsa("a.test"));
        try (TestNode node = TestNode.start(1, PLAIN)) {
            var fresh = node.node().tls().prepare(next);
            assertThat(fresh.value().tls().listeners().get("web").hostPatterns())
                    .containsExactly("*.test");
            fresh.abort().run();
            serve(node);
            node.node().tls().prepare(next).abort().run();
            assertThat(node.node().tls().material().tls().listeners().get("web").hostPatterns())
                    .isEmpty();
        }
    }
}
