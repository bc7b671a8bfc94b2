package io.millrace.bench.compare.recovery;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.netty.channel.EventLoop;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** When and how one endpoint responds. It finishes the requests of clients that have left. */
@NullMarked
final class Application {
    private static final int TICK_MILLIS = 10;
    private static final int QUICK_MILLIS = 30;
    private static final int WORKERS_WHEN_FULL = 2;

    enum Response {
        PAGE,
        HEAD_ONLY,
        ERROR,
        FULL
    }

    private final Situation situation;
    private final boolean backup;
    private final EventLoop loop;
    private final Random random;
    private final SharedCores cores = new SharedCores();
    private boolean faulty;
    private int busyWorkers;
    private long freeAtNanos = System.nanoTime();

    Application(Situation situation, boolean backup, EventLoop loop, long seed) {
        this.situation = situation;
        this.backup = backup;
        this.loop = loop;
        this.random = new Random(seed);
        if (situation == Situation.THRASHING) {
            var unused = loop.scheduleAtFixedRate(() -> cores.advance(TICK_MILLIS), 0, TICK_MILLIS, MILLISECONDS);
        }
    }

    void beginFault() {
        faulty = !backup;
    }

    void serve(Consumer<Response> client) {
        Runnable page = () -> client.accept(Response.PAGE);
        switch (situation) {
            case SLOW -> work(backup ? queueForOneWorker(about(200)) : about(faulty ? 4000 : 100), page);
            case FULL -> {
                if (busyWorkers < WORKERS_WHEN_FULL) {
                    work(about(300), page);
                } else {
                    client.accept(Response.FULL);
                }
            }
            case ERRORS -> work(about(QUICK_MILLIS), faulty ? () -> client.accept(Response.ERROR) : page);
            case STALLS -> work(about(QUICK_MILLIS), faulty ? () -> client.accept(Response.HEAD_ONLY) : page);
            case FIREWALL -> work(about(QUICK_MILLIS), page);
            case THRASHING -> cores.add(about(400), page);
        }
    }

    private long about(int millis) {
        return Math.round(millis * random.nextDouble(0.5, 1.5));
    }

    /** Returns the milliseconds until the response. */
    private long queueForOneWorker(long millis) {
        long nowNanos = System.nanoTime();
        long delayNanos = Math.max(0, freeAtNanos - nowNanos) + MILLISECONDS.toNanos(millis);
        freeAtNanos = nowNanos + delayNanos;
        return NANOSECONDS.toMillis(delayNanos);
    }

    private void work(long millis, Runnable respond) {
        busyWorkers++;
        Runnable finish = () -> {
            busyWorkers--;
            respond.run();
        };
        var unused = loop.schedule(finish, millis, MILLISECONDS);
    }
}
