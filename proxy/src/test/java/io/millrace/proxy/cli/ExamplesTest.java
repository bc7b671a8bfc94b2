package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.PoolTlsConfig;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The examples as they are, beside certificates made for them. */
final class ExamplesTest {
    private static final X509Bundle SERVER = Certificates.ecdsa("www.example.com");

    @TempDir
    private Path folder;

    static List<Path> examples() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("..", "examples"))) {
            return files.filter(file -> file.toString().endsWith(".yaml")).toList();
        }
    }

    @BeforeEach
    void copyTheFilesThatTheyServe() throws IOException {
        Files.createDirectory(folder.resolve("site"));
        Path errors = Files.createDirectory(folder.resolve("errors"));
        try (Stream<Path> pages = Files.list(Path.of("..", "examples", "errors"))) {
            for (Path page : pages.toList()) {
                Files.copy(page, errors.resolve(page.getFileName()));
            }
        }
    }

    @ParameterizedTest
    @MethodSource("examples")
    void areFineOnceTheirFilesAreThere(Path example) throws Exception {
        Path copy = copied(example);
        Config config = ((ConfigReader.Valid) ConfigReader.readFile(copy)).config();
        for (ListenerConfig listener : config.listeners()) {
            if (listener.tls() != null) {
                writeFiles(listener.tls());
            }
        }
        for (PoolConfig pool : config.pools()) {
            if (pool.upstream().tls() != null) {
                writeFiles(pool.upstream().tls());
            }
        }
        requireFine(copy);
    }

    @Test
    @Tag("lab")
    void areFineBesideTheFilesThatTheirScriptMakes() throws Exception {
        assumeThat(Path.of("/usr/bin/openssl")).exists();
        Path script = copied(Path.of("..", "examples", "make-certificates"));
        assertThat(script.toFile().setExecutable(true)).isTrue();
        Process run = new ProcessBuilder(script.toString())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("output").toFile())
                .start();
        assertThat(run.waitFor(1, TimeUnit.MINUTES)).isTrue();
        assertThat(run.exitValue())
                .as(() -> contentOf(folder.resolve("output").toFile()))
                .isZero();
        for (Path example : examples()) {
            requireFine(copied(example));
        }
    }

    private Path copied(Path file) throws IOException {
        return Files.copy(file, folder.resolve(file.getFileName()));
    }

    private static void requireFine(Path example) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit =
                Commands.execute(new PrintWriter(out, true), new PrintWriter(err, true), "check", example.toString());
        assertThat(err).hasToString("");
        assertThat(exit).isZero();
        assertThat(out.toString()).startsWith(example + ": fine, ");
    }

    private static void writeFiles(TlsConfig tls) throws Exception {
        for (CertificateFiles files : tls.certificates()) {
            writeFiles(files);
        }
        if (tls.clientAuth() != null) {
            write(tls.clientAuth().ca(), Certificates.authority().getCertificatePEM());
            write(tls.clientAuth().crl(), emptyList());
        }
    }

    private static void writeFiles(PoolTlsConfig tls) throws IOException {
        write(tls.ca(), Certificates.authority().getCertificatePEM());
        if (tls.certificate() != null) {
            writeFiles(tls.certificate());
        }
    }

    private static void writeFiles(CertificateFiles files) throws IOException {
        Path in = Files.createDirectories(files.chain().path().getParent());
        String name = files.chain().path().getFileName().toString().replace(".pem", "");
        assertThat(files.key().path()).isEqualTo(in.resolve(name + ".key"));
        Certificates.write(in, name, SERVER);
        write(files.passwordFile(), "secret\n");
    }

    private static void write(FileRef file, String text) throws IOException {
        if (file != null) {
            Files.createDirectories(file.path().getParent());
            Files.writeString(file.path(), text);
            file.path().toFile().setReadable(false, false);
            file.path().toFile().setReadable(true, true);
        }
    }

    private static String emptyList() throws Exception {
        X509Bundle authority = Certificates.authority();
        X509v2CRLBuilder list = new X509v2CRLBuilder(
                X500Name.getInstance(
                        authority.getCertificate().getSubjectX500Principal().getEncoded()),
                Date.from(Instant.now()));
        list.setNextUpdate(Date.from(Instant.now().plusSeconds(3600)));
        list.addCRLEntry(BigInteger.ONE, Date.from(Instant.now()), 0);
        byte[] der = list.build(new JcaContentSignerBuilder("SHA256withECDSA")
                        .build(authority.getKeyPair().getPrivate()))
                .getEncoded();
        return "-----BEGIN X509 CRL-----\n" + Base64.getMimeEncoder().encodeToString(der)
                + "\n-----END X509 CRL-----\n";
    }
}
