package io.millrace.proxy.testing.tls;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;

/**
 * Certificates made for one run of the tests: an authority, what it has issued, and the PEM files of both.
 *
 * <p>Threading: any thread. What {@link #authority()} returns is one for the whole process, so that a test which only
 * needs some trust makes no keys.
 */
public final class Certificates {

    private static final Duration VALIDITY = Duration.ofDays(365);

    private Certificates() {}

    /** The files of one certificate: its chain without the root, and its key, which nobody else may read. */
    public record PemFiles(Path chain, Path key) {}

    /** The authority that tests trust. */
    public static X509Bundle authority() {
        return Shared.AUTHORITY;
    }

    /** An authority of its own, which nobody trusts yet. */
    public static X509Bundle newAuthority(String commonName) {
        return made(() -> authorityBuilder(commonName).buildSelfSigned());
    }

    /** A CA below {@code issuer}. */
    public static X509Bundle intermediate(X509Bundle issuer, String commonName) {
        return made(() -> authorityBuilder(commonName).buildIssuedBy(issuer));
    }

    public static CertificateBuilder authorityBuilder(String commonName) {
        return builder("CN=" + commonName)
                .setIsCertificateAuthority(true)
                .setKeyUsage(true, CertificateBuilder.KeyUsage.keyCertSign, CertificateBuilder.KeyUsage.cRLSign);
    }

    /** An ECDSA certificate (P-256) of {@link #authority()} for a server of these names and IP addresses. */
    public static X509Bundle ecdsa(String... names) {
        return server(authority(), Algorithm.ecp256, names);
    }

    /**
     * An RSA certificate (2048 bits) of {@link #authority()} for a server of these names and IP addresses. All have the same
     * key, because generating one takes a second.
     */
    public static X509Bundle rsa(String... names) {
        return made(() ->
                serverBuilder(Algorithm.rsa2048, names).keyPair(SharedRsa.KEYS).buildIssuedBy(authority()));
    }

    /** A certificate for a server of these names (wildcards too) and IP addresses; the first is its common name as well. */
    public static X509Bundle server(X509Bundle issuer, Algorithm algorithm, String... names) {
        return made(() -> serverBuilder(algorithm, names).buildIssuedBy(issuer));
    }

    /** As {@link #ecdsa}, but valid between two days, counted from now. */
    public static X509Bundle dated(int firstDay, int lastDay, String... names) {
        Instant now = Instant.now();
        return made(() -> serverBuilder(Algorithm.ecp256, names)
                .notBefore(now.plus(Duration.ofDays(firstDay)))
                .notAfter(now.plus(Duration.ofDays(lastDay)))
                .buildIssuedBy(authority()));
    }

    /** A P-521 key pair, which {@link Algorithm} lacks. */
    public static KeyPair p521() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(521);
        return generator.generateKeyPair();
    }

    /** What {@link #server} builds from, for a test that wants other dates or extensions. */
    public static CertificateBuilder serverBuilder(Algorithm algorithm, String... names) {
        GeneralName[] alternatives =
                Stream.of(names).map(Certificates::alternative).toArray(GeneralName[]::new);
        return builder("CN=" + names[0])
                .algorithm(algorithm)
                .addExtendedKeyUsageServerAuth()
                .addExtensionOctetString(
                        Extension.subjectAlternativeName.getId(), false, der(new GeneralNames(alternatives)));
    }

    private static GeneralName alternative(String name) {
        boolean address = Character.digit(name.charAt(0), 10) >= 0 || name.indexOf(':') >= 0;
        return new GeneralName(address ? GeneralName.iPAddress : GeneralName.dNSName, name);
    }

    private static byte[] der(GeneralNames names) {
        try {
            return names.getEncoded();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A certificate for a client; {@code subject} such as {@code CN=anna,O=Mill}. */
    public static X509Bundle client(X509Bundle issuer, String subject) {
        return client(issuer, subject, builder -> builder);
    }

    /** The same with another key or serial number. */
    public static X509Bundle client(X509Bundle issuer, String subject, UnaryOperator<CertificateBuilder> change) {
        return made(() ->
                change.apply(builder(subject).addExtendedKeyUsageClientAuth()).buildIssuedBy(issuer));
    }

    /** Writes {@code name.pem} and {@code name.key} (PKCS#8) into a folder. */
    public static PemFiles write(Path folder, String name, X509Bundle bundle) {
        Path chain = write(folder.resolve(name + ".pem"), bundle.getCertificatePathPEM());
        Path key = write(folder.resolve(name + ".key"), bundle.getPrivateKeyPEM());
        return new PemFiles(chain, onlyForOwner(key));
    }

    /** Writes the certificate of an authority as {@code name.pem} into a folder. */
    public static Path writeAuthority(Path folder, String name, X509Bundle authority) {
        return write(folder.resolve(name + ".pem"), authority.getCertificatePEM());
    }

    private static CertificateBuilder builder(String subject) {
        Instant now = Instant.now();
        return new CertificateBuilder()
                .ecp256()
                .subject(subject)
                .notBefore(now.minus(Duration.ofDays(1)))
                .notAfter(now.plus(VALIDITY));
    }

    private static Path write(Path file, String text) {
        try {
            return Files.writeString(file, text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Path onlyForOwner(Path file) {
        try {
            return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static X509Bundle made(Making making) {
        try {
            return making.make();
        } catch (Exception e) {
            throw new IllegalStateException("a certificate for a test could not be made", e);
        }
    }

    private interface Making {
        X509Bundle make() throws Exception;
    }

    private static final class SharedRsa {
        /** With this seed, the search for the two primes is short. With most others it takes seconds. */
        private static final long QUICK_SEED = 17;

        static final KeyPair KEYS = generate();

        private static KeyPair generate() {
            try {
                SecureRandom random = SecureRandom.getInstance("SHA1PRNG");
                random.setSeed(QUICK_SEED);
                return Algorithm.rsa2048.generateKeyPair(random);
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    private static final class Shared {
        static final X509Bundle AUTHORITY = newAuthority("Millrace test authority");
    }
}
