package io.millrace.proxy.net.tls.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.pkcs.EncryptedPrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.EncryptionScheme;
import org.bouncycastle.asn1.pkcs.KeyDerivationFunc;
import org.bouncycastle.asn1.pkcs.PBES2Parameters;
import org.bouncycastle.asn1.pkcs.PBKDF2Params;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PKCS8Generator;
import org.bouncycastle.openssl.jcajce.JcaMiscPEMGenerator;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8EncryptorBuilder;
import org.bouncycastle.openssl.jcajce.JcePEMEncryptorBuilder;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemObjectGenerator;
import org.bouncycastle.util.io.pem.PemWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Private keys in all the forms that OpenSSL has written them in; written here by another library. */
class PrivateKeysTest {

    private static final char[] PASSWORD = "correct horse ä".toCharArray();

    /** The password in UTF-8, as a file has it, for a library that takes each character for one octet. */
    private static final char[] PASSWORD_OCTETS = new String(
                    new String(PASSWORD).getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1)
            .toCharArray();

    private static final BouncyCastleProvider BOUNCY_CASTLE = new BouncyCastleProvider();
    private static final KeyPair RSA = Certificates.rsa("a.example").getKeyPair();
    private static final KeyPair P256 = keys(Algorithm.ecp256);
    private static final KeyPair P384 = keys(Algorithm.ecp384);

