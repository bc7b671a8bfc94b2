package io.millrace.sessionsync.clock;

/**
 * The versions a node gives its writes: wall time where it advances, a counter where it does not.
 *
 * <p>A version is one positive number, 48 bits of milliseconds since the epoch before 16 bits of counter; versions are compared
 * as numbers. Two writes of one node may share a version unless they are about the same thing: who writes anew about something
 * that has a version goes {@link #after} it.
 *
 * <p>Threading: one thread. Time: wall milliseconds come in; they may step as they like. Versions step back only
 * with a {@link #reset}.
 * <br>Limits: a version that is more than half a second ahead does not move this clock, and one that is more than an
 * hour ahead is to be refused ({@link #credible}).
 * <br>Why: one node with a wrong clock must not carry the others with it. Its entries keep the version they have, or the nodes
 * would not agree; that a later write still wins is what {@link #after} is for.
 */
public final class HybridClock {

    /** How far ahead a version may be and still be followed: half a second, much more than honest clocks differ. */
    public static final long MAXIMUM_LEAD_MILLIS = 500;

    /** How far ahead a version may be and still be taken in: an hour, three times what two nodes off by ten minutes differ. */
    public static final long CREDIBLE_LEAD_MILLIS = 3_600_000;

    private static final int COUNTER_BITS = 16;
    private static final long MAXIMUM_MILLIS = (1L << 63 - COUNTER_BITS) - 1;

    private long last;
    private long highest;

    /** The first version of a millisecond. */
    public static long version(long wallMillis) {
        return Math.max(0, Math.min(wallMillis, MAXIMUM_MILLIS)) << COUNTER_BITS;
    }

    /** The millisecond of a version. */
    public static long millis(long version) {
        return version >>> COUNTER_BITS;
    }

    /** The counter of a version, 0 to 65,535. */
    public static int counter(long version) {
        return (int) version & (1 << COUNTER_BITS) - 1;
    }

    /** Whether a version is near enough to now to be taken in. */
    public static boolean credible(long version, long wallMillis) {
        return version >= 0 && millis(version) <= wallMillis + CREDIBLE_LEAD_MILLIS;
    }

    /** The version of a write now. */
    public long now(long wallMillis) {
        last = Math.max(last, version(wallMillis));
        return last;
    }

    /** The version of a write now that has seen {@code seen}: later than it. */
    public long after(long seen, long wallMillis) {
        return Math.max(now(wallMillis), seen + 1);
    }

    /** The version of a write now that is later than all this clock has seen, also than what it did not follow. */
    public long afterAll(long wallMillis) {
        return after(highest, wallMillis);
    }

    /** Whether this clock has given or seen a version that is not {@link #credible} at this time. */
    public boolean tooFarAhead(long wallMillis) {
        return !credible(Math.max(last, highest), wallMillis);
    }

    /** Forgets all versions. The caller passes those that remain to {@link #onSeen}. */
    public void reset() {
        last = 0;
        highest = 0;
    }

    /** Follows a version that came from elsewhere, as far as it is not too far ahead. */
    public void onSeen(long seen, long wallMillis) {
        if (seen <= last) {
            return;
        }
        highest = Math.max(highest, seen);
        if (millis(seen) <= wallMillis + MAXIMUM_LEAD_MILLIS) {
            last = seen;
        }
    }
}
