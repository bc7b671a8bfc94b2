package io.millrace.sessionsync.shared;

import io.millrace.sessionsync.shared.SharedMessage.Sums;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.List;
import java.util.Queue;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Sends one peer the buckets of a {@link SharedMap} that differ in two of its summaries in a row.
 *
 * <p>Threading: the replication thread. Limits: about {@value #REPAIR_BYTES} bytes of records wait at a time.
 */
@NullMarked
final class RecordRepair {

    private static final int REPAIR_BYTES = 1 << 17;

    private final SharedMap map;
    private final Function<List<SharedRecord>, SharedMessage> message;
    private final Queue<byte[]> unsent = new ArrayDeque<>();

    /** Buckets that have not been equal yet. */
    private final BitSet unmatched = new BitSet();

    /** Buckets that differed in the previous summary. All at first, so that a joining node need not wait. */
    private BitSet differed = new BitSet();

    private int nextBucket;

    RecordRepair(SharedMap map, Function<List<SharedRecord>, SharedMessage> message) {
        this.map = map;
        this.message = message;
        unmatched.set(0, map.buckets());
        differed.set(0, map.buckets());
    }

    /** Whether each bucket has been equal at some time. */
    boolean matched() {
        return unmatched.isEmpty();
    }

    /**
     * Answers a summary, and returns whether the peer should get one soon.
     *
     * @param sender returns false for a message that it has no room for, which then waits for the next summary
     */
    boolean onSummary(Sums peer, Predicate<byte[]> sender) {
        BitSet differing = map.compare(peer);
        // The summary after the last difference lets the peer see that it has caught up.
        boolean unsettled = !differing.isEmpty() || !differed.isEmpty();
        differed.and(differing);
        if (unsent.isEmpty() && !differed.isEmpty()) {
            queue(differed);
        }
        differed = differing;
        unmatched.and(differing);
        while (!unsent.isEmpty() && sender.test(unsent.element())) {
            unsent.remove();
        }
        return unsettled;
    }

    private void queue(BitSet due) {
        int bytes = 0;
        for (int i = 0; i < map.buckets() && bytes < REPAIR_BYTES; i++) {
            if (due.get(nextBucket)) {
                for (byte[] each : SharedCodec.encode(map.inBucket(nextBucket), message)) {
                    unsent.add(each);
                    bytes += each.length;
                }
            }
            nextBucket = (nextBucket + 1) % map.buckets();
        }
    }
}
