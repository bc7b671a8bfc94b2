package io.millrace.proxy.net.loop;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * The TLS clients of one worker that an upgrade has yet to send to the successor. Each costs the successor a handshake,
 * so they go one by one, and are served as usual until then.
 *
 * <p>Threading: that worker.
 */
@NullMarked
public final class ReconnectPacer {
    /** Slow enough for the successor to compile what its warm-up has left while its load rises. */
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Reloads do not reach this process, so a long grace period must not keep clients here. */
    private static final long MAX_SPREAD_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final int AT_ONCE = 4;

    private final Queue<DownstreamConnection> delayed = new ArrayDeque<>();
    private int total;
    private int released;

    /** Exempts the worker's TLS clients from {@link Worker#drainForUpgrade}, except for the first few. */
    public void delay(Worker worker) {
        worker.connections().forEach(connection -> {
            if (connection.reconnectsWithTls() && ++total > AT_ONCE) {
                connection.reconnectDelayed = true;
                delayed.add(connection);
            }
        });
    }

    /**
     * Releases those that are due. The last one keeps two thirds of the grace period for its requests.
     *
     * @param pacedNanos the time that counts for the usual interval, which runs faster while there is CPU time to spare
     */
    public void release(long elapsedNanos, long pacedNanos, Duration grace) {
        long spreadNanos = Math.min(grace.toNanos() / 3, MAX_SPREAD_NANOS);
        long due = Math.max(pacedNanos / INTERVAL_NANOS, elapsedNanos / Math.max(1, spreadNanos / Math.max(1, total)));
        while (!delayed.isEmpty() && released < due) {
            DownstreamConnection next = delayed.remove();
            next.reconnectDelayed = false;
            if (!next.hasEnded()) {
                released++;
                next.drainForUpgrade();
            }
        }
    }
}
