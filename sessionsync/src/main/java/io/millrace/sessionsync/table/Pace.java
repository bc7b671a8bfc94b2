package io.millrace.sessionsync.table;

/**
 * What a thread does between the steps of work on many entries. A step takes some 20 microseconds; less work than that is not interrupted.
 *
 * <p>Threading: one thread: that which writes the tables, while no slot is half written, or one that reads from a peer.
 * <br>Why: docs/internals/decisions/0028-replication-gives-way.md
 */
@FunctionalInterface
public interface Pace {

    /** Goes on at once. */
    Pace UNBROKEN = () -> {};

    /** The entries of a step that reads or writes a table, where each one misses the processor's caches. */
    int TABLE_STEP = 64;

    /** A step is done: other threads may run first. */
    void giveWay();

    /** The thread has come round to what must not wait for long: to tell what this node's clients were assigned, or to a peer's next message. */
    default void onTurn() {}

    /** The number of entries that are done has grown; {@code step} of them make a step. */
    default void onProgress(int before, int after, int step) {
        if (after / step > before / step) {
            giveWay();
        }
    }
}
