package io.millrace.proxy.control.admin;

import io.millrace.healthcheck.event.Change;
import io.millrace.proxy.net.loop.NanoClock;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Passes on one event a minute, so that a reader cannot push others out of the journal. Threading: one thread. */
@NullMarked
public final class SparseEvents implements Consumer<Change> {

    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Consumer<Change> journal;
    private long nextNanos = NanoClock.now();

    public SparseEvents(Consumer<Change> journal) {
        this.journal = journal;
    }

    @Override
    public void accept(Change change) {
        long nowNanos = NanoClock.now();
        if (nowNanos - nextNanos >= 0) {
            nextNanos = nowNanos + PAUSE_NANOS;
            journal.accept(change);
        }
    }
}
