package io.millrace.proxy.stats.tally;

import java.util.concurrent.atomic.AtomicLong;

/**
 * What one worker tells of exchanges and connections, on its way to the thread that adds it up.
 *
 * <p>Threading: the worker tells, the thread of the {@link Ledger} takes. Neither waits, and nothing is allocated.
 * <br>Limits: {@value #PLACES} reports; one that finds no room is lost and counted. Half of that wakes the thread, which leaves it 40 ms at
 * 100,000 exchanges a second.
 * <br>Why not added where it happens: tallies for each worker would take their memory once for each processor, and shared ones would
 * have all processors write to the same places.
 */
public final class Reports {

    private static final int PLACES = 8192;

    private enum Kind {
        ENDED,
        LEFT,
        MOVED,
        CARRIED,
        TIMED
    }

    private static final Kind[] KINDS = Kind.values();
    private static final Phase[] PHASES = Phase.values();

    /*
     * A report is a row of numbers and two tallies. Each end moves its own counter only, after the report. What the worker knows
     * of `taken` may be old, and is looked up anew when it says that there is no room. Tallies are not cleared when they are taken: what is
     * gone from the configuration is let go of when its place is used again.
     */
    private static final int KIND = 0;
    private static final int STATUS = 1;
    private static final int PHASE = STATUS;
    private static final int RETRIES = 2;
    private static final int ANSWER = 3;
    private static final int TOTAL = 4;
    private static final int ENDPOINT_ANSWER = 5;
    private static final int ENDPOINT_TOTAL = 6;
    private static final int BYTES_IN = 7;
    private static final int BYTES_OUT = 8;
    private static final int COLUMNS = 9;

    private final long[] numbers = new long[PLACES * COLUMNS];
    private final Tally[] routes = new Tally[PLACES];
    private final Tally[] endpoints = new Tally[PLACES];
    private final AtomicLong written = new AtomicLong();
    private final AtomicLong taken = new AtomicLong();
    private final AtomicLong lost = new AtomicLong();
    private final Runnable onCrowded;
    private long knownTaken;
    private long wokenAt;

    Reports(Runnable onCrowded) {
        this.onCrowded = onCrowded;
    }

    /** Something has ended, which its course knows. */
    public void ended(Course course) {
        tell(Kind.ENDED, course);
    }

    /** Something goes on elsewhere, and so has ended for the endpoint that had it. */
    public void left(Course course) {
        tell(Kind.LEFT, course);
    }

    /** Bytes have moved; to be called each time, so that what goes on for long is told of meanwhile. */
    public void moved(Course course) {
        if (course.reportDue()) {
            tell(Kind.MOVED, course);
        }
    }

    private void tell(Kind kind, Course course) {
        int place = placeOrNone();
        if (place < 0) {
            return;
        }
        int row = place * COLUMNS;
        routes[place] = course.route();
        endpoints[place] = course.endpointOrNull();
        numbers[row + KIND] = kind.ordinal();
        numbers[row + BYTES_IN] = course.unreportedIn();
        numbers[row + BYTES_OUT] = course.unreportedOut();
        course.bytesReported();
        if (kind != Kind.MOVED) {
            numbers[row + STATUS] = course.status();
            numbers[row + RETRIES] = course.retries();
            numbers[row + ANSWER] = course.answerNanos();
            numbers[row + TOTAL] = course.servedNanos();
            numbers[row + ENDPOINT_ANSWER] = course.endpointAnswerNanos();
            numbers[row + ENDPOINT_TOTAL] = course.endpointNanos();
        }
        publish();
    }

    /** So many bytes went to an endpoint, and so many came from it, that belong to no exchange. */
    public void carried(Tally endpoint, long bytesTo, long bytesFrom) {
        int place = placeOrNone();
        if (place >= 0) {
            endpoints[place] = endpoint;
            numbers[place * COLUMNS + KIND] = Kind.CARRIED.ordinal();
            numbers[place * COLUMNS + BYTES_IN] = bytesTo;
            numbers[place * COLUMNS + BYTES_OUT] = bytesFrom;
            publish();
        }
    }

    /** Something took so long that is no exchange as a whole. */
    public void timed(Tally of, Phase phase, long tookNanos) {
        int place = placeOrNone();
        if (place >= 0) {
            endpoints[place] = of;
            numbers[place * COLUMNS + KIND] = Kind.TIMED.ordinal();
            numbers[place * COLUMNS + PHASE] = phase.ordinal();
            numbers[place * COLUMNS + TOTAL] = tookNanos;
            publish();
        }
    }

    private int placeOrNone() {
        long at = written.getPlain();
        if (at - knownTaken >= PLACES) {
            knownTaken = taken.getAcquire();
            if (at - knownTaken >= PLACES) {
                lost.setPlain(lost.getPlain() + 1);
                return -1;
            }
        }
        return (int) at & PLACES - 1;
    }

    private void publish() {
        long next = written.getPlain() + 1;
        written.setRelease(next);
        if (next - knownTaken > PLACES / 2) {
            knownTaken = taken.getAcquire();
            if (next - knownTaken > PLACES / 2 && next - wokenAt > PLACES / 2) {
                wokenAt = next;
                onCrowded.run();
            }
        }
    }

    /** How many found no room. Threading: any thread. */
    long lost() {
        return lost.get();
    }

    /** Adds up what there is. Returns whether there was any traffic. Threading: any thread but the worker. */
    boolean addUp(long nowNanos) {
        synchronized (Tally.GUARD) {
            long from = taken.getPlain();
            long to = written.getAcquire();
            boolean traffic = false;
            for (long at = from; at != to; at++) {
                try {
                    traffic |= numbers[((int) at & PLACES - 1) * COLUMNS + KIND] != Kind.TIMED.ordinal();
                    add((int) at & PLACES - 1, nowNanos);
                } finally {
                    taken.setRelease(at + 1);
                }
            }
            return traffic;
        }
    }

    private void add(int place, long nowNanos) {
        int row = place * COLUMNS;
        Kind kind = KINDS[(int) numbers[row + KIND]];
        Tally endpoint = endpoints[place];
        if (kind == Kind.TIMED) {
            endpoint.timed(PHASES[(int) numbers[row + PHASE]], numbers[row + TOTAL], nowNanos);
            return;
        }
        long in = numbers[row + BYTES_IN];
        long out = numbers[row + BYTES_OUT];
        if (kind == Kind.CARRIED) {
            endpoint.moved(in, out);
            return;
        }
        int status = (int) numbers[row + STATUS];
        routes[place].moved(in, out);
        if (kind == Kind.ENDED) {
            int retries = (int) numbers[row + RETRIES];
            routes[place].ended(status, retries, numbers[row + ANSWER], numbers[row + TOTAL], nowNanos);
        }
        if (endpoint != null) {
            endpoint.moved(in, out);
        }
        if (endpoint != null && kind != Kind.MOVED) {
            long answerNanos = numbers[row + ENDPOINT_ANSWER];
            endpoint.ended(answerNanos < 0 ? 0 : status, 0, answerNanos, numbers[row + ENDPOINT_TOTAL], nowNanos);
        }
    }
}
