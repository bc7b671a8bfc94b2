package io.millrace.proxy.feature.policy.split;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Status members, and splits of TLS connections. */
@ExtendWith(CleanState.class)
final class SplitIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final String SPLIT = "split: [ { pool: a, weight: 2 }, { pool: b }, { status: 500 } ]";

    private static String file(String listenerKeys, RecordingBackend backend, String poolKeys) {
        return """
                listeners: [ { name: web, bind: "127.0.0.1:0", %s } ]
                pools:
                  - { name: a, health-check: off, endpoints: [ "%2$s" ], %3$s }
                  - { name: b, health-check: off, endpoints: [ "%2$s" ], %3$s }
                """.formatted(listenerKeys, backend.address(), poolKeys);
    }

    private static List<Integer> counts(TestNode node) {
        return Stream.of("a", "b", "status_500")
                .map(outcome -> (int) node.meter("millrace.policy.actions", "policy", "split", "outcome", outcome))
                .toList();
    }

    @Test
    void sharesHoldWithTheCacheAndAcrossReloads() throws Exception {
        String keys = "protocol: http, cache: on, retries: { statuses: 500 }, " + SPLIT;
        try (RecordingBackend app = RecordingBackend.start(
                        BackendScript.http(request -> Answers.ok("app", "Cache-Control: max-age=60\r\n")));
                TestNode node = TestNode.start(file(keys, app, ""))) {
            List<Integer> statuses = new ArrayList<>();
            for (int i = 1; i <= 12; i++) {
                statuses.add(node.exchange(GET).status());
                node.reload(file(keys + ", max-body: " + i, app, ""));
            }
            assertThat(Collections.frequency(statuses, 500)).isEqualTo(4);
            assertThat(counts(node)).containsExactly(6, 2, 4);
        }
    }

    @Test
    void aStatusAloneNeedsNoPoolAndIsUnavailableForGrpc() throws Exception {
        try (TestNode node = TestNode.start("""
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: http, http2: { enabled: on }, split: [ { status: 503 } ] }
                """);
                Http2Client client = Http2Client.connect(node.web())) {
            assertThat(node.exchange(GET).status()).isEqualTo(503);
            client.headers(1, true, Http2Client.request("POST", "/a.B/C", "content-type", "application/grpc"));
            assertThat(client.answer(1).fields()).containsEntry("grpc-status", "14");
        }
    }

    @ParameterizedTest
    @CsvSource({"tls, '', 6", "tls-passthrough, '', 6", "tls-passthrough, 'affinity: { table: { on: source } }', 8"})
    void connectionsAreSharedOrRefused(String protocol, String poolKeys, int most, @TempDir Path directory)
            throws Exception {
        X509Bundle bundle = Certificates.ecdsa("a.test");
        Certificates.PemFiles pem = Certificates.write(directory, "a", bundle);
        boolean ends = protocol.equals("tls");
        String keys = ends
                ? SPLIT
                        + ", tls: { certificates: [ { certificate: '%s', key: '%s' } ] }"
                                .formatted(pem.chain(), pem.key())
                : "routes: [ { match: { host: a.test }, " + SPLIT + " } ]";
        try (RecordingBackend app = ends
                        ? RecordingBackend.start(BackendScript.ok("app"))
                        : RecordingBackend.startTls(
                                TlsClients.context(bundle.toKeyManagerFactory().getKeyManagers()),
                                BackendScript.ok("app"));
                TestNode node = TestNode.start(file("protocol: " + protocol + ", " + keys, app, poolKeys))) {
            int refused = 0;
            for (int i = 0; i < 12; i++) {
                try (RawClient client = RawClient.over(TlsClients.connect(node.web(), "a.test"))) {
                    assertThat(client.exchange(GET).text()).isEqualTo("app");
                } catch (SSLException e) {
                    assertThat(e).hasMessageContaining("internal_error");
                    refused++;
                }
            }
            assertThat(refused).isEqualTo(4);
            assertThat(counts(node)).containsExactlyInAnyOrder(most, 8 - most, 4);
        }
    }
}
