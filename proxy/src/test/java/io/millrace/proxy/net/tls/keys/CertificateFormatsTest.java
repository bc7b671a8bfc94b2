package io.millrace.proxy.net.tls.keys;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.healthcheck.probe.CaFile;
import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Security;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Certificate, key and CA files load in the forms that CAs, editors and other tools produce. */
class CertificateFormatsTest {
    private static X509Bundle root;
    private static X509Bundle intermediate;
    private static X509Bundle leaf;
    private static List<X509Certificate> chain;

    @TempDir
    private Path directory;

    private final Loading loading = new Loading();

    @BeforeAll
    static void issue() throws Exception {
        root = Certificates.newAuthority("root");
        intermediate = newIntermediate();
        leaf = Certificates.server(intermediate, CertificateBuilder.Algorithm.ecp256, "a.test");
        chain = List.of(leaf.getCertificate(), intermediate.getCertificate(), root.getCertificate());
    }

    private static X509Bundle newIntermediate() throws Exception {
        return new CertificateBuilder()
                .ecp256()
                .subject("CN=intermediate")
                .setIsCertificateAuthority(true)
                .buildIssuedBy(root);
    }

    @Test
    void blocksLoadInAnyOrderWithAnySeparator() throws IOException {
        List<String> separators = List.of("", "\n", "\n\ufeff", "\ufeff", "\nsubject=CN = a.test\n\n");
        for (int seed = 0; seed < 40; seed++) {
            Random random = new Random(seed);
            List<String> blocks = new ArrayList<>(List.of(
                    leaf.getPrivateKeyPEM(),
                    leaf.getCertificatePEM(),
                    intermediate.getCertificatePEM(),
                    root.getCertificatePEM()));
            blocks.add(blocks.get(random.nextInt(blocks.size())));
            Collections.shuffle(blocks, random);
            StringBuilder text = new StringBuilder();
            blocks.forEach(block -> text.append(separators.get(random.nextInt(separators.size())))
                    .append(block.strip()));
            byte[] file = text.toString()
                    .replaceAll("\r?\n", random.nextBoolean() ? "\n" : "\r\n")
                    .getBytes(UTF_8);

            assertThat(load(file, null).chain()).as("seed %d", seed).isEqualTo(chain);
            assertThat(CaFile.refusalOrNull(write("ca", file).path()))
                    .as("seed %d", seed)
                    .isNull();
        }
        assertThat(loading.warnings()).noneMatch(warning -> warning.contains("ignoring"));
    }

    @Test
    void utf16IsRefusedWithItsName() throws IOException {
        byte[] file = root.getCertificatePEM().getBytes(StandardCharsets.UTF_16);

        assertThat(catchThrowable(() -> CertificateFormats.blocks(file, null))).hasMessageContaining("UTF-16");
        assertThat(CaFile.refusalOrNull(write("ca", file).path())).contains("UTF-16");
    }

    @Test
    void theSignatureDecidesBetweenIssuersOfOneName() throws Exception {
        String file = leaf.getPrivateKeyPEM()
                + newIntermediate().getCertificatePEM()
                + root.getCertificatePEM()
                + leaf.getCertificatePathPEM();

        assertThat(load(file.getBytes(UTF_8), null).chain()).isEqualTo(chain);
        assertThat(loading.warnings()).anyMatch(warning -> warning.contains("ignoring 1 certificate"));
    }

    @ParameterizedTest
    @CsvSource({
        "openssl3, secret",
        "legacy, secret",
        "keytool, secret",
        "utf8, gehëim",
        "legacy-utf8, gehëim",
        "empty,",
        "empty, ''",
        "legacy-empty,",
        "clear,"
    })
    void pkcs12Loads(String name, String password) throws IOException {
        assertThat(load(pkcs12(name), password).chain())
                .extracting(Chain::commonNameOrNull)
                .containsExactly("localhost", "intermediate", "root");
    }

    @Test
    void pkcs12InBerLoads() throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12", new BouncyCastleProvider());
        store.load(null, null);
        store.setKeyEntry("a", leaf.getKeyPair().getPrivate(), null, leaf.getCertificatePathWithRoot());
        byte[] file = bytes(store, "secret");

