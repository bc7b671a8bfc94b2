package io.millrace.proxy.net.tls.keys;

import io.millrace.healthcheck.probe.Pem;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * The reader of a certificate and key that somebody other than the node's operator supplies.
 *
 * <p>Limits: sizes are checked before any arithmetic. Errors: messages quote nothing of the input, and have no cause.
 */
@NullMarked
public final class UntrustedPem {
    private static final int MAX_PEM_BYTES = 64 << 10;
    private static final int MAX_CA_BYTES = 256 << 10;
    private static final int MAX_CRL_BYTES = 1 << 20;
    private static final int MAX_CERTIFICATES = 16;
    private static final int MIN_RSA_BITS = 2048;
    private static final int MAX_RSA_BITS = 8192;

    /** Fits the largest RSA key, and bounds its other numbers. */
    private static final int MAX_KEY_BYTES = 5 << 10;

    private UntrustedPem() {}

    public static PrivateKey key(byte[] pem) throws MaterialException {
        Pem.Block block = blocks(pem, "private key", MAX_PEM_BYTES).get(0);
        if (block.label().startsWith("ENCRYPTED") || block.fields().containsKey("DEK-Info")) {
            throw new MaterialException("the private key is encrypted (expected: a key without a password)");
        }
        String unsupported = "the private key is malformed or unsupported (expected: RSA with " + MIN_RSA_BITS + " to "
                + MAX_RSA_BITS + " bits, or ECDSA on P-256, P-384 or P-521)";
        PrivateKey key;
        try {
            key = PrivateKeys.key(block, null);
        } catch (MaterialException | RuntimeException mayQuoteInput) {
            throw new MaterialException(unsupported);
        }
        if (block.content().length > MAX_KEY_BYTES
                || (key instanceof RSAKey rsa
                        && (rsa.getModulus().bitLength() < MIN_RSA_BITS
                                || rsa.getModulus().bitLength() > MAX_RSA_BITS))) {
            throw new MaterialException(unsupported);
        }
        return key;
    }

    /** The certificate of the key, followed by its issuers. */
    public static List<X509Certificate> chain(byte[] pem, PrivateKey key) throws MaterialException {
        List<X509Certificate> chain = chainOf(key, certificates(pem));
        if (chain.isEmpty()) {
            throw new MaterialException("the private key does not match the certificate, or TLS cannot use it");
        }
        boolean[] usage = chain.get(0).getKeyUsage();
        if (usage != null && !usage[0] && !(key instanceof RSAKey)) {
            throw new MaterialException("the certificate's key usage lacks digitalSignature, which ECDSA needs");
        }
        return chain;
    }

    private static List<X509Certificate> chainOf(PrivateKey key, List<X509Certificate> certificates) {
        Provider provider = Provider.choose();
        try {
            List<X509Certificate> chain = ChainOrder.chainOf(key, certificates, provider);
            // The JDK signs with some keys that BoringSSL would refuse in each handshake.
            boolean usable = !chain.isEmpty()
                    && (provider == Provider.JDK
                            || KeyMatch.boringSslConfirms(key, chain.get(0).getPublicKey()));
            return usable ? chain : List.of();
        } catch (RuntimeException invalidNumbers) {
            return List.of();
        }
    }

    private static List<X509Certificate> certificates(byte[] pem) throws MaterialException {
        List<Pem.Block> blocks = blocks(pem, "certificate", MAX_PEM_BYTES);
        if (blocks.size() > MAX_CERTIFICATES) {
            throw new MaterialException(
                    "the chain has " + blocks.size() + " certificates (expected: at most " + MAX_CERTIFICATES + ")");
        }
        return certificates(blocks);
    }

    /** A bundle of CAs; at least one. */
    public static List<X509Certificate> authorities(byte[] pem) throws MaterialException {
        return List.copyOf(certificates(blocks(pem, "certificate", MAX_CA_BYTES)));
    }

    /** At least one CRL. */
    public static List<X509CRL> revocations(byte[] pem) throws MaterialException {
        List<X509CRL> lists = new ArrayList<>();
        for (Pem.Block block : blocks(pem, "CRL", MAX_CRL_BYTES)) {
            try {
                lists.add(Chain.revocationList(requireDer(block.content())));
            } catch (MaterialException | GeneralSecurityException | RuntimeException mayQuoteInput) {
                throw new MaterialException("CRL " + (lists.size() + 1) + " is malformed (expected: X.509)");
            }
        }
        return lists;
    }

    public static X509Certificate certificate(byte[] der) throws MaterialException {
        try {
            return Chain.certificate(requireDer(der));
        } catch (MaterialException | RuntimeException mayQuoteInput) {
            throw new MaterialException("the certificate is malformed (expected: X.509)");
        }
    }

    /** The JDK follows the nesting of BER until the stack overflows. */
    private static byte[] requireDer(byte[] encoded) throws MaterialException {
        Der.take(ByteBuffer.wrap(encoded), Der.SEQUENCE);
        return encoded;
    }

    private static List<X509Certificate> certificates(List<Pem.Block> blocks) throws MaterialException {
        List<X509Certificate> certificates = new ArrayList<>();
        for (Pem.Block block : blocks) {
            try {
                certificates.add(certificate(block.content()));
            } catch (MaterialException malformed) {
                throw new MaterialException(
                        "certificate " + (certificates.size() + 1) + " is malformed (expected: X.509)");
            }
        }
        return certificates;
    }

    /** The blocks of one kind; at least one. */
    private static List<Pem.Block> blocks(byte[] pem, String kind, int maxBytes) throws MaterialException {
        if (pem.length > maxBytes) {
            throw new MaterialException(
                    "the " + kind + " has " + pem.length + " bytes (expected: at most " + maxBytes + ")");
        }
        List<Pem.Block> blocks;
        try {
            blocks = CertificateFormats.pemBlocks(pem).stream()
                    .filter(block -> block.label().endsWith(kind.toUpperCase(Locale.ROOT)))
                    .toList();
        } catch (MaterialException mayQuoteInput) {
            throw new MaterialException("the " + kind + " is malformed (expected: PEM)");
        }
        if (blocks.isEmpty()) {
            throw new MaterialException("there is no " + kind + " (expected: one in PEM)");
        }
        return blocks;
    }
}
