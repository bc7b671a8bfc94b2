package io.millrace.proxy.cli;

import java.util.concurrent.CompletableFuture;

/**
 * What signals ask of the main thread: reloads, new log files, and at last a stop.
 *
 * <p>Threading: signal handlers ask, the main thread waits; it carries out one order at a time.
 *
 * <p>Limits: any number of one kind asked for while an order is carried out become one; a stop goes before all others.
 */
final class Orders {
    /** One thing to do. */
    enum Order {
        RELOAD,
        REOPEN_LOGS,
        UPGRADE,
        STOP
    }

    /** What a signal to stop is, seen beside those before it. */
    enum Wish {
        FIRST,
        /** Part of the first: some parents signal the process and then its group, in one breath. */
        REPEATED,
        /** The first is taking too long. */
        SECOND
    }

    /** Longer than a program takes for two signals, shorter than a person. */
    private static final long ONE_BREATH_NANOS = 50_000_000;

    private final CompletableFuture<Void> stopAsked = new CompletableFuture<>();
    private boolean upgrade;
    private boolean reload;
    private boolean reopen;
    private boolean stop;
    private long stopAskedNanos;

    synchronized void askReload() {
        reload = true;
        notifyAll();
    }

    synchronized void askReopenLogs() {
        reopen = true;
        notifyAll();
    }

    synchronized void askUpgrade() {
        upgrade = true;
        notifyAll();
    }

    /** Completes with the first wish to stop, for an order that takes long. */
    CompletableFuture<Void> stopAsked() {
        return stopAsked;
    }

    synchronized Wish askStop(long nowNanos) {
        if (stop) {
            return nowNanos - stopAskedNanos < ONE_BREATH_NANOS ? Wish.REPEATED : Wish.SECOND;
        }
        stop = true;
        stopAskedNanos = nowNanos;
        stopAsked.complete(null);
        notifyAll();
        return Wish.FIRST;
    }

    /** The next order, waited for. A stop is given again whenever asked for. */
    synchronized Order await() throws InterruptedException {
        while (!reload && !reopen && !upgrade && !stop) {
            wait();
        }
        if (stop) {
            return Order.STOP;
        }
        if (reload) {
            reload = false;
            return Order.RELOAD;
        }
        if (!reopen) {
            upgrade = false;
            return Order.UPGRADE;
        }
        reopen = false;
        return Order.REOPEN_LOGS;
    }
}
