package io.millrace.proxy.feature.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.testing.tls.Certificates;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a reload of the file translates again. */
final class FileReloadTest {
    private static final String FILE = """
            admin: { bind: "127.0.0.1:9900" }
            listeners: [ { name: web, bind: ":443", protocol: https } ]
            pools: [ { name: other, endpoints: 10.0.0.1:80 } ]
            kubernetes: { server: "http://127.0.0.1:1", ingress: { listeners: web }, pool-defaults: { timeouts: { connect: 1s } } }
            """;

    private final TestCluster cluster = new TestCluster("");

    @BeforeEach
    void createSite() {
        cluster.reload(FILE);
        cluster.apply(
                Manifests.CLASS,
                Manifests.INGRESS_CLASS,
                Manifests.gateway("edge", "{ name: http, port: 8000, protocol: HTTP }"),
                Manifests.service("app"),
                Manifests.slice("app", 8080),
                Manifests.secret("app", Certificates.ecdsa("a.test")),
                Manifests.ingress("app", "a.test", "/"));
    }

    @Test
    void anUnrelatedChangeKeepsRoutesAndCertificates() {
        ListenerConfig before = cluster.listener("web");
        cluster.reload(FILE.replace("10.0.0.1", "10.0.0.2"));
        ListenerConfig after = cluster.listener("web");

        assertThat(after.routes().get(0)).isSameAs(before.routes().get(0));
        assertThat(after.tls().hostCertificates().get(0).key())
                .isSameAs(before.tls().hostCertificates().get(0).key());
    }

    @ParameterizedTest
    @CsvSource({"9900, 8080", "9900, 8000", ":443, :8000", "https, http", "other, shop.app.80", "1s, 2s"})
    void aRelatedChangeAndItsUndoingGiveWhatAStartWould(String from, String to) {
        Config before = cluster.config();
        cluster.reload(FILE.replace(from, to));
        assertThat(cluster.config()).isEqualTo(cluster.translateAfresh().config());
        cluster.reload(FILE);
        assertThat(cluster.config()).isEqualTo(before);
    }
}
