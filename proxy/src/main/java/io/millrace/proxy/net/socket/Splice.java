package io.millrace.proxy.net.socket;

import java.io.IOException;

/** Bytes on their way from one socket to another inside the kernel. Threading: the worker of both. */
final class Splice {

    /*
     *            pull                push
     *   source ────────> pipe ──────────────> sink
     *
     * Pulled is only into an empty pipe, so that what waits is bounded by one pipe. The pipe is taken for the pull and given
     * back as soon as it is empty: an idle connection holds none.
     *
     * A turn is one pull, at most what a pipe holds, and then all others have theirs. Several turns fit between two questions for
     * events (RoundBudget).
     *
     * The kernel answers a pull alike when nothing is there, when the input has ended and when urgent data comes next. Where
     * one of these was announced, the splice is over and the source finds out by reading. When the sink goes away, what is still in the pipe is told by the
     * source as data, so that the source's place in its stream stays known.
     */

    /** Two system calls for each pull, and the one that finds nothing more, pay from about here on. */
    private static final long SCANT_BYTES = 8 * 1024;

    private static final int SCANT_ARRIVALS = 4;

    /** A peer that sends a little again before the next round makes one arrival without end: it is judged after so many pulls. */
    private static final int PULLS_PER_ARRIVAL = 4;

    private final EpollInput source;
    private final EpollOutput sink;
    private long left;
    private Pipe pipe;
    private long leftBeforeArrival;
    private int pullsOfArrival;
    private int scantArrivals;
    private boolean over;
    private boolean blocked;

    Splice(EpollInput source, EpollOutput sink, long maxBytes) {
        this.source = source;
        this.sink = sink;
        this.left = maxBytes;
        this.leftBeforeArrival = maxBytes;
    }

    /** Bytes that have left the source and not reached the sink. */
    long waiting() {
        return pipe == null ? 0 : pipe.bytes();
    }

    /** Moves what can be moved in this turn, and tells the source's handler. */
    void move() {
        long before = left;
        boolean blockedBefore = blocked;
        blocked = false;
        while (pushed() && pulled(before - left)) {
            // Both in turn, until one of them has nothing to do.
        }
        giveBackEmptyPipe();
        if (before != left || blocked != blockedBefore) {
            source.tellSpliced(before - left);
        }
    }

    /** Whether all that was pulled has left, and more may be pulled. */
    private boolean pushed() {
        if (waiting() > 0 && !push()) {
            return false;
        }
        if (waiting() > 0 || sink.unsentBytes() > 0) {
            blocked = true;
            sink.awaitRoom();
            return false;
        }
        if (left == 0) {
            end();
        }
        return !over;
    }

    private boolean push() {
        try {
            sink.noteSend();
            long sent = pipe.drain(sink.descriptor());
            left -= sent;
            sink.countSpliced(sent);
            return true;
        } catch (IOException e) {
            sink.breakOff(e);
            return false;
        }
    }

    /** Whether there is something to push. */
    private boolean pulled(long movedBytes) {
        if (!source.mayTake()) {
            return false;
        }
        if (movedBytes > 0) {
            source.takeInAgain(movedBytes);
            return false;
        }
        if (pullsOfArrival == PULLS_PER_ARRIVAL) {
            endArrival();
            if (over) {
                return false;
            }
        }
        if (pipe == null) {
            pipe = source.pipes().takeOrNull(pullBytes());
        }
        if (pipe == null || !pull()) {
            end();
            return false;
        }
        if (waiting() > 0) {
            pullsOfArrival++;
            return true;
        }
        source.nothingToTake();
        endArrival();
        return false;
    }

    /** Only a sink with a long send queue gets large pulls, so that a slow client holds little in its pipe. */
    private int pullBytes() {
        int queueBytes = Integer.highestOneBit(sink.untransmittedLimitBytes());
        return Math.max(Pipes.LARGE_BYTES, Math.min(queueBytes, Pipes.LARGEST_BYTES));
    }

    /** Whether pulling goes on; not when the input has ended, or may have. */
    private boolean pull() {
        try {
            return pipe.fill(source.descriptor(), Math.min(left, pullBytes())) > 0 || !source.readToTheEnd();
        } catch (IOException e) {
            source.breakOff(e);
            return false;
        }
    }

    /** Counts it if little came; too many of these in a row are the end. An arrival may take several turns. */
    private void endArrival() {
        scantArrivals = leftBeforeArrival - left < SCANT_BYTES ? scantArrivals + 1 : 0;
        leftBeforeArrival = left;
        pullsOfArrival = 0;
        if (scantArrivals == SCANT_ARRIVALS) {
            end();
        }
    }

    private void end() {
        over = true;
        giveBackEmptyPipe();
        source.spliceOver();
        sink.spliceOver();
    }

    private void giveBackEmptyPipe() {
        if (pipe != null && pipe.bytes() == 0) {
            source.pipes().giveBack(pipe);
            pipe = null;
        }
    }

    /** The sink takes nothing any more. */
    void sinkGone() {
        Pipe rest = pipe;
        pipe = null;
        over = true;
        sink.spliceOver();
        if (rest != null && rest.bytes() > 0) {
            source.keepLeftover(rest);
        } else if (rest != null) {
            source.pipes().giveBack(rest);
        }
        source.spliceOver();
    }

    /** The source is closed. */
    void sourceGone() {
        over = true;
        sink.spliceOver();
        if (pipe != null) {
            source.pipes().giveBack(pipe);
            pipe = null;
        }
    }
}
