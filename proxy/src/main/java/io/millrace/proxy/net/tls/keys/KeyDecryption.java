package io.millrace.proxy.net.tls.keys;

import io.millrace.healthcheck.probe.Pem;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.Provider;
import java.util.HexFormat;
import java.util.List;
import org.bouncycastle.asn1.pkcs.EncryptedPrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.PBES2Parameters;
import org.bouncycastle.asn1.pkcs.PBKDF2Params;
import org.bouncycastle.asn1.pkcs.PKCS12PBEParams;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.bc.BcPEMDecryptorProvider;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.pkcs.jcajce.JcePKCSPBEInputDecryptorProviderBuilder;
import org.jspecify.annotations.NullMarked;

/**
 * The password-based encryption of keys and PKCS#12 contents, undone by Bouncy Castle.
 *
 * <p>Limits: {@value #MAX_ROUNDS} rounds. No scrypt, because a file could demand more memory than the heap has.
 */
@NullMarked
final class KeyDecryption {
    private static final int MAX_ROUNDS = 10_000_000;
    static final String WRONG_PASSWORD = "the password does not open it";
    private static final String UNSUPPORTED = "it is encrypted in a way that cannot be read";
    private static final String EXPECTED = " (expected: PBES2 with PBKDF2 and AES-CBC or DES-EDE3-CBC)";

    /** Never registered, so that it cannot replace an algorithm of the JDK. */
    private static final Provider PROVIDER = new BouncyCastleProvider();

    private KeyDecryption() {}

    /** Decrypts a PKCS#1 or SEC1 key by its {@code DEK-Info} header (RFC 1421). */
    static byte[] traditional(Pem.Block block, char[] password) throws MaterialException {
        String[] info = block.fields().getOrDefault("DEK-Info", "").split(",\\s*", 2);
        if (!info[0].matches("(AES-(128|192|256)|DES-EDE3)-CBC")) {
            throw new MaterialException(UNSUPPORTED + " (expected: AES-CBC or DES-EDE3-CBC)");
        }
        if (info.length < 2 || !info[1].matches("\\p{XDigit}{16}|\\p{XDigit}{32}")) {
            throw new MaterialException("its DEK-Info has no hexadecimal salt (expected: PEM as OpenSSL writes it)");
        }
        try {
            return new BcPEMDecryptorProvider(utf8Octets(password))
                    .get(info[0])
                    .decrypt(block.content(), HexFormat.of().parseHex(info[1]));
        } catch (IOException e) {
            throw new MaterialException(WRONG_PASSWORD, e);
        }
    }

    /** Decrypts an EncryptedPrivateKeyInfo (RFC 5958). */
    static byte[] pkcs8(byte[] encoded, char[] password) throws MaterialException {
        try {
            EncryptedPrivateKeyInfo info = EncryptedPrivateKeyInfo.getInstance(Pkcs12.sequence(encoded));
            return decrypt(info.getEncryptionAlgorithm(), info.getEncryptedData(), password);
        } catch (RuntimeException e) {
            throw new MaterialException("its content is not that of a private key (expected: encrypted PKCS#8)", e);
        }
    }

    /** Decrypts an ASN.1 sequence. Errors: {@link RuntimeException} for malformed parameters. */
    static byte[] decrypt(AlgorithmIdentifier algorithm, byte[] data, char[] password) throws MaterialException {
        BigInteger rounds = rounds(algorithm);
        if (rounds.signum() < 1 || rounds.compareTo(BigInteger.valueOf(MAX_ROUNDS)) > 0) {
            throw new MaterialException(
                    "its password is hashed too often or never (expected: 1 to " + MAX_ROUNDS + " rounds)");
        }
        boolean pbes1 = algorithm.getAlgorithm().equals(PKCSObjectIdentifiers.pbeWithMD5AndDES_CBC);
        // PKCS#12 encodes an empty password with or without its terminator. PBKDF2 treats one NUL as empty.
        for (char[] attempt : password.length == 0 ? List.of(new char[1], password) : List.of(password)) {
            try {
                byte[] clear = new JcePKCSPBEInputDecryptorProviderBuilder()
                        .setProvider(PROVIDER)
                        .build(pbes1 ? utf8Octets(attempt) : attempt)
                        .get(algorithm)
                        .getInputStream(new ByteArrayInputStream(data))
                        .readAllBytes();
                // One wrong password in 256 yields valid padding.
                Pkcs12.sequence(clear);
                return clear;
            } catch (OperatorCreationException e) {
                // Bouncy Castle's PBKDF2 also throws this for an empty password.
                if (attempt.length > 0) {
                    throw new MaterialException(UNSUPPORTED + EXPECTED, e);
                }
            } catch (IOException | MaterialException wrongPassword) {
                // Try the next encoding.
            }
        }
        throw new MaterialException(WRONG_PASSWORD);
    }

    private static BigInteger rounds(AlgorithmIdentifier algorithm) throws MaterialException {
        if (algorithm.getAlgorithm().equals(PKCSObjectIdentifiers.id_PBES2)) {
            var function =
                    PBES2Parameters.getInstance(algorithm.getParameters()).getKeyDerivationFunc();
            if (function.getAlgorithm().equals(PKCSObjectIdentifiers.id_PBKDF2)) {
                return PBKDF2Params.getInstance(function.getParameters()).getIterationCount();
            }
        } else if (algorithm.getAlgorithm().on(PKCSObjectIdentifiers.pkcs_12PbeIds)
                || algorithm.getAlgorithm().equals(PKCSObjectIdentifiers.pbeWithMD5AndDES_CBC)) {
            // Both have a salt and a count as their parameters.
            return PKCS12PBEParams.getInstance(algorithm.getParameters()).getIterations();
        }
        throw new MaterialException(UNSUPPORTED + EXPECTED);
    }

    /** OpenSSL hashes the password's UTF-8 bytes, and Bouncy Castle the low byte of each character. */
    private static char[] utf8Octets(char[] password) {
        return new String(new String(password).getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1)
                .toCharArray();
    }
}
