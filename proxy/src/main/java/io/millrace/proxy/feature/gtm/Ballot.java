package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.model.AddressId;
import io.millrace.healthcheck.Health;
import io.millrace.sessionsync.key.Mix;
import io.millrace.sessionsync.shared.NodeReports;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One node's check results for all its addresses, in two reports. The roll lists the addresses and changes only with a
 * reload. The votes take two bits for each address, so a change costs 2.5 kB for 10,000 addresses.
 *
 * <pre>
 *   roll   the hash of each address, 8 bytes, ascending
 *   votes  the hash of the roll, 8 bytes; then 2 bits for each address: 0 unknown, 1 up, 2 degraded, 3 down
 * </pre>
 */
@NullMarked
final class Ballot {

    /** Further addresses get no votes from other nodes. */
    static final int MAX_ADDRESSES = NodeReports.MAX_BYTES / Long.BYTES;

    private static final List<Health> CODES = List.of(Health.UNKNOWN, Health.UP, Health.DEGRADED, Health.DOWN);
    private static final int PER_BYTE = 4;

    private final long[] roll;
    private final byte[] votes;

    private Ballot(long[] roll) {
        this.roll = roll;
        this.votes = new byte[(roll.length + PER_BYTE - 1) / PER_BYTE];
    }

    static Ballot of(Map<AddressId, Health> results) {
        Ballot ballot = new Ballot(results.keySet().stream()
                .mapToLong(Ballot::hash)
                .sorted()
                .limit(MAX_ADDRESSES)
                .toArray());
        results.forEach((address, health) -> {
            int index = Arrays.binarySearch(ballot.roll, hash(address));
            if (index >= 0) {
                ballot.votes[index / PER_BYTE] |= (byte) (CODES.indexOf(health) << shift(index));
            }
        });
        return ballot;
    }

    /** Returns null unless the two reports belong together. */
    static @Nullable Ballot decode(ByteBuffer rollReport, ByteBuffer votesReport) {
        long[] roll = new long[rollReport.remaining() / Long.BYTES];
        rollReport.asLongBuffer().get(roll);
        Ballot ballot = new Ballot(roll);
        if (votesReport.remaining() < Long.BYTES + ballot.votes.length || votesReport.getLong(0) != ballot.rollHash()) {
            return null;
        }
        votesReport.get(Long.BYTES, ballot.votes);
        return ballot;
    }

    byte[] rollReport() {
        ByteBuffer report = ByteBuffer.allocate(roll.length * Long.BYTES);
        report.asLongBuffer().put(roll);
        return report.array();
    }

    byte[] votesReport() {
        return ByteBuffer.allocate(Long.BYTES + votes.length)
                .putLong(rollHash())
                .put(votes)
                .array();
    }

    /** The vote on the address with this {@link #hash}; UNKNOWN if the node does not check it or has no result yet. */
    Health vote(long hash) {
        int index = Arrays.binarySearch(roll, hash);
        return index < 0 ? Health.UNKNOWN : CODES.get((votes[index / PER_BYTE] >> shift(index)) & 3);
    }

    /** The same ballot with only its UP votes. */
    Ballot withoutFailures() {
        Ballot masked = new Ballot(roll);
        for (int index = 0; index < roll.length; index++) {
            if (vote(roll[index]) == Health.UP) {
                masked.votes[index / PER_BYTE] |= (byte) (CODES.indexOf(Health.UP) << shift(index));
            }
        }
        return masked;
    }

    static long hash(AddressId address) {
        return Mix.of(Mix.name(address.pool()), Mix.name(address.address()));
    }

    private long rollHash() {
        return Arrays.stream(roll).reduce(0, Mix::of);
    }

    private static int shift(int index) {
        return 2 * (index % PER_BYTE);
    }
}
