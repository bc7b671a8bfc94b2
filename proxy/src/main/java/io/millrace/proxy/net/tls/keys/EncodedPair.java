package io.millrace.proxy.net.tls.keys;

import io.millrace.proxy.net.tls.hello.EcCurve;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A checked certificate chain and its key, with the leaf and the key in DER. The JDK's objects for those two take several
 * times the heap, and handshakes over TCP with BoringSSL do not need them. Issuers stay objects, which the JDK shares.
 *
 * <p>Threading: any.
 */
@NullMarked
final class EncodedPair {
    final byte[] leaf;
    final List<X509Certificate> issuers;

    /** In PKCS#8. */
    final byte[] key;

    /** Null for RSA. */
    final @Nullable EcCurve curve;

    final Validity validity;

    private volatile @Nullable Parsed parsed;

    record Parsed(List<X509Certificate> chain, PrivateKey key) {}

    private EncodedPair(List<X509Certificate> chain, PrivateKey key) {
        this.leaf = ClientCertificate.encoded(chain.getFirst());
        this.issuers = List.copyOf(chain.subList(1, chain.size()));
        this.key = key.getEncoded();
        this.curve = EcCurve.ofOrNull(key);
        this.validity = Validity.of(chain.getFirst());
    }

    static EncodedPair of(List<X509Certificate> chain, PrivateKey key) {
        return new EncodedPair(chain, key);
    }

    /** For objects that stay in memory anyway. */
    static EncodedPair keeping(List<X509Certificate> chain, PrivateKey key) {
        EncodedPair pair = new EncodedPair(chain, key);
        pair.parsed = new Parsed(chain, key);
        return pair;
    }

    /** Threads that race here each parse a copy, and none waits. */
    Parsed parsed() {
        Parsed known = parsed;
        if (known == null) {
            try {
                known = new Parsed(
                        Stream.concat(Stream.of(Chain.certificate(leaf)), issuers.stream())
                                .toList(),
                        PrivateKeys.pkcs8(key));
            } catch (MaterialException e) {
                throw new IllegalStateException("cannot parse a certificate or key a second time", e);
            }
            parsed = known;
        }
        return known;
    }
}
