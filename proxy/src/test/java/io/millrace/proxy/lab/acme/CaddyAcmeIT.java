package io.millrace.proxy.lab.acme;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.CommandProcess;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A node process gets and renews certificates from the CA inside a real Caddy. */
@Tag("acme")
@ExtendWith(OwnNetwork.class)
class CaddyAcmeIT {
    private static final String WWW = "www.example.test";
    private static final String HTTPS = """
            listeners:
              - { name: web, bind: "$ADDRESS:443", protocol: https, respond: { body: hello }, tls: { acme: [ %s ] } }
            """;
    private static final String HTTP = """
              - { name: plain, bind: "$ADDRESS:80", protocol: http, redirect: { scheme: https } }
            """;

    @BeforeEach
    void skipWithoutCaddy() {
        Programs.caddy();
    }

    private static AcmeNode node(Path directory) {
        return new AcmeNode(directory, "lb-1", LabCa.SITE, CaddyCa.PATH);
    }

    private static ChildProcess start(AcmeNode node, String listeners) throws IOException {
        ChildProcess process = CommandProcess.start("run", node.write(listeners).toString());
        process.awaitCount("listener web", 1);
        return process;
    }

    @Test
    void getsAndRenewsACertificateWithoutPort80(@TempDir Path directory) throws Exception {
        AcmeNode node = node(directory);
        try (CaddyCa ca = new CaddyCa(directory);
                ChildProcess process = start(node, HTTPS.formatted(WWW))) {
            String first = node.awaitCertificate(WWW);
            node.renew(WWW);
            node.await(WWW, entry -> !entry.path("fingerprint").asString().equals(first));

            assertThat(node.served(ca, WWW)).isNotEqualTo(first);
            process.awaitCount("validated by tls-alpn-01", 2);
            assertThat(process.count("no certificate for " + WWW + ":")).isZero();
        }
    }

    @Test
    void keepsItsCertificateAndAccountWhenTheNodeAndTheCaRestart(@TempDir Path directory) throws Exception {
        AcmeNode node = node(directory);
        String first;
        try (CaddyCa ca = new CaddyCa(directory);
                ChildProcess process = start(node, HTTPS.formatted(WWW) + HTTP)) {
            process.awaitCount("validated by http-01", 1);
            first = node.awaitCertificate(WWW);
            assertThat(ca.requests("new-account"))
                    .as("two look-ups and a registration")
                    .isEqualTo(3);
        }
        try (CaddyCa ca = new CaddyCa(directory);
                ChildProcess process = start(node, HTTPS.formatted(WWW) + HTTP)) {
            assertThat(node.served(ca, WWW)).isEqualTo(first);

            node.renew(WWW);
            node.await(WWW, entry -> !entry.path("fingerprint").asString().equals(first));

            assertThat(node.served(ca, WWW)).isNotEqualTo(first);
            assertThat(process.count("ordering a certificate")).isOne();
            assertThat(ca.requests("new-account")).isZero();
        }
    }

    @Test
    @SuppressWarnings("try") // The silent server only has to exist.
    void unreachableNamesHoldUpNoOtherAndHaveTheCasReason(@TempDir Path directory) throws Exception {
        AcmeNode node = node(directory);
        String names = "closed.example.test, silent.example.test, staff.example.test, " + WWW;
        try (CaddyCa ca = new CaddyCa(directory);
                ServerSocket silent = new ServerSocket(80, 50, InetAddress.getByName("127.0.0.12"));
                ChildProcess process = start(node, HTTPS.formatted(names) + HTTP)) {
            long beganNanos = System.nanoTime();
            for (String name : List.of("staff.example.test", WWW)) {
                assertThat(node.awaitCertificate(name)).isEqualTo(node.served(ca, name));
            }
            process.awaitCount("closed.example.test: http-01 failed: The server could not connect", 1);
            assertThat(Duration.ofNanos(System.nanoTime() - beganNanos)).isLessThan(Duration.ofSeconds(30));

            assertThat(node.await("silent.example.test", entry -> entry.has("error"))
                            .path("error")
                            .asString())
                    .startsWith("http-01 failed: The server could not connect");
        }
    }
}
