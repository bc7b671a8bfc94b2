package io.millrace.proxy.feature.acme;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** A node whose CA is down, through the admin API. */
@ExtendWith(CleanState.class)
@ExpectedLog({"can reach no listener directly", "acme: no certificate for a.test", "CERTIFICATE_FAILING"})
@Tag("lab")
class AcmeNodeIT {
    private static final String FILE = """
            node: { workers: 1, state-dir: state }
            admin: { bind: 127.0.0.1:0 }
            listeners:
              - { name: plain, bind: 127.0.0.1:0, protocol: http, respond: { status: 418 } }
              - { name: web, bind: 127.0.0.1:0, protocol: https, respond: { status: 204 }, tls: { certificates: [ { certificate: file.pem, key: file.key } ]%s } }
            %s
            """;

    private static JsonNode read(AdminNode node, String path) {
        try {
            return node.json(path);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aReloadAddsANameThatFailsAndAnotherRemovesIt(@TempDir Path directory) throws Exception {
        Certificates.write(directory, "file", Certificates.ecdsa("file.test"));
        try (AdminNode node = AdminNode.start(directory, FILE.formatted("", ""))) {
            assertThat(node.json("/certificates").findValuesAsString("source")).containsExactly("file");
            assertThat(node.post("/certificates/renew", "{\"name\": \"a.test\"}")
                            .status())
                    .isEqualTo(404);

            node.edit(FILE.formatted(
                    ", acme: a.test",
                    "acme: { accept-terms: true, directory: 'https://127.0.0.1:" + ReservedPort.next() + "/' }"));
            node.change("/reload", "{}");
            for (int attempt = 1; attempt <= 3; attempt++) {
                int failures = attempt;
                Await.until(
                        Duration.ofSeconds(60),
                        () -> "failure " + failures,
                        () -> read(node, "/certificates")
                                        .at("/certificates/0/failures")
                                        .asInt()
                                >= failures);
                node.change("/certificates/renew", "{\"name\": \"A.test\"}");
            }
            assertThat(node.json("/status").at("/problems").toString())
                    .contains("critical", "a.test has no certificate yet: cannot reach the CA");
            assertThat(node.get("/metrics").text()).contains("millrace_acme_failing 1");
            Await.until("the alarm", () -> read(node, "/events").toString().contains("CERTIFICATE_FAILING"));
            try (RawClient client =
                    RawClient.connect(node.node().addresses("plain").get(0))) {
                assertThat(client.exchange("GET /.well-known/acme-challenge/other HTTP/1.1\r\nHost: a.test\r\n\r\n")
                                .status())
                        .isEqualTo(418);
            }

            node.edit(FILE.formatted("", ""));
            node.change("/reload", "{}");
            Await.until(
                    "the end of the alarm",
                    () -> read(node, "/events").toString().contains("CERTIFICATE_RENEWED"));
            assertThat(node.json("/status").at("/problems/items").toString()).isEqualTo("[]");
            assertThat(node.get("/metrics").text()).doesNotContain("acme");
        }
    }
}
