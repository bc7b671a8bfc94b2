package io.millrace.proxy.traffic.tap;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The taps on one worker, and the captures that are under way. Without a tap, traffic only reads two fields. */
@NullMarked
public final class TapPoint extends Deadline implements AutoCloseable {

    /** A tap. All workers call it. */
    public interface Observer {
        /** Whether it may match, by what is known at its start. */
        boolean wants(Capture capture);

        boolean wantsHeaders();

        /** The age at which an unfinished request is reported; 0 for never. */
        long slowNanos();

        /** The capture is valid only during the call. */
        void report(Capture capture, Capture.State state, long nowNanos);
    }

    /** A connection whose requests may have begun to hang before the tap. */
    public interface Source {
        void captureRunning();
    }

    /** Beyond this the oldest capture is dropped, and its request is reported without its steps. */
    static final int MAX_OPEN = 2048;

    private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Worker worker;
    private final List<Observer> observers = new ArrayList<>(0);
    private final Map<Capture, Supplier<Capture.State>> open = new LinkedHashMap<>();
    private boolean active;

    /** Set by the counter itself. */
    @Nullable
    ClientCounter counter;

    private TapPoint(Worker worker) {
        this.worker = worker;
    }

    public static TapPoint of(Worker worker) {
        return worker.shared(TapPoint.class, TapPoint::new);
    }

    public boolean active() {
        return active;
    }

    /** Null unless {@code ctl clients} runs. */
    public @Nullable ClientCounter counter() {
        return counter;
    }

    /** Whether a tap or a count runs. */
    public boolean watched() {
        return active || counter != null;
    }

    public void attach(Observer observer) {
        observers.add(observer);
        active = true;
        if (observer.slowNanos() > 0) {
            worker.connections().forEach(connection -> {
                if (connection instanceof Source source && open.size() < MAX_OPEN) {
                    source.captureRunning();
                }
            });
            worker.setDeadline(this, SWEEP_NANOS);
        }
    }

    public void detach(Observer observer) {
        observers.remove(observer);
        if (observers.isEmpty()) {
            close();
        }
    }

    /** Follows a capture until {@link #end}. Returns null if no tap wants it. */
    public @Nullable Timeline follow(Capture capture, @Nullable RequestHead head, Supplier<Capture.State> running) {
        boolean wanted = false;
        boolean headers = false;
        for (Observer observer : observers) {
            if (observer.wants(capture)) {
                wanted = true;
                headers |= observer.wantsHeaders();
            }
        }
        if (!wanted) {
            return null;
        }
        if (open.size() >= MAX_OPEN) {
            drop(open.keySet().iterator().next());
        }
        if (headers) {
            capture.keepHeaders(head);
        }
        open.put(capture, running);
        worker.memory().noteGrowth(capture.heldBytes());
        return new Timeline(worker, capture, null);
    }

    /** Reports a capture that is over, whether or not it was followed. */
    public void end(Capture capture, Capture.State state) {
        for (Observer observer : observers) {
            observer.report(capture, state, worker.nowNanos());
        }
        drop(capture);
    }

    private void drop(Capture capture) {
        open.remove(capture);
        capture.close();
    }

    @Override
    protected void onDeadline() {
        long nowNanos = worker.nowNanos();
        for (Observer observer : observers) {
            if (observer.slowNanos() > 0) {
                open.forEach((capture, running) -> {
                    if (nowNanos - capture.startNanos() >= observer.slowNanos() && capture.markSlow(observer)) {
                        observer.report(capture, running.get(), nowNanos);
                    }
                });
                worker.setDeadline(this, SWEEP_NANOS);
            }
        }
    }

    @Override
    public void close() {
        active = false;
        open.keySet().forEach(Capture::close);
        open.clear();
    }
}