        assertThat(file).startsWith(0x30, 0x80);
        assertThat(load(file, "secret").chain()).isEqualTo(chain);
    }

    @ParameterizedTest
    @CsvSource({
        "openssl3, wrong, the password does not open it",
        "legacy, wrong, the password does not open it",
        "openssl3, , it is PKCS#12 with a password (expected: password-file",
        "legacy, , it is PKCS#12 with a password (expected: password-file",
        "ca-openssl, , it has no private key"
    })
    void pkcs12IsRefusedWithTheReason(String name, String password, String reason) throws IOException {
        assertThat(load(pkcs12(name), password)).isNull();
        assertThat(loading.problems()).singleElement().asString().contains(reason);
    }

    @Test
    void damagedPkcs12NeverEndsInAnUnexpectedException() throws IOException {
        byte[] whole = pkcs12("clear");
        for (int seed = 0; seed < 2000; seed++) {
            Random random = new Random(seed);
            byte[] file = seed % 4 == 0 ? Arrays.copyOf(whole, random.nextInt(whole.length) + 1) : whole.clone();
            file[random.nextInt(file.length)] = (byte) random.nextInt();
            Throwable thrown = catchThrowable(() -> CertificateFormats.blocks(file, null));

            assertThat(thrown == null || thrown instanceof MaterialException)
                    .as("seed %d: %s", seed, thrown)
                    .isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource({"3080, 70", "3080, 100000", "3080020103, 70", "3080020103, 100000"})
    void deepNestingIsRefused(String start, int depth) {
        byte[] file = HexFormat.of().parseHex(start + "3080".repeat(depth) + "0000".repeat(depth + 1));

        assertThat(catchThrowable(() -> CertificateFormats.blocks(file, null)))
                .isInstanceOf(MaterialException.class)
                .hasMessageContaining("nested too deeply");
    }

    @Test
    void decryptionRegistersNoProvider() throws Exception {
        assertThat(Chain.certificates(pkcs12("legacy"), "secret".toCharArray())).hasSize(3);
        assertThat(Security.getProvider(BouncyCastleProvider.PROVIDER_NAME)).isNull();
    }

    @Test
    void derAndPkcs7Load() throws Exception {
        byte[] pkcs7 =
                CertificateFactory.getInstance("X.509").generateCertPath(chain).getEncoded("PKCS7");
        FileRef key = write("key", leaf.getKeyPair().getPrivate().getEncoded());

        assertThat(Identity.loadOrNull(new CertificateFiles(write("p7b", pkcs7), key, null, null), loading)
                        .chain())
                .isEqualTo(chain);
        assertThat(Chain.certificates(root.getCertificate().getEncoded())).containsExactly(root.getCertificate());
    }

    @Test
    void aTrustStoreLoadsOnlyWithoutAPassword() throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setCertificateEntry("root", root.getCertificate());
        FileRef open = write("open", bytes(store, ""));
        FileRef locked = write("locked", bytes(store, "secret"));

        assertThat(Trust.loadOrNull(open, null, null, loading).authorities()).containsExactly(root.getCertificate());
        assertThat(Chain.certificates(pkcs12("ca-openssl"))).hasSize(1);
        assertThat(CaFile.refusalOrNull(open.path())).isNull();
        assertThat(Trust.loadOrNull(locked, null, null, loading)).isNull();
        assertThat(loading.problems()).singleElement().asString().contains("openssl pkcs12 -nokeys");
        assertThat(CaFile.refusalOrNull(locked.path())).contains("needs a password");
    }

    @Test
    void jksIsRefusedWithTheCommandThatConvertsIt() throws Exception {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);

        assertThat(load(bytes(store, "secret"), "secret")).isNull();
        assertThat(loading.problems()).singleElement().asString().contains("JKS", "keytool -importkeystore");
    }

    @Test
    void aCertificateWithoutItsKeyPointsToTheKeySetting() throws IOException {
        assertThat(load(leaf.getCertificatePEM().getBytes(UTF_8), null)).isNull();
        assertThat(loading.problems()).singleElement().asString().contains("no private key", "name it with key");
    }

    private Identity load(byte[] certificateAndKey, String password) throws IOException {
        FileRef file = write("site", certificateAndKey);
        FileRef passwordFile = password == null ? null : write("password", (password + "\n").getBytes(UTF_8));
        return Identity.loadOrNull(new CertificateFiles(file, file, passwordFile, null), loading);
    }

    private FileRef write(String name, byte[] content) throws IOException {
        return new FileRef(Files.write(directory.resolve(name), content), new Origin("lb.yaml", 1, 1, name));
    }

    private static byte[] bytes(KeyStore store, String password) throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        store.store(out, password.toCharArray());
        return out.toByteArray();
    }

    private static byte[] pkcs12(String name) throws IOException {
        try (InputStream in = CertificateFormatsTest.class.getResourceAsStream("pkcs12/" + name + ".p12")) {
            return in.readAllBytes();
        }
    }
}
