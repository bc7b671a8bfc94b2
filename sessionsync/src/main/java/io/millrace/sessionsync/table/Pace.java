package io.millrace.sessionsync.table;

/**
 * What a thread does between the steps of work on many entries, each of some 20 microseconds. Work of less than a step is not interrupted.
 *
 * <p>Threading: the thread that writes the tables, between two entries.
 * <br>Why: docs/decisions/0028-replication-gives-way.md
 */
@FunctionalInterface
public interface Pace {

    /** Goes on at once. */
    Pace UNBROKEN = () -> {};

    /** The entries of a step that reads or writes a table, where each one misses the processor's caches. */
    int TABLE_STEP = 64;

    /** A step is done: other threads may run first. */
    void giveWay();

    /** The entry with this index, from 0 on, is done; {@code step} of them make a step. */
    default void onEntry(int index, int step) {
        if (index % step == step - 1) {
            giveWay();
        }
    }
}
