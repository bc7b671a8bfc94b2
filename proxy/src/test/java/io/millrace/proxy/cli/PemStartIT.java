package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.OcspAnswers;
import io.millrace.proxy.testing.tls.RevocationLists;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Instant;
import java.util.List;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The start of a node with unencrypted PEM files, in a child process because the tests themselves use Bouncy Castle.
 */
@Timeout(120)
@Tag("process")
final class PemStartIT {
    @TempDir
    private Path directory;

    @Test
    void loadsNeitherBouncyCastleNorAcme() throws Exception {
        X509Bundle ca = Certificates.authority();
        X509Bundle site = Certificates.ecdsa("a.test");
        Instant tomorrow = Instant.now().plusSeconds(86_400);
        Files.writeString(
                directory.resolve("pkcs8.pem"),
                site.getPrivateKeyPEM() + site.getCertificatePEM() + ca.getCertificatePEM());
        Files.write(directory.resolve("ocsp.der"), OcspAnswers.good(ca, site, Instant.now(), tomorrow));
        Files.writeString(directory.resolve("ca.pem"), ca.getCertificatePEM());
        RevocationLists.write(directory.resolve("ca.crl"), ca, tomorrow);
        assertThat(writeTraditional("pkcs1.pem", Certificates.rsa("b.test"))).contains("BEGIN RSA PRIVATE KEY");
        assertThat(writeTraditional("sec1.pem", Certificates.ecdsa("c.test"))).contains("BEGIN EC PRIVATE KEY");
        Path file = Files.writeString(directory.resolve("lb.yaml"), """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: https
                    pool: web
                    tls:
                      certificates: [ { certificate: pkcs8.pem, ocsp: ocsp.der }, pkcs1.pem, sec1.pem ]
                      client-auth: { mode: optional, ca: ca.pem, crl: ca.crl }
                pools: [ { name: web, endpoints: [ 127.0.0.1:1 ] } ]
                """);
        Path classes = directory.resolve("classes");

        try (MillraceProcess millrace = new MillraceProcess(
                List.of("-Xlog:class+load:file=" + classes + "::filecount=0"), "run", file.toString())) {
            millrace.awaitLine(line -> line.contains(" pool web: "));

            assertThat(Files.readAllLines(classes))
                    .anyMatch(line -> line.contains(" io.millrace.proxy.net.tls.keys.PrivateKeys "))
                    .filteredOn(line -> line.matches(".* org\\.(bouncycastle|shredzone|jose4j)\\..*"))
                    .isEmpty();
        }
    }

    private String writeTraditional(String name, X509Bundle bundle) throws Exception {
        PrivateKey key = bundle.getKeyPair().getPrivate();
        Path file = directory.resolve(name);
        try (JcaPEMWriter writer = new JcaPEMWriter(Files.newBufferedWriter(file))) {
            // Unlike the JDK's, Bouncy Castle's EC keys name their curve in SEC1.
            writer.writeObject(KeyFactory.getInstance(key.getAlgorithm(), new BouncyCastleProvider())
                    .generatePrivate(new PKCS8EncodedKeySpec(key.getEncoded())));
            writer.writeObject(bundle.getCertificate());
        }
        return Files.readString(file);
    }
}
