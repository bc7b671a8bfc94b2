package io.millrace.bench.load;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The outcomes of requests at a fixed rate, in slots of 100 ms by the time at which each was due.
 *
 * <p>Threading: any. Limits: {@link #MAX_SECONDS}.
 */
@NullMarked
public final class Timeline {
    public static final int SLOTS_PER_SECOND = 10;
    public static final int LATE_MILLIS = 100;
    static final int MAX_SECONDS = 3600;

    private static final long SLOT_NANOS = TimeUnit.SECONDS.toNanos(1) / SLOTS_PER_SECOND;
    private static final int SLOTS = MAX_SECONDS * SLOTS_PER_SECOND;

    /** A request is late or lost, never both. The longest wait includes lost requests. */
    public record Slot(int late, int lost, double longestMillis) {}

    private final long startNanos;
    private final long perSecond;
    private final int[] ended = new int[SLOTS];
    private final int[] late = new int[SLOTS];
    private final int[] lost = new int[SLOTS];
    private final long[] longestNanos = new long[SLOTS];
    private int complete;

    Timeline(long startNanos, int perSecond) {
        this.startNanos = startNanos;
        this.perSecond = perSecond;
    }

    public int slotAt(long nanos) {
        return (int) ((nanos - startNanos) / SLOT_NANOS);
    }

    synchronized void record(long dueNanos, long nowNanos, boolean served) {
        int slot = slotAt(dueNanos);
        ended[slot]++;
        longestNanos[slot] = Math.max(longestNanos[slot], nowNanos - dueNanos);
        if (!served) {
            lost[slot]++;
        } else if (nowNanos - dueNanos > TimeUnit.MILLISECONDS.toNanos(LATE_MILLIS)) {
            late[slot]++;
        }
    }

    /** The first slot with a request that has not ended. */
    public synchronized int complete() {
        while (complete < SLOTS && ended[complete] == dueBefore(complete + 1) - dueBefore(complete)) {
            complete++;
        }
        return complete;
    }

    private long dueBefore(int slot) {
        return (slot * perSecond + SLOTS_PER_SECOND - 1) / SLOTS_PER_SECOND;
    }

    public synchronized List<Slot> slots(int from, int to) {
        List<Slot> slots = new ArrayList<>();
        for (int slot = from; slot < to; slot++) {
            slots.add(new Slot(late[slot], lost[slot], Math.round(longestNanos[slot] / 1e5) / 10.0));
        }
        return slots;
    }
}
