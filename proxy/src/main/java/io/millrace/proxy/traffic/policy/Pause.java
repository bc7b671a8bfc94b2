package io.millrace.proxy.traffic.policy;

import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A request that waits for work outside the event loop. It is safe to resume after the client has left. */
@NullMarked
public final class Pause implements Decision {

    private final Request request;
    private final long timeoutNanos;
    private @Nullable Runnable onCancel;

    Pause(Request request, long timeoutNanos) {
        this.request = request;
        this.timeoutNanos = timeoutNanos;
    }

    public long timeoutNanos() {
        return timeoutNanos;
    }

    /** Sets what runs on the event loop if the client leaves or the time is up. Call it from the filter. */
    public void onCancel(Runnable action) {
        onCancel = action;
    }

    /** Runs {@code next} in a later turn of the event loop, if the request still waits. Threading: any thread. */
    public void resume(RequestFilter next) {
        resume(next, () -> {});
    }

    /** Like {@link #resume(RequestFilter)}; {@code ifGone} runs instead if the request no longer waits. */
    public void resume(RequestFilter next, Runnable ifGone) {
        try {
            request.worker().execute(() -> {
                if (!request.resume(this, next)) {
                    ifGone.run();
                }
            });
        } catch (RejectedExecutionException stopped) {
            ifGone.run();
        }
    }

    void cancel() {
        if (onCancel != null) {
            onCancel.run();
        }
    }
}
