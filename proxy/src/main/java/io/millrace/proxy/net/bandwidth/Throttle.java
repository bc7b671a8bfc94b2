package io.millrace.proxy.net.bandwidth;

import io.millrace.proxy.net.loop.Worker;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One direction of one connection in its group's {@link Shaper}. It brings the shaper's grants to the connection's
 * worker.
 *
 * <p>Threading: that worker, except for {@link #onGranted}.
 */
@NullMarked
final class Throttle extends Shaper.Flow {
    private final Worker worker;
    private final Supplier<@Nullable BandwidthGroup> group;
    private final BandwidthGroup.Direction direction;
    private final Runnable onResumed;
    private @Nullable Shaper queuedIn;
    private int grantedBytes;

    /** @param onResumed called in a turn of its own when a wait is over */
    Throttle(
            Worker worker,
            Supplier<@Nullable BandwidthGroup> group,
            BandwidthGroup.Direction direction,
            Runnable onResumed) {
        this.worker = worker;
        this.group = group;
        this.direction = direction;
        this.onResumed = onResumed;
    }

    /** Returns how many of {@code wantedBytes} may move now. If that is not all, a wait begins or goes on. */
    int take(int wantedBytes) {
        if (waiting()) {
            return 0;
        }
        int bytes = Math.min(grantedBytes, wantedBytes);
        grantedBytes -= bytes;
        BandwidthGroup current = group.get();
        if (bytes == wantedBytes || current == null) {
            return wantedBytes;
        }
        Shaper shaper = current.shaper(direction);
        bytes += shaper.take(this, wantedBytes - bytes, worker.nowNanos());
        if (bytes < wantedBytes) {
            queuedIn = shaper;
        }
        return bytes;
    }

    boolean waiting() {
        return queuedIn != null;
    }

    void cancel() {
        if (queuedIn != null) {
            queuedIn.cancel(this);
            queuedIn = null;
        }
    }

    @Override
    void onGranted(int bytes) {
        try {
            worker.execute(() -> resume(bytes));
        } catch (RejectedExecutionException stopped) {
            // The worker has ended, and its connections with it.
        }
    }

    private void resume(int bytes) {
        if (waiting()) {
            queuedIn = null;
            grantedBytes += bytes;
            onResumed.run();
        }
    }

    /** Uses the loop's own timer: the 50 ms ticks of deadlines would send in bursts and delay small requests. */
    @Override
    void startTicking(Shaper shaper) {
        var unused = worker.loop().schedule(() -> tick(shaper), Shaper.TICK_NANOS, TimeUnit.NANOSECONDS);
    }

    private void tick(Shaper shaper) {
        if (shaper.tick(worker.nowNanos())) {
            startTicking(shaper);
        }
    }
}
