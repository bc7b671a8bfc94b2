package io.millrace.proxy.lab;

import io.millrace.proxy.testing.Await;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** A bounded wait for a condition that is costly to test, because it starts a program or calls another process. */
public final class Poll {
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final Duration INTERVAL = Duration.ofMillis(50);

    private Poll() {}

    public static void until(Supplier<String> what, BooleanSupplier condition) {
        Await.until(PATIENCE, what, () -> {
            boolean holds = condition.getAsBoolean();
            if (!holds) {
                LockSupport.parkNanos(INTERVAL.toNanos());
            }
            return holds;
        });
    }
}
