package io.millrace.proxy.traffic.accesslog;

import io.millrace.proxy.config.value.LogField;
import io.millrace.proxy.net.loop.WallClock;
import java.time.InstantSource;
import org.jspecify.annotations.NullMarked;

/**
 * Formats one variable of the access log at a time, for use outside the log: without quotes or escapes, and empty if it
 * is missing.
 *
 * <p>Threading: one worker.
 */
@NullMarked
public final class VariableWriter {

    private static final InstantSource WALL_CLOCK = WallClock.source();
    private static final byte[] NO_LISTENER = {};

    private final LineWriter writer = new LineWriter();

    /** Formats a variable that the record holds itself, not one of the request's texts. Returns its length. */
    public int write(LogField field, AccessRecord record, long nowNanos) {
        // Times count back from the end, which is set again when the request is over.
        record.course.end(nowNanos);
        writer.about(NO_LISTENER, WALL_CLOCK.millis());
        writer.beginRaw();
        writer.fact(field, Integer.MAX_VALUE, record);
        return writer.line().length();
    }

    /** The array that starts with the latest value. */
    public byte[] bytes() {
        return writer.line().bytes();
    }
}
