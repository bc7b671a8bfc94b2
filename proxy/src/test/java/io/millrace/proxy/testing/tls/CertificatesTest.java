package io.millrace.proxy.testing.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The certificates that tests of TLS are made with. */
class CertificatesTest {

    @Test
    void aServersCertificateIsIssuedByTheAuthorityForItsNamesAndAddresses() throws Exception {
        X509Bundle server = Certificates.ecdsa("a.example", "*.b.example", "127.0.0.1");

        server.getCertificate().verify(Certificates.authority().getCertificate().getPublicKey());
        List<?> names = server.getCertificate().getSubjectAlternativeNames().stream()
                .map(name -> name.get(1))
                .toList();
        assertThat(names).isEqualTo(List.of("a.example", "*.b.example", "127.0.0.1"));
    }

    @Test
    void keysAreOfTheKindAskedFor() {
        assertThat(Certificates.rsa("a.example").getKeyPair().getPrivate().getAlgorithm())
                .isEqualTo("RSA");
        assertThat(Certificates.ecdsa("a.example").getKeyPair().getPrivate().getAlgorithm())
                .isEqualTo("EC");
    }

    @Test
    void onlyTheOwnerReadsTheFileOfAKey(@TempDir Path folder) throws Exception {
        Certificates.PemFiles files = Certificates.write(folder, "server", Certificates.ecdsa("a.example"));

        assertThat(Files.readString(files.chain())).startsWith("-----BEGIN CERTIFICATE-----");
        assertThat(Files.readString(files.key())).startsWith("-----BEGIN PRIVATE KEY-----");
        assertThat(Files.getPosixFilePermissions(files.key()))
                .containsExactlyInAnyOrder(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);
    }
}
