package io.millrace.proxy.feature.importer.nginx;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.core.ImportResult;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class CertificateOrderTest {

    static String server(Path directory, String name, X509Bundle certificate) {
        Certificates.PemFiles files = Certificates.write(directory, name, certificate);
        return "server { listen 8443 ssl; server_name %s; ssl_certificate %s; ssl_certificate_key %s; return 204; }\n"
                .formatted(name, files.chain(), files.key());
    }

    @Test
    void aHostsOwnCertificateComesBeforeAnotherThatNamesIt(@TempDir Path directory) throws Exception {
        ImportResult result = Imports.of(
                directory,
                "nginx.conf",
                server(directory, "www.test", Certificates.ecdsa("www.test", "api.test"))
                        + server(directory, "api.test", Certificates.ecdsa("api.test")));
        assertThat(result.yaml()).containsSubsequence("api.test.key", "www.test.key");
        assertThat(Imports.report(result))
                .containsPattern("no name or an unknown one gets \\S+/api.test.pem")
                .doesNotContain("To do");
    }

    @Test
    void certificatesThatDoNotOverlapKeepTheirOrder(@TempDir Path directory) throws Exception {
        ImportResult result = Imports.of(
                directory,
                "nginx.conf",
                server(directory, "www.shop.test", Certificates.ecdsa("*.shop.test"))
                        + server(directory, "api.shop.test", Certificates.ecdsa("api.shop.test")));
        assertThat(result.yaml()).containsSubsequence("www.shop.test.key", "api.shop.test.key");
        assertThat(Imports.report(result)).doesNotContain("ssl_certificate");
    }

    @ParameterizedTest
    @CsvSource({"*.shop.test, www.shop.test", "www.shop.test, old.shop.test"})
    void aHostThatNoOrderServesIsNamedWithBothFiles(String name, String lost, @TempDir Path directory)
            throws Exception {
        // The first loses to an exact name. In the second, each certificate has the other's host.
        ImportResult result = Imports.of(
                directory,
                "nginx.conf",
                server(
                                directory,
                                "www.shop.test",
                                name.startsWith("*") ? Certificates.ecdsa(name) : Certificates.ecdsa(name, lost))
                        + server(directory, "old.shop.test", Certificates.ecdsa("old.shop.test", "www.shop.test")));
        assertThat(Imports.report(result))
                .containsPattern(
                        "To do.*\n.* " + lost + " gets \\S+pem, while valid, in place of \\S+/" + lost + ".pem");
    }

    @Test
    void anUnreadableCertificateIsReported(@TempDir Path directory) throws Exception {
        String source = server(directory, "a.test", Certificates.ecdsa("a.test"))
                + server(directory, "b.test", Certificates.ecdsa("b.test"));
        Files.delete(directory.resolve("b.test.pem"));
        assertThat(Imports.report(Imports.of(directory, "nginx.conf", source)))
                .contains(":2 ssl_certificate: its file is not readable here");
    }
}
