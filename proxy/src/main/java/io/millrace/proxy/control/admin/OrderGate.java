package io.millrace.proxy.control.admin;

import io.millrace.proxy.net.loop.NanoClock;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a node from running orders once it has begun to send its state to a successor, which would not hear of them.
 *
 * <p>Threading: any thread but the loop.
 */
@NullMarked
final class OrderGate {

    private enum State {
        OPEN,
        PAUSED,
        HANDED_OVER
    }

    private State state = State.OPEN;
    private int running;

    /** Waits while the gate is paused. After the handover, redirects the order instead of running it. */
    Answer run(Supplier<Answer> order) {
        synchronized (this) {
            if (!awaitOpen()) {
                return redirect();
            }
            running++;
        }
        try {
            return order.get();
        } finally {
            synchronized (this) {
                running--;
                notifyAll();
            }
        }
    }

    /** For a reload, which the upgrade itself locks out: the pause must not wait for it, and it fails after the handover. */
    Answer runLockedOut(Supplier<Answer> order) {
        if (!awaitOpen()) {
            return redirect();
        }
        Answer answer = order.get();
        return awaitOpen() ? answer : redirect();
    }

    private synchronized boolean awaitOpen() {
        try {
            while (state == State.PAUSED) {
                wait();
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
        return state == State.OPEN;
    }

    private static Answer redirect() {
        return Answer.of(new Problem(
                HttpResponseStatus.TEMPORARY_REDIRECT,
                "the node has been upgraded, and its old process did not run this request; send it again"));
    }

    /** Returns once no order runs, or false after {@code patience}. */
    synchronized boolean pause(Duration patience) throws InterruptedException {
        state = State.PAUSED;
        long endNanos = NanoClock.now() + patience.toNanos();
        for (long left = patience.toNanos(); running > 0 && left > 0; left = endNanos - NanoClock.now()) {
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        return running == 0;
    }

    synchronized void resume() {
        state = State.OPEN;
        notifyAll();
    }

    synchronized void release() {
        state = State.HANDED_OVER;
        notifyAll();
    }
}