    private static KeyPair keys(Algorithm algorithm) {
        try {
            return algorithm.generateKeyPair(new SecureRandom());
        } catch (java.security.GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    static Stream<PrivateKey> keys() {
        return Stream.of(RSA, P256, P384).map(KeyPair::getPrivate);
    }

    @ParameterizedTest
    @MethodSource("keys")
    void aKeyIsReadInItsClearForms(PrivateKey key) throws Exception {
        PrivateKeyInfo info = PrivateKeyInfo.getInstance(key.getEncoded());

        assertThat(secret(read(pem(new PKCS8Generator(info, null)), null))).isEqualTo(secret(key));
        assertThat(secret(read(pem(new JcaMiscPEMGenerator(other(key))), null))).isEqualTo(secret(key));
    }

    @ParameterizedTest
    @MethodSource("keys")
    void aKeyInPkcs8IsOpenedByItsPassword(PrivateKey key) throws Exception {
        for (var cipher : List.of(
                PKCS8Generator.AES_128_CBC,
                PKCS8Generator.AES_192_CBC,
                PKCS8Generator.AES_256_CBC,
                PKCSObjectIdentifiers.des_EDE3_CBC)) {
            for (var hash : Stream.of(
                            PKCSObjectIdentifiers.id_hmacWithSHA1,
                            PKCSObjectIdentifiers.id_hmacWithSHA224,
                            PKCSObjectIdentifiers.id_hmacWithSHA256,
                            PKCSObjectIdentifiers.id_hmacWithSHA384,
                            PKCSObjectIdentifiers.id_hmacWithSHA512)
                    .toList()) {
                var builder = new JceOpenSSLPKCS8EncryptorBuilder(cipher)
                        .setProvider(BOUNCY_CASTLE)
                        .setPRF(new AlgorithmIdentifier(hash, org.bouncycastle.asn1.DERNull.INSTANCE))
                        .setPassword("swordfish".toCharArray());
                String pem = pem(new PKCS8Generator(PrivateKeyInfo.getInstance(key.getEncoded()), builder.build()));

                assertThat(pem).contains("ENCRYPTED PRIVATE KEY");
                assertThat(secret(read(pem, "swordfish".toCharArray()))).isEqualTo(secret(key));
            }
        }
    }

    @Test
    void aPasswordThatIsHashedForHoursIsRefused() throws Exception {
        for (int rounds : List.of(0, -32_767, 10_000_001)) {
            var parameters = new PBES2Parameters(
                    new KeyDerivationFunc(PKCSObjectIdentifiers.id_PBKDF2, new PBKDF2Params(new byte[8], rounds)),
                    new EncryptionScheme(PKCS8Generator.AES_128_CBC, new DEROctetString(new byte[16])));
            byte[] changed = new EncryptedPrivateKeyInfo(
                            new AlgorithmIdentifier(PKCSObjectIdentifiers.id_PBES2, parameters), new byte[16])
                    .getEncoded();

            assertThatThrownBy(() -> read(pem(() -> new PemObject("ENCRYPTED PRIVATE KEY", changed)), PASSWORD))
                    .hasMessage("its password is hashed too often or never (expected: 1 to 10000000 rounds)");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"AES-128-CBC", "AES-192-CBC", "AES-256-CBC", "DES-EDE3-CBC"})
    void aKeyInAnOldFormIsOpenedByItsPassword(String cipher) throws Exception {
        for (PrivateKey key : keys().toList()) {
            String pem = oldPem(key, cipher);

            assertThat(pem).contains("Proc-Type: 4,ENCRYPTED");
            assertThat(secret(read(pem, PASSWORD))).isEqualTo(secret(key));
        }
    }

    private static String oldPem(PrivateKey key, String cipher) throws Exception {
        var encryptor = new JcePEMEncryptorBuilder(cipher).setProvider(BOUNCY_CASTLE);
        return pem(new JcaMiscPEMGenerator(other(key), encryptor.build(PASSWORD)));
    }

    @Test
    void theParametersOfACurveBeforeItsKeyAreNoKey() throws Exception {
        String parameters = "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";

        assertThat(secret(read(parameters + pem(new JcaMiscPEMGenerator(other(P256.getPrivate()))), null)))
                .isEqualTo(secret(P256.getPrivate()));
    }

    @Test
    void aWrongPasswordIsToldFromNone() throws Exception {
        String old = oldPem(RSA.getPrivate(), "AES-256-CBC");
        var builder = new JceOpenSSLPKCS8EncryptorBuilder(PKCS8Generator.AES_256_CBC)
                .setProvider(BOUNCY_CASTLE)
                .setPassword(PASSWORD_OCTETS);
        String pkcs8 = pem(
                new PKCS8Generator(PrivateKeyInfo.getInstance(RSA.getPrivate().getEncoded()), builder.build()));

        for (String pem : Stream.of(old, pkcs8).toList()) {
            assertThatThrownBy(() -> read(pem, null)).hasMessage("it is encrypted (expected: password-file beside it)");
        }
        assertThat(secret(read(pkcs8, PASSWORD))).isEqualTo(secret(RSA.getPrivate()));
        assertThatThrownBy(() -> read(pkcs8, "wrong".toCharArray())).hasMessage("the password does not open it");
    }

    @ParameterizedTest
    @EnumSource(
            value = Algorithm.class,
            names = {"ed25519", "ed448"})
    void aKeyOfAnotherKindIsRefused(Algorithm algorithm) {
        PrivateKey key = keys(algorithm).getPrivate();

        assertThatThrownBy(() ->
                        read(pem(new PKCS8Generator(PrivateKeyInfo.getInstance(key.getEncoded()), null)), null))
                .hasMessage(
                        "its private key is of another kind (expected: an RSA or EC key as PKCS#8, PKCS#1 or SEC1)");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "-----BEGIN PRIVATE KEY-----",
                "-----BEGIN PRIVATE KEY-----\n!!!\n-----END PRIVATE KEY-----",
                "-----BEGIN PRIVATE KEY-----\nMAA=\n-----END RSA PRIVATE KEY-----",
                "-----BEGIN PRIVATE KEY-----\n-----END PRIVATE KEY-----",
                "-----BEGIN OPENSSH PRIVATE KEY-----\nMAA=\n-----END OPENSSH PRIVATE KEY-----",
                "-----BEGIN RSA PRIVATE KEY-----\nMAA=\n-----END RSA PRIVATE KEY-----",
                "-----BEGIN EC PRIVATE KEY-----\nMAA=\n-----END EC PRIVATE KEY-----",
                "-----BEGIN EC PRIVATE KEY-----\nMIT/////\n-----END EC PRIVATE KEY-----",
                "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: RC2-CBC,00\n\nMAA=\n-----END RSA PRIVATE KEY-----",
                "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,zz\n\nMAA=\n-----END RSA PRIVATE KEY-----",
                "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nMAA=\n-----END RSA PRIVATE KEY-----",
                "-----BEGIN ENCRYPTED PRIVATE KEY-----\nMAA=\n-----END ENCRYPTED PRIVATE KEY-----"
            })
    void whatIsNoKeyIsRefused(String pem) {
        assertThatThrownBy(() -> read(pem, PASSWORD)).isInstanceOf(MaterialException.class);
    }

    @Test
    void noDamageToAKeyLeadsToAnythingButARefusalOrAKey() {
        long seed = 20_260_101;
        Random random = new Random(seed);
        byte[] whole = Certificates.ecdsa("a.example").getPrivateKeyPEM().getBytes(StandardCharsets.US_ASCII);
        for (int round = 0; round < 2_000; round++) {
            byte[] damaged = whole.clone();
            for (int change = 0; change <= random.nextInt(3); change++) {
                damaged[random.nextInt(damaged.length)] = (byte) random.nextInt(256);
            }
            try {
                assertThat(PrivateKeys.read(damaged, null)).isNotNull();
            } catch (MaterialException refused) {
                assertThat(refused).as("seed " + seed + ", round " + round).hasMessageNotContaining("null");
            }
        }
    }

    /** The same key of the other library, which says the curve inside the key as OpenSSL does. */
    private static PrivateKey other(PrivateKey key) throws Exception {
        return KeyFactory.getInstance(key.getAlgorithm(), BOUNCY_CASTLE)
                .generatePrivate(new PKCS8EncodedKeySpec(key.getEncoded()));
    }

    /** What makes a key that key, whatever it was read from. */
    private static Object secret(PrivateKey key) {
        return key instanceof ECPrivateKey ec
                ? List.of(ec.getS(), ec.getParams().getOrder())
                : List.of(((RSAPrivateCrtKey) key).getModulus(), ((RSAPrivateCrtKey) key).getPrimeP());
    }

    private static PrivateKey read(String pem, char[] password) throws MaterialException {
        return PrivateKeys.read(pem.getBytes(StandardCharsets.US_ASCII), password);
    }

    private static String pem(PemObjectGenerator content) throws Exception {
        StringWriter text = new StringWriter();
        try (PemWriter writer = new PemWriter(text)) {
            writer.writeObject(content);
        }
        return text.toString();
    }
}
