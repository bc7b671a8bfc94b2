package io.millrace.sessionsync.engine;

import io.millrace.sessionsync.cluster.ClusterListener;
import io.millrace.sessionsync.cluster.Member;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * What the network brought, on its way to the thread of replication: a frame of each member in turn.
 *
 * <p>Threading: any thread puts in, none waits for room; the thread of replication takes out.
 * <br>Limits: {@link #BYTES} and {@link #FRAMES}. In a full mailbox the member with most in it loses its latest frames to those that have
 * less; dropped frames are counted. Of several views only the last is kept.
 * <br>Why: with one queue for all, a member that floods this node would keep it from hearing the others.
 */
final class Mailbox {

    /** Eight windows of changes: several peers may tell at once. */
    static final int BYTES = 16 << 20;

    static final int FRAMES = 1 << 13;

    private record Frame(Member from, byte[] bytes, int offset, int length, OptionalLong arrivedNanos) {
        /** What it takes of {@link #BYTES}: short ones so much that {@link #FRAMES} fill the mailbox. */
        int share() {
            return Math.max(length, BYTES / FRAMES);
        }
    }

    /** What is there of one member. */
    private static final class Pile {
        final Deque<Frame> frames = new ArrayDeque<>();
        int bytes;
    }

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition filled = lock.newCondition();
    private final Semaphore wakeUps = new Semaphore(0);
    /* None is empty; the member that was heard last stands last. */
    private final Map<Member, Pile> piles = new LinkedHashMap<>();
    private final EngineCounters counters;
    private List<Member> viewOrNull;
    private int bytes;

    Mailbox(EngineCounters counters) {
        this.counters = counters;
    }

    void putView(List<Member> others) {
        lock.lock();
        try {
            viewOrNull = others;
            wake();
            filled.signal();
        } finally {
            lock.unlock();
        }
    }

    /** Ends the current or next {@link #sleep}. It takes no lock, and only reads until the next {@link #forgetWakeUps}. */
    void wake() {
        if (wakeUps.availablePermits() == 0) {
            wakeUps.release();
        }
    }

    /** Call it before looking for work, so that only later work ends the next sleep. */
    void forgetWakeUps() {
        lock.lock();
        try {
            wakeUps.drainPermits();
            if (viewOrNull != null || !piles.isEmpty()) {
                wake();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Returns whether it was woken. */
    boolean sleep(long nanos) throws InterruptedException {
        return wakeUps.tryAcquire(nanos, TimeUnit.NANOSECONDS);
    }

    void putFrame(Member from, byte[] array, int offset, int length) {
        put(new Frame(from, array, offset, length, OptionalLong.empty()));
        wake();
    }

    /** Adds a frame that brings no news. It ends no sleep, and is delivered with the time of its arrival. */
    void putHeartbeat(Member from, byte[] array, long nowNanos) {
        put(new Frame(from, array, 0, array.length, OptionalLong.of(nowNanos)));
    }

    private void put(Frame frame) {
        counters.framesReceived.increment();
        counters.bytesReceived.add(frame.length());
        lock.lock();
        try {
            if (!makeRoom(frame)) {
                counters.framesDropped.increment();
                return;
            }
            Pile pile = piles.computeIfAbsent(frame.from(), member -> new Pile());
            pile.frames.add(frame);
            onChange(pile, frame, 1);
            filled.signal();
        } finally {
            lock.unlock();
        }
    }

    private boolean makeRoom(Frame frame) {
        while (bytes + frame.share() > BYTES) {
            Pile highest = Collections.max(piles.values(), Comparator.comparingInt(pile -> pile.bytes));
            Pile own = piles.get(frame.from());
            if ((own == null ? 0 : own.bytes) + frame.share() > highest.bytes) {
                return false;
            }
            onChange(highest, highest.frames.removeLast(), -1);
            counters.framesDropped.increment();
            if (highest.frames.isEmpty()) {
                piles.values().remove(highest);
            }
        }
        return true;
    }

    private void onChange(Pile pile, Frame frame, int sign) {
        pile.bytes += sign * frame.share();
        bytes += sign * frame.share();
        counters.queuedBytes.addAndGet(sign * frame.length());
    }

    /**
     * Waits for at most so long, and tells what is there: a view before frames, of those one. Whether there was anything.
     */
    boolean take(ClusterListener listener, long waitNanos, LongSupplier wallMillis) throws InterruptedException {
        List<Member> others;
        Frame frame;
        lock.lockInterruptibly();
        try {
            for (long left = waitNanos; left > 0 && viewOrNull == null && piles.isEmpty(); ) {
                left = filled.awaitNanos(left);
            }
            others = viewOrNull;
            viewOrNull = null;
            frame = nextOrNull();
        } finally {
            lock.unlock();
        }
        if (others != null) {
            listener.onMembers(others, System.nanoTime());
        }
        if (frame != null) {
            tell(listener, frame, wallMillis);
        }
        return others != null || frame != null;
    }

    private static void tell(ClusterListener listener, Frame frame, LongSupplier wallMillis) {
        long nanos = frame.arrivedNanos().orElseGet(System::nanoTime);
        listener.onFrame(frame.from(), frame.bytes(), frame.offset(), frame.length(), nanos, wallMillis.getAsLong());
    }

    private Frame nextOrNull() {
        if (piles.isEmpty()) {
            return null;
        }
        Member from = piles.keySet().iterator().next();
        Pile pile = piles.remove(from);
        Frame frame = pile.frames.remove();
        onChange(pile, frame, -1);
        if (!pile.frames.isEmpty()) {
            piles.put(from, pile);
        }
        return frame;
    }
}
