package io.millrace.sessionsync.table;

/**
 * Entries on their way between a table and the wire, column by column; the same ones are used again and again.
 *
 * <p>Threading: one thread. Limits: {@link #CAPACITY} entries; {@link #add} refuses more.
 */
public final class Entries {

    /** The most entries at once: 4,096, which are some 120 kilobytes of the widest keys. */
    public static final int CAPACITY = 4_096;

    private final long[] his = new long[CAPACITY];
    private final long[] los = new long[CAPACITY];
    private final long[] versions = new long[CAPACITY];
    private final long[] endpoints = new long[CAPACITY];
    /* As a slot's, with ages where that has ticks. */
    private final long[] metas = new long[CAPACITY];
    private int size;

    /** Forgets all. */
    public void clear() {
        size = 0;
    }

    /** Forgets all but the first so many. */
    public void shortenTo(int count) {
        size = Math.min(size, count);
    }

    /** The number of entries. */
    public int size() {
        return size;
    }

    /** Whether there is room for no more. */
    public boolean full() {
        return size == CAPACITY;
    }

    /** Adds a key with the version of its assignment and the endpoint it is assigned to, which {@link #describe} completes. */
    public boolean add(long hi, long lo, long version, long endpoint) {
        if (full()) {
            return false;
        }
        his[size] = hi;
        los[size] = lo;
        versions[size] = version;
        endpoints[size] = endpoint;
        metas[size] = 0;
        size++;
        return true;
    }

    /**
     * Says the rest about the entry added last.
     *
     * @param origin who wrote it, in 16 bits
     * @param voided whether this is the mark that a session is no more
     * @param returned whether the session was used again after it was assigned
     * @param seenAge since it was last seen, in 64ths of the idle lifetime, 0 or more
     * @param bornAge since it was assigned, in 64ths of the absolute lifetime, 0 or more
     */
    public void describe(int origin, boolean voided, boolean returned, int seenAge, int bornAge) {
        metas[size - 1] = Meta.of(origin, voided, returned, seenAge, bornAge);
    }

    /** The first half of a wide key, else 0. */
    public long hi(int index) {
        return his[index];
    }

    /** The key, or the second half of a wide one. */
    public long lo(int index) {
        return los[index];
    }

    /** The version of the assignment. */
    public long version(int index) {
        return versions[index];
    }

    /** The hash of the endpoint; never 0. */
    public long endpoint(int index) {
        return endpoints[index];
    }

    /** The one who wrote it. */
    public int origin(int index) {
        return Meta.origin(metas[index]);
    }

    /** Whether this is the mark that a session is no more. */
    public boolean voided(int index) {
        return Meta.voided(metas[index]);
    }

    /** Whether the session was used again after it was assigned. */
    public boolean returned(int index) {
        return Meta.returned(metas[index]);
    }

    /** The time since it was last seen, in 64ths of the idle lifetime. */
    public int seenAge(int index) {
        return Meta.seen(metas[index]);
    }

    /** The time since it was assigned, in 64ths of the absolute lifetime. */
    public int bornAge(int index) {
        return Meta.born(metas[index]);
    }
}
