package io.millrace.proxy.net.tls.keys;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Certificates with their keys as they are read from files, and what is said of those that cannot be used. */
class IdentityTest {

    private static final X509Bundle SERVER = Certificates.ecdsa("a.test", "*.B.test");

    @TempDir
    private Path folder;

    private CertificateFiles files;

    @BeforeEach
    void write() {
        Certificates.write(folder, "a", SERVER);
        files = files(null, null);
    }

    private FileRef ref(String name, int line) {
        return name == null ? null : new FileRef(folder.resolve(name), new Origin("lb.yaml", line, 7, "key"));
    }

    private CertificateFiles files(String password, String ocsp) {
        return new CertificateFiles(ref("a.pem", 3), ref("a.key", 4), ref(password, 5), ref(ocsp, 6));
    }

    private ConfigProblem onlyProblem() {
        Loading loading = new Loading();
        assertThat(Identity.loadOrNull(files, loading)).isNull();
        assertThat(loading.problems()).hasSize(1);
        return loading.problems().get(0);
    }

    private void text(String name, String text) throws IOException {
        Files.writeString(folder.resolve(name), text);
    }

    @Test
    void aCertificateIsForItsAlternativeNamesInLowerCase() {
        Identity identity = Identity.loadOrNull(files, new Loading());

        assertThat(identity.names()).containsExactly("a.test", "*.b.test");
        assertThat(identity.leaf()).isEqualTo(SERVER.getCertificate());
        assertThat(identity.curveOrNull()).isEqualTo(EcCurve.P256);
    }

    @Test
    void aCertificateWithoutAlternativeNamesIsForItsCommonName() {
        Certificates.write(folder, "a", Certificates.client(Certificates.authority(), "CN=Old.test,O=Mill"));

        assertThat(Identity.loadOrNull(files, new Loading()).names()).containsExactly("old.test");
    }

    /** Whoever renews the certificate alone finds clients sent away when the one behind it ends. */
    @Test
    void aCertificateIsAsGoodAsTheFirstOfItsChainToEnd() throws Exception {
        Instant soon = Instant.now().plus(Duration.ofDays(9)).truncatedTo(ChronoUnit.SECONDS);
        X509Bundle between = new CertificateBuilder()
                .ecp256()
                .subject("CN=between")
                .setIsCertificateAuthority(true)
                .notAfter(soon)
                .buildIssuedBy(Certificates.authority());
        Certificates.write(folder, "a", Certificates.server(between, CertificateBuilder.Algorithm.ecp256, "a.test"));

        Lifetime lifetime = Identity.loadOrNull(files, new Loading()).lifetime();
        assertThat(lifetime.end()).isEqualTo(soon);
        assertThat(lifetime.subject()).isEqualTo("CN=between");
    }

    @Test
    void aKeyOfAnotherCertificateIsAProblemThatNamesBothFiles() throws Exception {
        for (X509Bundle other : List.of(Certificates.ecdsa("a.test"), Certificates.rsa("a.test"))) {
            text("a.key", other.getPrivateKeyPEM());

            ConfigProblem problem = onlyProblem();
            assertThat(problem.line()).isEqualTo(4);
            assertThat(problem.message())
                    .isEqualTo("the private key in " + folder + "/a.key is not that of the certificate in " + folder
                            + "/a.pem (expected: the key of one of the certificates in that file)");
        }
    }

    @Test
    void aMissingFileIsAProblemAtItsKey() throws Exception {
        Files.delete(folder.resolve("a.pem"));
        assertThat(onlyProblem()).hasToString("lb.yaml:3:7: key: " + folder + "/a.pem: there is no such file");
        write();
        files = files("password", null);
        assertThat(onlyProblem()).hasToString("lb.yaml:5:7: key: " + folder + "/password: there is no such file");
    }

    @Test
    void allProblemsAreToldAtOnce() throws Exception {
        text("a.pem", "nothing");
        text("a.key", "nothing");
        Loading loading = new Loading();

        assertThat(Identity.loadOrNull(files(null, "ocsp"), loading)).isNull();
        assertThat(loading.problems()).extracting(ConfigProblem::line).containsExactly(3, 4, 6);
    }

    @Test
    void aFolderIsNoFile() throws Exception {
        Files.delete(folder.resolve("a.key"));
        Files.createDirectory(folder.resolve("a.key"));

        assertThat(onlyProblem().message()).isEqualTo(folder + "/a.key: it is not a file");
    }

    @Test
    void aFileWithoutCertificateIsRefused() throws Exception {
        text("a.pem", SERVER.getPrivateKeyPEM());
        assertThat(onlyProblem().message())
                .isEqualTo(folder + "/a.pem: it has no certificate (expected: at least one in PEM)");

        text("a.pem", "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n");
        assertThat(onlyProblem().message()).startsWith(folder + "/a.pem: a certificate in it cannot be read: ");
    }

    @Test
    void oneFileMayHoldBothCertificateAndKey() throws Exception {
        text("a.pem", SERVER.getPrivateKeyPEM() + "\nsubject: a\n" + SERVER.getCertificatePathPEM());
        files = new CertificateFiles(ref("a.pem", 3), ref("a.pem", 4), null, null);

        assertThat(Identity.loadOrNull(files, new Loading())).isNotNull();
    }

    @ParameterizedTest
    @CsvSource({
        "rw-------, false",
        "r--------, false",
        "rw-r-----, false",
        "rw-r--r--, true",
        "rw-rw----, true",
        "rw----r--, true"
    })
    void aKeyThatOthersCanReadIsWarnedOf(String permissions, boolean warned) throws Exception {
        Files.setPosixFilePermissions(folder.resolve("a.key"), PosixFilePermissions.fromString(permissions));
        Loading loading = new Loading();

        assertThat(Identity.loadOrNull(files, loading)).isNotNull();
        assertThat(loading.warnings())
                .isEqualTo(
                        warned
                                ? List.of("private key " + folder
                                        + "/a.key can be read or written by others (expected: chmod 600, or 640)")
                                : List.of());
    }

    @Test
    void certificatesThatDoNotLeadToEachOtherAreWarnedOf() throws Exception {
        text(
                "a.pem",
                SERVER.getCertificatePEM() + Certificates.newAuthority("other").getCertificatePEM());
        Loading loading = new Loading();

        assertThat(Identity.loadOrNull(files, loading)).isNotNull();
        assertThat(loading.warnings())
                .singleElement()
                .satisfies(warning -> assertThat(warning)
                        .contains(folder + "/a.pem: ignoring 1 certificate(s) outside the chain", "CN=other"));
    }

    @Test
    void whatIsNoSuccessfulAnswerOfAnAuthorityIsNotStapled() throws Exception {
        files = files(null, "a.ocsp");
        for (byte[] wrong : List.of(new byte[0], "text".getBytes(), new byte[] {0x30, 3, 0x0a, 1, 6})) {
            Files.write(folder.resolve("a.ocsp"), wrong);
            assertThat(onlyProblem().line()).isEqualTo(6);
        }
        byte[] right = {0x30, 5, 0x0a, 1, 0, (byte) 0xa0, 0};
        Files.write(folder.resolve("a.ocsp"), right);
        assertThat(Identity.loadOrNull(files, new Loading()).stapleOrNull().response())
                .isEqualTo(right);
    }
}
