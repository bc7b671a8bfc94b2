package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.key.Mix;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * When this node last used its sessions while a peer was missing. If that peer has assigned a client otherwise
 * meanwhile, the binding that was used last wins.
 *
 * <p>Threading: the replication thread. Time: wall milliseconds, as in versions.
 * <br>Limits: {@value #SLOTS} uses, in 2 MiB that are allocated with the first one; a use displaces any other in its
 * slot. Uses are recorded for an hour after the loss of a peer.
 */
@NullMarked
final class LastUses {

    private static final int SLOTS = 1 << 18;
    private static final long RECORD_MILLIS = TimeUnit.HOURS.toMillis(1);

    /** Long enough for the peers to compare their tables. */
    private static final long KEEP_MILLIS = TimeUnit.MINUTES.toMillis(5);

    /** The two sides of a partition do not see its end in the same instant. */
    private static final long RETURN_MARGIN_MILLIS = 2_000;

    private static final long MISSING = Long.MAX_VALUE;

    /* A slot holds the upper bits of a binding's hash above the time of its use. */
    private static final long TIME_MASK = (1L << 42) - 1;

    /** For each peer that was lost lately, by its origin: until when it was missing. */
    private final Map<Integer, Long> missingUntil = new HashMap<>();

    private long @Nullable [] slots;
    private long recordUntilMillis;

    void onLost(String peer, long wallMillis) {
        missingUntil.put(origin(peer), MISSING);
        recordUntilMillis = wallMillis + RECORD_MILLIS;
    }

    void onBack(String peer, long wallMillis) {
        missingUntil.replace(origin(peer), MISSING, wallMillis + RETURN_MARGIN_MILLIS);
        if (!missingUntil.containsValue(MISSING)) {
            recordUntilMillis = Math.min(recordUntilMillis, wallMillis);
        }
    }

    /** Drops the times that were read before a step of the wall clock. */
    void onClockStep(long wallMillis) {
        slots = null;
        missingUntil.values().removeIf(until -> until != MISSING);
        recordUntilMillis = missingUntil.isEmpty() ? 0 : wallMillis + RECORD_MILLIS;
    }

    private static int origin(String peer) {
        return Mix.origin(peer) & 0xffff;
    }

    /** Whether uses are to be recorded. Also frees those that are no longer needed. */
    boolean records(long wallMillis) {
        if (wallMillis >= recordUntilMillis + KEEP_MILLIS) {
            slots = null;
            missingUntil.clear();
        }
        return wallMillis < recordUntilMillis;
    }

    void onUse(long table, long hi, long lo, long endpoint, long wallMillis) {
        if (slots == null) {
            slots = new long[SLOTS];
        }
        long hash = hash(table, hi, lo, endpoint);
        slots[(int) hash & (SLOTS - 1)] = (hash & ~TIME_MASK) | (wallMillis & TIME_MASK);
    }

    boolean isEmpty() {
        return slots == null;
    }

    /** Whether a peer was missing when it made an assignment. */
    boolean wasMissing(int origin, long wallMillis) {
        return wallMillis < missingUntil.getOrDefault(origin, Long.MIN_VALUE);
    }

    /** When a binding was last used; 0 if that is not known. */
    long lastUseMillis(long table, long hi, long lo, long endpoint) {
        long hash = hash(table, hi, lo, endpoint);
        long slot = slots == null ? 0 : slots[(int) hash & (SLOTS - 1)];
        return (slot & ~TIME_MASK) == (hash & ~TIME_MASK) ? slot & TIME_MASK : 0;
    }

    private static long hash(long table, long hi, long lo, long endpoint) {
        return Mix.of(Mix.of(table, endpoint), Mix.of(hi, lo));
    }
}
