package io.millrace.proxy.traffic.accesslog;

import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.loop.Worker;
import java.time.InstantSource;

/** The access log of one listener, as of one configuration. Threading: immutable; each worker has its own way into it. */
public final class AccessLog {

    private static final InstantSource CLOCK = WallClock.source();

    private final byte[] listener;
    private final LineFormat format;
    private final LineSink sink;

    public AccessLog(String listener, LineFormat format, LineSink sink) {
        this.listener = LineFormat.ascii(listener);
        this.format = format;
        this.sink = sink;
    }

    byte[] listener() {
        return listener;
    }

    public LineFormat format() {
        return format;
    }

    /** Writes a line. It never waits. */
    public void write(Worker worker, AccessRecord record) {
        sink.pen(worker.index()).write(this, record, CLOCK.millis());
    }

    /**
     * Writes a line that anybody can provoke without showing who he is.
     *
     * <p>Limits: {@value Pen#SPARING_LINES} of them a second for each worker and destination, so that a flood leaves room for the lines of others;
     * what is beyond is dropped, and counted.
     */
    public void writeSparingly(Worker worker, AccessRecord record) {
        sink.pen(worker.index()).writeSparingly(this, record, CLOCK.millis());
    }
}
