package io.millrace.sessionsync.shared;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What peers send each other. Every message may be lost, repeated or reordered. */
@NullMarked
sealed interface SharedMessage {

    /**
     * What the sender has.
     *
     * @param received for each topic that the sender knows, the sequence of the receiver's report that the sender has
     * @param bulk null from a release without bulk records
     */
    record Summary(
            Sums records, List<Long> received, @Nullable Sums bulk) implements SharedMessage {}

    /** The horizon of a map, and the sum of each of its buckets. */
    record Sums(long horizon, List<Long> buckets) {}

    /** Records to merge. */
    record Records(List<SharedRecord> records) implements SharedMessage {}

    /** Records to merge into the bulk map. */
    record BulkRecords(List<SharedRecord> records) implements SharedMessage {}

    /** The sender's report on a topic. {@code sequence} grows with each one. */
    record Report(int topic, long sequence, ByteBuffer content) implements SharedMessage {}

    /** A message of {@link NodeMessages}. */
    record Direct(int topic, ByteBuffer content) implements SharedMessage {}
}
