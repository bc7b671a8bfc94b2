package io.millrace.proxy.node;

import io.millrace.proxy.backend.session.Secrets;
import java.io.IOException;
import java.nio.ByteBuffer;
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
 * <p>The names of the components are part of the stored file and the upgrade message.
 *
 * <p>Limits: {@value #MAX_SECRETS} secrets: half are the oldest, which sign or have signed longest, and half the newest.
 * Each costs an HMAC for each endpoint when a pool is built, and nothing in a request.
 */
@NullMarked
record SecretRing(List<Entry> secrets) {
    static final int MAX_SECRETS = 16;

    private static final byte REPORT_VERSION = 1;
    private static final int SECRET_BYTES = 32;
    private static final int ENTRY_BYTES = Long.BYTES + SECRET_BYTES;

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

    /** The version, then each time and secret. Not JSON: Jackson would cost every node of a cluster 9 MB. */
    byte[] toReport() {
        ByteBuffer out = ByteBuffer.allocate(1 + secrets.size() * ENTRY_BYTES).put(REPORT_VERSION);
        secrets.forEach(
                each -> out.putLong(each.createdMillis()).put(HexFormat.of().parseHex(each.secret())));
        return out.array();
    }

    static SecretRing ofReport(ByteBuffer report) throws IOException {
        if (report.remaining() % ENTRY_BYTES != 1 || report.get() != REPORT_VERSION) {
            throw new IOException("damaged or of another format (expected: version " + REPORT_VERSION + ")");
        }
        SecretRing ring = EMPTY;
        for (byte[] secret = new byte[SECRET_BYTES]; report.hasRemaining(); ) {
            long createdMillis = report.getLong();
            report.get(secret);
            ring = ring.merge(of(createdMillis, secret));
        }
        return ring;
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
