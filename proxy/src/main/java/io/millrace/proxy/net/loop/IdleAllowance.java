package io.millrace.proxy.net.loop;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * How many idle backend connections one worker may keep. At the limit, the one that has been idle the longest makes room.
 * Otherwise many quiet pools would leave a busy one no connection to reuse. Threading: that worker.
 */
@NullMarked
public final class IdleAllowance {

    /** A connection that can be closed to make room. */
    public abstract static class Entry {
        private @Nullable Entry next;
        private @Nullable Entry previous;

        /** Closes to make room for another connection. It must have itself {@linkplain #remove removed}. */
        public abstract void displace();
    }

    private final Allowance count;
    private @Nullable Entry oldest;
    private @Nullable Entry newest;

    IdleAllowance(int limit) {
        count = new Allowance(limit);
    }

    /** Takes room for a connection that keeps it until {@link #giveBack}. */
    public boolean tryTake() {
        while (!count.tryTake()) {
            if (oldest == null) {
                return false;
            }
            oldest.displace();
        }
        return true;
    }

    public void giveBack() {
        count.giveBack();
    }

    /** Takes room for a connection that a later one may displace. */
    public boolean tryAdd(Entry entry) {
        if (!tryTake()) {
            return false;
        }
        entry.previous = newest;
        if (newest == null) {
            oldest = entry;
        } else {
            newest.next = entry;
        }
        newest = entry;
        return true;
    }

    public void remove(Entry entry) {
        if (entry.previous == null) {
            oldest = entry.next;
        } else {
            entry.previous.next = entry.next;
        }
        if (entry.next == null) {
            newest = entry.previous;
        } else {
            entry.next.previous = entry.previous;
        }
        entry.next = null;
        entry.previous = null;
        giveBack();
    }
}
