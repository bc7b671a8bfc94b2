package io.millrace.proxy.net.loop;

import io.millrace.proxy.stats.tally.Ledger;
import io.netty.channel.DefaultEventLoop;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/** Workers for simulations: the caller's thread is theirs, and their deadlines fire only in {@link #tick}. */
public final class SimulatedWorkers {

    private SimulatedWorkers() {}

    public static Worker on(LongSupplier clock) {
        return on(clock, Runnable::run);
    }

    /** Call it every 50 ms of the worker's clock. */
    public static void tick(Worker worker) {
        worker.tick();
    }

    public static Worker on(LongSupplier clock, Executor tasks) {
        Executor never = task -> {};
        DefaultEventLoop loop = new DefaultEventLoop(never) {
            @Override
            public boolean inEventLoop(Thread thread) {
                return true;
            }

            @Override
            public void execute(Runnable task) {
                tasks.execute(task);
            }
        };
        return new Worker(0, loop, Transport.NIO, 1, 0, new Ledger(1, () -> {}).reports(0), new MemoryBudget(), clock);
    }
}
