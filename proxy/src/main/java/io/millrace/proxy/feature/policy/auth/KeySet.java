package io.millrace.proxy.feature.policy.auth;

import com.nimbusds.jose.JWSHeader;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The usable keys of one file or URL at one time. Immutable. */
@NullMarked
final class KeySet {
    static final KeySet EMPTY = new KeySet(List.of());
    static final String NO_USABLE_KEY = "no usable key (expected: a signature key of type RSA with 2048 bits or more,"
            + " P-256, P-384, P-521 or Ed25519; in a file, also oct with 256 bits or more)";

    /** Bounds the work for a token that names no key. */
    static final int MAX_CANDIDATES = 8;

    private final List<SigningKey> keys;
    private final Set<String> fingerprints = new HashSet<>();

    KeySet(List<SigningKey> keys) {
        this.keys = List.copyOf(keys);
        keys.forEach(key -> fingerprints.add(key.fingerprint()));
    }

    int size() {
        return keys.size();
    }

    boolean isEmpty() {
        return keys.isEmpty();
    }

    boolean contains(String fingerprint) {
        return fingerprints.contains(fingerprint);
    }

    boolean containsAll(KeySet other) {
        return fingerprints.containsAll(other.fingerprints);
    }

    boolean hasId(String id) {
        return keys.stream().anyMatch(key -> id.equals(key.id()));
    }

    /** The keys that may have signed a token with this header. */
    List<SigningKey> candidates(JWSHeader header) {
        return keys.stream()
                .filter(key -> key.fits(header))
                .limit(MAX_CANDIDATES)
                .toList();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof KeySet set && fingerprints.equals(set.fingerprints);
    }

    @Override
    public int hashCode() {
        return fingerprints.hashCode();
    }

    @Override
    public String toString() {
        return size() + " keys";
    }
}
