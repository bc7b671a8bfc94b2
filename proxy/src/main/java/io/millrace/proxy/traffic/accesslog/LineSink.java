package io.millrace.proxy.traffic.accesslog;

import io.millrace.proxy.net.loop.LogBudget;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Rounds;
import io.millrace.proxy.traffic.log.LogFaults;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The way of lines from all workers to one destination, with a thread that waits for it in their place.
 *
 * <p>Threading: {@link #pen} for each worker its own; the rest any thread. Limits: a ring for each worker, where lines also wait for a destination
 * that takes none; those that find theirs full are dropped and counted.
 */
public final class LineSink {

    /*
     * The thread empties the rings on a timer, slow enough that a busy log is written in large batches. A worker wakes it only after
     * each quarter of a ring, which leaves three quarters for the time that it takes to get a CPU.
     */
    private static final Logger LOG = LoggerFactory.getLogger(LineSink.class);
    private static final long SHORTEST_SLEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long LONGEST_SLEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final String name;
    private final Destination destination;
    private final int queueBytes;
    private final Pen[] pens;
    private final LongAdder lines = new LongAdder();
    private final LongAdder dropped = new LongAdder();
    private final LogBudget troubleLog = new LogBudget();
    private final LogFaults faults = new LogFaults();
    private final Rounds writing;

    /** One for each worker, and after {@link #addSharedRing} one more for all other threads. */
    private volatile LineRing[] rings;

    private volatile boolean reopening;
    private volatile boolean lastLinesLost;

    /** The ring whose turn it is. It stays that of the last one where the destination has failed, which may have the beginning of a line. */
    private int turn;

    /** The trouble that was logged last, until all is well again: it is met anew ten times a second. Null for none. */
    private String told;

    /**
     * @param name of the destination, for messages
     * @param queueBytes for each worker
     */
    public LineSink(String name, Destination destination, int workers, int queueBytes) {
        this.name = name;
        this.destination = destination;
        this.queueBytes = queueBytes;
        this.rings = new LineRing[workers];
        this.pens = new Pen[workers];
        for (int worker = 0; worker < workers; worker++) {
            rings[worker] = new LineRing(queueBytes);
            pens[worker] = new Pen(this, rings[worker]);
        }
        this.writing = new Rounds("access-log " + name, SHORTEST_SLEEP_NANOS, LONGEST_SLEEP_NANOS, this::writeOnce);
        writing.start();
    }

    public String name() {
        return name;
    }

    Pen pen(int worker) {
        return pens[worker];
    }

    /** Allows {@link #writeShared}. */
    public synchronized void addSharedRing() {
        if (rings.length == pens.length) {
            LineRing[] more = Arrays.copyOf(rings, pens.length + 1);
            more[pens.length] = new LineRing(queueBytes);
            rings = more;
        }
    }

    /** Queues a line, with its line feed, from a thread that is not a worker. It never waits for the destination. */
    public synchronized void writeShared(byte[] line) {
        LineRing ring = rings[pens.length];
        if (!ring.tryOffer(line, line.length)) {
            onOverflow();
        } else if (ring.completesBatch()) {
            wake();
        }
    }

    /** Lines that were written. */
    public LongAdder lines() {
        return lines;
    }

    /** Lines that were not. */
    public LongAdder dropped() {
        return dropped;
    }

    public LogFaults faults() {
        return faults;
    }

    void onOverflow() {
        dropped.increment();
        faults.onOverflow();
    }

    void wake() {
        writing.wake();
    }

    /** Has the destination begin anew, soon. */
    void reopen() {
        reopening = true;
        wake();
    }

    /** Writes what there is, for as long as {@code graceNanos}, and ends. To be called when no worker has a line any more. */
    public void close(long graceNanos) {
        boolean ended = writing.end(graceNanos);
        if (!ended || lastLinesLost) {
            LOG.warn("access log {}: does not take its last lines, which are lost", name);
        }
        destination.close();
        wake();
    }

    /** Returns whether there were lines, and the destination took them. */
    private boolean writeOnce() {
        if (reopening) {
            reopening = false;
            succeeds(destination::reopen);
        }
        try {
            if (destination.ready(NanoClock.now())) {
                boolean wrote = writeRings();
                if (wrote && succeeds(destination::pause)) {
                    told = null;
                }
                return wrote;
            }
        } catch (IOException e) {
            tell(e, "lines wait, and are lost where they find no room");
        }
        if (writing.ending()) {
            dropAll();
        }
        return false;
    }

    private boolean writeRings() throws IOException {
        boolean wrote = false;
        for (int count = 0; count < rings.length; count++) {
            wrote |= writeAll(rings[turn]);
            turn = (turn + 1) % rings.length;
        }
        return wrote;
    }

    /** Writes what is there now, and nothing that comes meanwhile: so it ends with a line, and those of others may follow. */
    private boolean writeAll(LineRing ring) throws IOException {
        long end = ring.end();
        ByteBuffer next = ring.peek(end);
        boolean some = next.hasRemaining();
        while (next.hasRemaining()) {
            write(ring, next, end);
            next = ring.peek(end);
        }
        return some;
    }

    private void write(LineRing ring, ByteBuffer next, long end) throws IOException {
        int lost = 0;
        try {
            destination.write(next);
        } catch (LineLostException e) {
            lost = 1;
            throw e;
        } finally {
            lines.add(ring.taken(next.position(), end) - lost);
            dropped.add(lost);
        }
    }

    /** There is no next time. */
    private void dropAll() {
        for (LineRing ring : rings) {
            long end = ring.end();
            for (ByteBuffer next = ring.peek(end); next.hasRemaining(); next = ring.peek(end)) {
                dropped.add(ring.taken(next.limit(), end));
                lastLinesLost = true;
            }
        }
    }

    private interface Step {
        void run() throws IOException;
    }

    private boolean succeeds(Step step) {
        try {
            step.run();
            return true;
        } catch (IOException e) {
            tell(e, "it goes on as before");
            return false;
        }
    }

    private void tell(IOException trouble, String consequence) {
        faults.onError(ErrorText.of(trouble), NanoClock.now());
        String news = ErrorText.of(trouble) + ": " + consequence;
        if (!writing.ending() && !news.equals(told) && troubleLog.tryTake(NanoClock.now())) {
            told = news;
            LOG.error("access log {}: {}", name, news);
        }
    }
}
