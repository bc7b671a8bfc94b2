package io.millrace.sessionsync.shared;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What peers send each other. Every message may be lost, repeated or reordered. */
@NullMarked
sealed interface SharedMessage {

    /**
     * What the sender has.
     *
     * @param sums of each bucket of its records
     * @param received for each topic that the sender knows, the sequence of the receiver's report that the sender has
     */
    record Summary(long horizon, List<Long> sums, List<Long> received) implements SharedMessage {}

    /** Records to merge. */
    record Records(List<SharedRecord> records) implements SharedMessage {}

    /** The sender's report on a topic. {@code sequence} grows with each one. */
    record Report(int topic, long sequence, ByteBuffer content) implements SharedMessage {}

    /** A message of {@link NodeMessages}. */
    record Direct(int topic, ByteBuffer content) implements SharedMessage {}
}
