package io.millrace.proxy.net.loop;

import io.millrace.proxy.stats.tally.Ledger;
import io.netty.channel.DefaultEventLoop;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/** Workers for simulations: the caller's thread is theirs, and their deadlines never fire. */
public final class SimulatedWorkers {

    private SimulatedWorkers() {}

    public static Worker on(LongSupplier clock) {
        Executor never = task -> {};
        DefaultEventLoop loop = new DefaultEventLoop(never) {
            @Override
            public boolean inEventLoop(Thread thread) {
                return true;
            }

            @Override
            public void execute(Runnable task) {
                task.run();
            }
        };
        return new Worker(0, loop, Transport.NIO, 1, 0, new Ledger(1, () -> {}).reports(0), new MemoryBudget(), clock);
    }
}
