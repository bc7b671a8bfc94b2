package io.millrace.proxy.net.tls.keys;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.RSAPrivateCrtKeySpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyMatchTest {

    private static KeyPair generate(String algorithm, int bits) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(bits);
        return generator.generateKeyPair();
    }

    private static void assertNoMatch(PrivateKey key, KeyPair pair) {
        for (Provider provider : Provider.values()) {
            assertThat(KeyMatch.matches(key, pair.getPublic(), provider))
                    .as(provider.name())
                    .isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({"EC, 256", "EC, 384", "EC, 521", "RSA, 1024"})
    void aKeyMatchesOnlyItsOwnPublicKey(String algorithm, int bits) throws Exception {
        KeyPair pair = generate(algorithm, bits);

        assertThat(KeyMatch.boringSslConfirms(pair.getPrivate(), pair.getPublic()))
                .isTrue();
        assertThat(KeyMatch.matches(pair.getPrivate(), pair.getPublic(), Provider.JDK))
                .isTrue();
        assertNoMatch(generate("EC", 256).getPrivate(), pair);
        assertNoMatch(generate(algorithm, bits).getPrivate(), pair);
    }

    @Test
    void theSamePrivateValueOnAnotherCurveDoesNotMatch() throws Exception {
        KeyPair pair = generate("EC", 256);
        ECPrivateKeySpec moved = new ECPrivateKeySpec(
                ((ECPrivateKey) pair.getPrivate()).getS(),
                ((ECPrivateKey) generate("EC", 384).getPrivate()).getParams());

        assertNoMatch(KeyFactory.getInstance("EC").generatePrivate(moved), pair);
    }

    @Test
    void aDamagedRsaKeyDoesNotMatchAlthoughItsModulusIsRight() throws Exception {
        KeyPair pair = generate("RSA", 1024);
        RSAPrivateCrtKey key = (RSAPrivateCrtKey) pair.getPrivate();
        RSAPrivateCrtKeySpec damaged = new RSAPrivateCrtKeySpec(
                key.getModulus(),
                key.getPublicExponent(),
                key.getPrivateExponent(),
                key.getPrimeP(),
                key.getPrimeQ(),
                key.getPrimeExponentP().add(BigInteger.TWO),
                key.getPrimeExponentQ(),
                key.getCrtCoefficient());

        assertNoMatch(KeyFactory.getInstance("RSA").generatePrivate(damaged), pair);
    }
}
