package io.millrace.proxy.backend.upstream;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Whether an endpoint is DOWN, and since when it has been away. Connect retries use this to tell a restart from a lasting failure.
 *
 * <p>An outage begins with the first refused connect, or when the health check marks the endpoint DOWN. It ends when the
 * endpoint serves again or stops being DOWN.
 *
 * <p>Threading: any thread.
 */
@NullMarked
public final class Outage {

    /**
     * After this long without a refusal, the next one begins a new outage: the endpoint may have been up unnoticed. Twice the
     * longest connect backoff, so that trials of a dead endpoint stay within one outage.
     */
    static final long FORGET_NANOS = TimeUnit.SECONDS.toNanos(60);

    private volatile boolean active;
    private volatile boolean down;
    private volatile boolean held;
    private volatile long beganNanos;
    private long lastRefusalNanos;
    private boolean probing;

    /** Records a connect that was refused, found no route, or was closed before its TLS or HTTP/2 handshake ended. */
    public synchronized void refused(long nowNanos) {
        if (!active || (!down && nowNanos - lastRefusalNanos > FORGET_NANOS)) {
            begin(nowNanos);
        }
        lastRefusalNanos = nowNanos;
    }

    /** Records that the endpoint has served again, which ended its connect backoff. */
    void served() {
        active = false;
    }

    /** Records that the health check says DOWN. Returns whether that is new. */
    public synchronized boolean markDown(long nowNanos) {
        if (down) {
            return false;
        }
        refused(nowNanos);
        down = true;
        return true;
    }

    /** Records that the health check does not say DOWN. */
    public void markNotDown() {
        if (down) {
            active = false;
            down = false;
        }
    }

    private void begin(long nowNanos) {
        beganNanos = nowNanos;
        active = true;
    }

    /** Whether the health check has marked the endpoint DOWN. */
    public boolean down() {
        return down;
    }

    /** Returns true for one caller, who then tests the endpoint until it calls {@link #endProbing}. */
    public synchronized boolean tryBeginProbing() {
        boolean begins = !probing;
        probing = true;
        return begins;
    }

    public synchronized void endProbing() {
        probing = false;
    }

    public void markHeld(boolean now) {
        held = now;
    }

    /** Whether its pool has failed over to a standby, so that it must get no client until a failback. */
    public boolean held() {
        return held;
    }

    /** How much is left of the first {@code windowNanos} of the outage; 0 if they are over or there is no outage. */
    public long remainingNanos(long windowNanos, long nowNanos) {
        return active ? Math.max(0, windowNanos - (nowNanos - beganNanos)) : 0;
    }
}
