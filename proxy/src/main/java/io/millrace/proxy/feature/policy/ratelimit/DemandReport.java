package io.millrace.proxy.feature.policy.ratelimit;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The requests that a node has counted against cluster limits in its last rounds, newest first.
 *
 * <pre>
 *   report  version 1  {round 8  count 2  {limit 8  key 8  admitted 4  rejected 4}*}*
 * </pre>
 */
@NullMarked
record DemandReport(List<Round> rounds) {
    static final DemandReport EMPTY = new DemandReport(List.of());

    private static final byte VERSION = 1;
    private static final int ROUND_BYTES = 10;
    private static final int KEY_BYTES = 24;

    /** Both {@code limit} and {@code key} are keyed hashes. */
    record KeyDemand(long limit, long key, int admitted, int rejected) {}

    /** No two rounds of a node have the same {@code id}. */
    record Round(long id, List<KeyDemand> keys) {}

    byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(1
                + rounds.stream()
                        .mapToInt(
                                round -> ROUND_BYTES + KEY_BYTES * round.keys().size())
                        .sum());
        out.put(VERSION);
        for (Round round : rounds) {
            out.putLong(round.id()).putChar((char) round.keys().size());
            for (KeyDemand key : round.keys()) {
                out.putLong(key.limit())
                        .putLong(key.key())
                        .putInt(key.admitted())
                        .putInt(key.rejected());
            }
        }
        return out.array();
    }

    /**
     * Reads the rounds that are newer than {@code known}, or all if that is null or not among them. A report that is
     * malformed or of another version has none.
     */
    static DemandReport decode(ByteBuffer in, @Nullable Long known) {
        if (!in.hasRemaining() || in.get() != VERSION) {
            return EMPTY;
        }
        List<Round> rounds = new ArrayList<>();
        try {
            while (in.hasRemaining()) {
                long id = in.getLong();
                if (known != null && id == known) {
                    break;
                }
                List<KeyDemand> keys = new ArrayList<>();
                for (int left = in.getChar(); left > 0; left--) {
                    KeyDemand key = new KeyDemand(in.getLong(), in.getLong(), in.getInt(), in.getInt());
                    if (key.admitted() < 0 || key.rejected() < 0) {
                        return EMPTY;
                    }
                    keys.add(key);
                }
                rounds.add(new Round(id, keys));
            }
        } catch (BufferUnderflowException truncated) {
            return EMPTY;
        }
        return new DemandReport(rounds);
    }
}
