package io.millrace.proxy.traffic.accesslog;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Lines on their way from one worker to the thread that writes them.
 *
 * <p>Threading: one thread offers, one other takes. Limits: the bytes given at the start; a line for which there is no room is
 * not taken.
 */
final class LineRing {

    /*
     *   0 ............ capacity
     *   [   |taken.....written|   ]   `taken` and `written` count bytes, and wrap around
     *
     * Each end moves its own counter only, after the bytes. What the offering side knows of `taken` may be old, and is looked up
     * anew when it says that there is no room. Bytes become visible by whole lines. The upper half of `written` counts
     * them, so that the taking side need not read the bytes.
     */
    private final ByteBuffer bytes;
    private final int mask;
    private final AtomicLong written = new AtomicLong();
    private final AtomicInteger taken = new AtomicInteger();
    private int knownTaken;
    private int batchStart;
    private int takenLines;

    /** @param capacityBytes rounded up to a power of two */
    LineRing(int capacityBytes) {
        int capacity = Integer.highestOneBit(Math.max(2, capacityBytes) - 1) << 1;
        bytes = ByteBuffer.allocateDirect(capacity);
        mask = capacity - 1;
    }

    /** Adds a line, with its end. Returns false, and adds nothing, where it is full. */
    boolean tryOffer(byte[] line, int length) {
        long end = written.getPlain();
        int at = (int) end;
        if (at + length - knownTaken > bytes.capacity()) {
            knownTaken = taken.getAcquire();
            if (at + length - knownTaken > bytes.capacity()) {
                return false;
            }
        }
        int offset = at & mask;
        int first = Math.min(length, bytes.capacity() - offset);
        bytes.put(offset, line, 0, first);
        if (first < length) {
            bytes.put(0, line, first, length - first);
        }
        written.setRelease(((lines(end) + 1L) << Integer.SIZE) | Integer.toUnsignedLong(at + length));
        return true;
    }

    /** Returns true once for each quarter of the capacity that was added. Threading: that of {@link #tryOffer}. */
    boolean completesBatch() {
        if ((int) written.getPlain() - batchStart < bytes.capacity() / 4) {
            return false;
        }
        batchStart = (int) written.getPlain();
        return true;
    }

    /** Where the last line ends that is there now, for {@link #peek}. */
    long end() {
        return written.getAcquire();
    }

    /** The next bytes in a row that lie before {@code end}, as a view that {@link #taken} gives back; an empty one shows that there are none. */
    ByteBuffer peek(long end) {
        int from = taken.getPlain();
        int offset = from & mask;
        return bytes.slice(offset, Math.min((int) end - from, bytes.capacity() - offset));
    }

    /** The first {@code count} bytes of {@code peek(end)} are no longer needed. Returns how many lines end in them. */
    int taken(int count, long end) {
        int next = taken.getPlain() + count;
        int ended = next == (int) end ? lines(end) - takenLines : LineScan.countLines(peek(end), count);
        takenLines += ended;
        taken.setRelease(next);
        return ended;
    }

    private static int lines(long end) {
        return (int) (end >>> Integer.SIZE);
    }
}
