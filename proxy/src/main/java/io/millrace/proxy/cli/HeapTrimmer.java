package io.millrace.proxy.cli;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.node.Node;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts full collections by a {@link CollectionSchedule}, if {@code bin/millrace} asks for that.
 *
 * <p>Why: the parallel collector of Java 25 lets the old generation grow to its maximum, a sixth of the RAM, before it
 * collects any of it. Threading: its own thread.
 */
@NullMarked
final class HeapTrimmer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HeapTrimmer.class);
    private static final int INTERVAL_SECONDS = 2;

    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-heap");
    private final CollectionSchedule schedule;
    private final Node node;
    private long lastOutcomes;
    private long lastUsedBytes;

    HeapTrimmer(Node node) {
        this.node = node;
        long minBusyMib = Integer.getInteger("millrace.heap.trim", 0);
        schedule = new CollectionSchedule(minBusyMib << 20, heapBytes(), NanoClock.now());
        if (minBusyMib > 0) {
            var unused =
                    thread.scheduleWithFixedDelay(this::check, INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
        }
    }

    private static long heapBytes() {
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private void check() {
        // A small node never loads the management classes for this.
        if (heapBytes() > CollectionSchedule.MIN_IDLE_BYTES) {
            ManagementFactory.getMemoryPoolMXBeans().stream()
                    .filter(pool -> pool.getName().equals("PS Old Gen"))
                    .forEach(this::collectIfDue);
        }
    }

    private void collectIfDue(MemoryPoolMXBean old) {
        long usedBytes = old.getUsage().getUsed();
        long outcomes = node.inForce().listeners().stream()
                .mapToLong(bound -> bound.listener().outcomes().total())
                .sum();
        boolean idle = node.admission().open() == 0
                && outcomes == lastOutcomes
                && CollectionSchedule.isQuiet(lastUsedBytes, usedBytes);
        lastOutcomes = outcomes;
        lastUsedBytes = usedBytes;
        long beganNanos = NanoClock.now();
        if (schedule.isDue(usedBytes, old.getCollectionUsage().getUsed(), idle, beganNanos)) {
            System.gc();
            lastUsedBytes = old.getUsage().getUsed();
            schedule.onCollected(lastUsedBytes, idle, beganNanos, NanoClock.now());
            LOG.debug("full collection: {} MiB before, {} MiB after", usedBytes >> 20, lastUsedBytes >> 20);
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
