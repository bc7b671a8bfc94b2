package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.RevocationLists;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.node.StringNode;

/** The {@code auth-tls-*} annotations with the chart, the real API server and curl over HTTP/2. */
@Tag("kubernetes")
@ExtendWith(OwnNetwork.class)
class AuthTlsIT {
    private static final String SECRET = "nginx.ingress.kubernetes.io/auth-tls-secret: ";
    private static final X509Bundle CA = Certificates.newAuthority("clients");
    private static final X509Bundle OTHER_CA = Certificates.newAuthority("other");
    private static final X509Bundle ANN = Certificates.client(CA, "CN=ann");
    private static final X509Bundle BEN = Certificates.client(CA, "CN=ben");
    private static final X509Bundle EVE = Certificates.client(OTHER_CA, "CN=eve");

    @TempDir
    static Path directory;

    private ChartPod pod;

    @BeforeEach
    void skipWithoutPrograms() {
        LabCluster.skipWithoutPrograms();
    }

    @Test
    void aHostFollowsItsSecretAndNoOtherNamespace() throws Exception {
        LabCluster cluster = LabCluster.start(directory);
        ApiServer api = cluster.api();
        for (String name : List.of("shop", "guest")) {
            api.createNamespace(name);
            api.apply(name, Shop.app(name, 1));
            api.apply(name, Manifests.tlsSecret("certificate", Certificates.ecdsa("bank.test", "open.test")));
        }
        api.apply("shop", Shop.ingress("bank", "shop", SECRET + "shop/clients"));
        api.apply("shop", Shop.ingress("open", "shop", ""));
        cluster.awaitRollouts();
        cluster.install("{ replicas: 1 }");
        pod = cluster.kubelet().proxies().get(0);
        assertThat(curl(ANN, "bank.test")).isEqualTo("2 503");

        api.apply("shop", secret(CA, ""));
        eventually(() -> assertThat(curl(ANN, "bank.test")).isEqualTo("2 200 SUCCESS CN=ann"));
        assertThat(curl(ANN, "bank.test", "--tls-max", "1.2")).isEqualTo("2 200 SUCCESS CN=ann");
        assertThat(curl(ANN, "open.test")).isEqualTo("2 200");
        assertThat(curl(ANN, "open.test", "-H", "Host: bank.test")).isEqualTo("2 421");
        pod.https().expect("bank.test/ -> 400");
        pod.http().expect("bank.test/ -> 400");

        api.apply("guest", secret(OTHER_CA, ""));
        api.apply("guest", Shop.ingress("bank", "guest", SECRET + "clients"));
        api.apply("guest", Shop.ingress("open", "guest", SECRET + "clients"));
        eventually(() -> assertThat(api.get("/api/v1/namespaces/guest/events").toString())
                .contains("bank.test responds 503: it cannot ask", "open.test responds 503: it cannot ask"));
        assertThat(curl(EVE, "bank.test")).isEqualTo("2 400");
        assertThat(curl(EVE, "open.test")).isEqualTo("2 200");

        Instant end = Instant.now().plus(Duration.ofDays(1));
        api.apply("shop", secret(CA, Files.readString(RevocationLists.write(directory.resolve("crl"), CA, end, ANN))));
        eventually(() -> assertThat(curl(ANN, "bank.test")).isEqualTo("2 400"));
        assertThat(curl(BEN, "bank.test")).isEqualTo("2 200 SUCCESS CN=ben");

        api.delete("/api/v1/namespaces/shop/secrets/clients");
        eventually(() -> assertThat(curl(BEN, "bank.test")).isEqualTo("2 503"));
    }

    static String secret(X509Bundle ca, String crl) {
        return "{ apiVersion: v1, kind: Secret, metadata: { name: clients }, stringData: { ca.crt: %s, ca.crl: %s } }"
                .formatted(new StringNode(ca.getCertificatePEM()), new StringNode(crl));
    }

    /** The HTTP version, the status, and what the pod has learned of the client. */
    private String curl(X509Bundle client, String host, String... options) throws IOException {
        Certificates.PemFiles files = Certificates.write(directory, "client", client);
        Path ca = Certificates.writeAuthority(directory, "server-ca", Certificates.authority());
        List<String> command = new ArrayList<>(List.of(Programs.curl(), "-q", "-sS", "-m", "30", "--noproxy", "*"));
        command.addAll(List.of("--cacert", ca.toString(), "--connect-to", "::" + pod.address() + ":443"));
        command.addAll(
                List.of("--cert", files.chain().toString(), "--key", files.key().toString()));
        command.addAll(List.of("-H", "ssl-client-verify: forged", "-o", "/dev/null", "-w"));
        command.add("%{http_version} %{http_code} %header{seen-ssl-client-verify} %header{seen-ssl-client-subject-dn}");
        command.addAll(List.of(options));
        command.add("https://" + host + "/");
        Process curl = new ProcessBuilder(command).redirectErrorStream(true).start();
        return new String(curl.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    }
}
