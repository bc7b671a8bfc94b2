package io.millrace.proxy.node;

import io.millrace.proxy.backend.session.Secrets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The generated cookie secrets that a node accepts, oldest first. The oldest signs, so a node that joins changes no
 * client's cookie. Merges give the same ring in any order, so the nodes of a cluster agree without a leader.
 *
 * <p>The names of the components are part of the stored file, the cluster report and the upgrade message.
 *
 * <p>Limits: {@value #MAX_SECRETS} secrets: half are the oldest, which sign or have signed longest, and half the newest.
 * Each costs an HMAC for each endpoint when a pool is built, and nothing in a request.
 */
@NullMarked
record SecretRing(List<Entry> secrets) {
    static final int MAX_SECRETS = 16;

    private static final Comparator<Entry> OLDEST_FIRST =
            Comparator.comparingLong(Entry::createdMillis).thenComparing(Entry::secret);

    static final SecretRing EMPTY = new SecretRing(List.of());

    /**
     * One secret.
     *
     * @param createdMillis since the Unix epoch; 0 if unknown
     * @param secret 32 bytes in hexadecimal
     */
    record Entry(long createdMillis, String secret) {
        Entry {
            if (!secret.matches("\\p{XDigit}{64}")) {
                throw new IllegalArgumentException("malformed secret (expected: 64 hexadecimal digits)");
            }
        }

        @Override
        public String toString() {
            return "secret of " + createdMillis;
        }
    }

    SecretRing {
        List<Entry> all =
                new ArrayList<>(secrets.stream().distinct().sorted(OLDEST_FIRST).toList());
        if (all.size() > MAX_SECRETS) {
            all.subList(MAX_SECRETS / 2, all.size() - MAX_SECRETS / 2).clear();
        }
        secrets = List.copyOf(all);
    }

    static SecretRing of(long createdMillis, byte[] secret) {
        return new SecretRing(List.of(new Entry(createdMillis, HexFormat.of().formatHex(secret))));
    }

    SecretRing merge(SecretRing other) {
        return new SecretRing(
                Stream.concat(secrets.stream(), other.secrets.stream()).toList());
    }

    /** Not for an empty ring. */
    Secrets keys() {
        return Secrets.of(secrets.stream()
                .map(Entry::secret)
                .distinct()
                .map(HexFormat.of()::parseHex)
                .toList());
    }
}
