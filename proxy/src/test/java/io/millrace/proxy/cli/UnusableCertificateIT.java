package io.millrace.proxy.cli;

import static io.millrace.proxy.cli.ReloadRig.ctl;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** What an operator sees of certificate files that were replaced and cannot be used. */
@Tag("admin")
@ExpectedLog("the old one stays in force")
class UnusableCertificateIT {

    private static final String MISMATCH = "is not that of the certificate";

    @Test
    void theErrorShowsUntilTheFilesAreUsable(@TempDir Path directory) throws Exception {
        X509Bundle renewed = Certificates.ecdsa("a.example");
        Certificates.write(directory, "a", Certificates.ecdsa("a.example"));
        Path ca = Certificates.writeAuthority(directory, "ca", Certificates.authority());
        try (AdminNode node = AdminNode.start(directory, """
                admin: { bind: 127.0.0.1:0 }
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: https
                    pool: app
                    tls: { certificates: [ { certificate: a.pem, key: a.key } ] }
                pools: [ { name: app, tls: { ca: "%s", server-name: a.example }, endpoints: [ 127.0.0.1:9 ] } ]
                """.formatted(ca))) {
            Files.writeString(directory.resolve("a.pem"), renewed.getCertificatePathPEM());
            Files.writeString(ca, "damaged");

            assertThat(ctl(node, 1, "reload --preview")).contains("the configuration cannot be used", MISMATCH);
            assertThat(ctl(node, 0, "reload")).contains("warning: listener web", MISMATCH, "warning: pool app");
            JsonNode listed = node.json("/certificates").at("/certificates/0");
            assertThat(listed.path("state").asString()).isEqualTo("failing");
            assertThat(listed.path("failures").asInt()).isOne();
            assertThat(ctl(node, 0, "certificates")).contains(MISMATCH);
            Await.until("both problems", () -> unusableInStatus(node) == 2);

            Certificates.write(directory, "a", renewed);
            Certificates.writeAuthority(directory, "ca", Certificates.authority());
            Await.until("no problem", () -> unusableInStatus(node) == 0);
            assertThat(ctl(node, 0, "certificates")).doesNotContain("failing", MISMATCH);
            assertThat(ctl(node, 0, "reload")).doesNotContain("warning");
        }
    }

    private static long unusableInStatus(AdminNode node) {
        return ctl(node, 0, "status")
                .lines()
                .filter(line -> line.contains("a changed file cannot be used"))
                .count();
    }
}
