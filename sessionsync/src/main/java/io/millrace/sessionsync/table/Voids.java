package io.millrace.sessionsync.table;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.stream.IntStream;

/**
 * The endpoints whose sessions are void, each with the version up to which they are.
 *
 * <p>Threading: one thread voids; any thread reads, without a lock.
 * <br>Limits: {@link #MAXIMUM} endpoints; then the half that was voided longest ago is forgotten.
 * <br>Why: an endpoint's death is one small record instead of a million deletions, and what a lost node brings back later is void
 * as well.
 */
public final class Voids {

    /** The most endpoints that are remembered: 131,072, which are four megabytes; half of them are as many as there are records of. */
    public static final int MAXIMUM = 1 << 17;

    /*
     * Endpoint and version in turn, by linear probing from the endpoint's lower bits; at most half full. A new endpoint is
     * written after its version, a version changes in one write, and what is forgotten is left out of a new array: a
     * reader sees what was, or what is. The place that it found empty may be another endpoint's when it looks there
     * again.
     */
    private static final VarHandle LONGS = MethodHandles.arrayElementVarHandle(long[].class);

    private volatile long[] pairs = new long[16];
    private int size;

    /** The version up to which the sessions of {@code endpoint} are void, that one included; -1 when it was never voided. */
    public long upTo(long endpoint) {
        long[] now = pairs;
        int at = slot(now, endpoint);
        long there = (long) LONGS.getAcquire(now, at);
        return there == 0 || there != endpoint ? -1 : (long) LONGS.getOpaque(now, at + 1);
    }

    /** Voids the sessions of {@code endpoint} up to {@code version}; whether they were not void yet. */
    public boolean add(long endpoint, long version) {
        long known = upTo(endpoint);
        if (known >= version) {
            return false;
        }
        if (known < 0 && size == MAXIMUM) {
            move(pairs.length, medianVersion());
        } else if (known < 0 && 4 * (size + 1) > pairs.length) {
            move(2 * pairs.length, -1);
        }
        if (put(pairs, endpoint, version)) {
            size++;
        }
        return true;
    }

    /** Lowers the version up to which the sessions of an endpoint are void, if it is higher. */
    public void lower(long endpoint, long version) {
        if (upTo(endpoint) > version) {
            put(pairs, endpoint, version);
        }
    }

    /** The number of endpoints. */
    public int size() {
        return size;
    }

    /** To a new array, without the endpoints that were voided up to a version. */
    private void move(int length, long forgottenUpTo) {
        long[] next = new long[length];
        size = 0;
        for (int at = 0; at < pairs.length; at += 2) {
            if (pairs[at] != 0 && pairs[at + 1] > forgottenUpTo) {
                put(next, pairs[at], pairs[at + 1]);
                size++;
            }
        }
        pairs = next;
    }

    private long medianVersion() {
        long[] versions = IntStream.range(0, pairs.length / 2)
                .filter(i -> pairs[2 * i] != 0)
                .mapToLong(i -> pairs[2 * i + 1])
                .sorted()
                .toArray();
        return versions[versions.length / 2 - 1];
    }

    private static boolean put(long[] into, long endpoint, long version) {
        int at = slot(into, endpoint);
        boolean fresh = into[at] == 0;
        LONGS.setOpaque(into, at + 1, version);
        LONGS.setRelease(into, at, endpoint);
        return fresh;
    }

    private static int slot(long[] in, long endpoint) {
        int mask = in.length - 1;
        int at = (int) endpoint << 1 & mask;
        for (long there = in[at]; there != 0 && there != endpoint; there = in[at]) {
            at = at + 2 & mask;
        }
        return at;
    }
}
