package io.millrace.proxy.feature.plugin;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.net.loop.NanoClock;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The filters and sources of a node that have yet to be closed. Threading: any thread. */
@NullMarked
final class OpenInstances {
    private static final Logger LOG = LoggerFactory.getLogger(OpenInstances.class);
    private static final long CLOSE_SECONDS = 3;

    private final Set<PluginInstance> open = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService timer = OnDemandThread.named("millrace-plugins");
    private final AtomicBoolean sweepDue = new AtomicBoolean();

    void add(PluginInstance instance) {
        open.add(instance);
        if (instance.retired()) {
            sweepLater();
        }
    }

    void remove(PluginInstance instance) {
        open.remove(instance);
    }

    /** Closes it after its last call. */
    void retire(PluginInstance instance) {
        instance.retire();
        sweepLater();
    }

    private void sweepLater() {
        if (sweepDue.compareAndSet(false, true)) {
            var unused = timer.schedule(this::sweep, 1, TimeUnit.SECONDS);
        }
    }

    private void sweep() {
        sweepDue.set(false);
        close(open.stream().filter(PluginInstance::retired).toList(), false);
        if (open.stream().anyMatch(PluginInstance::retired)) {
            sweepLater();
        }
    }

    /** Closes instances that serve no requests, and waits a short time for them all. */
    void closeNow(Collection<PluginInstance> instances) {
        instances.forEach(this::retire);
        close(instances, true);
    }

    /** Interrupts a call that hangs, or each reload would cost the plug-in a thread. */
    private static void close(Collection<PluginInstance> instances, boolean force) {
        long endNanos = NanoClock.now() + TimeUnit.SECONDS.toNanos(CLOSE_SECONDS);
        Map<PluginInstance, Future<?>> closing = new LinkedHashMap<>();
        for (PluginInstance instance : instances) {
            Optional.ofNullable(instance.tryClose(force)).ifPresent(call -> closing.put(instance, call));
        }
        closing.forEach((instance, call) -> {
            try {
                call.get(endNanos - NanoClock.now(), TimeUnit.NANOSECONDS);
            } catch (ExecutionException | TimeoutException e) {
                call.cancel(true);
                LOG.warn("{} has not closed within {} s", instance.use.label(), CLOSE_SECONDS);
            } catch (InterruptedException hurried) {
                Thread.currentThread().interrupt();
            }
        });
    }

    void stop() {
        OnDemandThread.finish(timer);
        closeNow(open);
    }
}
