package io.millrace.proxy.traffic.accesslog;

/** What one worker writes the lines of one sink with. Threading: that worker. */
final class Pen {

    static final int SPARING_LINES = 1000;

    private final LineSink sink;
    private final LineRing ring;
    private final LineWriter writer = new LineWriter();
    private long sparingSecond;
    private int sparingLines;

    Pen(LineSink sink, LineRing ring) {
        this.sink = sink;
        this.ring = ring;
    }

    /** As {@link AccessLog#writeSparingly}. */
    void writeSparingly(AccessLog log, AccessRecord record, long nowMillis) {
        long second = nowMillis / 1000;
        if (second != sparingSecond) {
            sparingSecond = second;
            sparingLines = 0;
        }
        if (sparingLines == SPARING_LINES) {
            sink.dropped().increment();
        } else {
            sparingLines++;
            write(log, record, nowMillis);
        }
    }

    void write(AccessLog log, AccessRecord record, long nowMillis) {
        writer.about(log.listener(), nowMillis);
        log.format().write(record, writer);
        if (!ring.tryOffer(writer.line().bytes(), writer.line().length())) {
            sink.onOverflow();
        } else if (ring.completesBatch()) {
            sink.wake();
        }
    }
}
