package io.millrace.proxy.feature.plugin;

import static java.util.Objects.requireNonNull;

import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of one filter or source. Once retired, it is closed when nothing uses it. A request keeps the
 * configuration under which its first byte came, so it may arrive later still; the filter is then created again.
 *
 * <p>Threading: any thread.
 */
@NullMarked
final class PluginInstance {
    private static final Logger LOG = LoggerFactory.getLogger(PluginInstance.class);

    final PluginUse use;
    final PluginFactory factory;
    final PluginStats stats;
    final PluginThreads.Queue queue;
    final BlockingWatch blocking = new BlockingWatch();

    private final PluginThreads threads;
    private final OpenInstances open;
    private final ReentrantLock lock = new ReentrantLock();
    // Two adders in place of one count, so that workers share no write.
    private final LongAdder entered = new LongAdder();
    private final LongAdder left = new LongAdder();
    private volatile PluginFactory.@Nullable Created created;
    private volatile @Nullable InstanceContext context;
    private volatile boolean retired;

    PluginInstance(PluginUse use, PluginFactory factory, PluginStats stats, PluginThreads threads, OpenInstances open) {
        this.use = use;
        this.factory = factory;
        this.stats = stats;
        this.threads = threads;
        this.queue = threads.newQueue(use.threads());
        this.open = open;
    }

    /** Keeps it open until {@link #leave}. Call it before {@link #current} or {@link #get}. */
    void enter() {
        entered.increment();
    }

    void leave() {
        left.increment();
    }

    /** Null while it is closed. */
    PluginFactory.@Nullable Created current() {
        return created;
    }

    /** Creates it if necessary, so this runs only on the plug-in's threads. */
    PluginFactory.Created get() throws Exception {
        PluginFactory.Created known = created;
        if (known != null) {
            return known;
        }
        lock.lockInterruptibly();
        try {
            if (created == null) {
                InstanceContext fresh = new InstanceContext(use, stats);
                context = fresh;
                created = PluginThreads.callWith(
                        factory.loader(), () -> factory.creator().create(fresh));
                open.add(this);
                fresh.refuseUnreadSettings();
            }
            return requireNonNull(created);
        } finally {
            lock.unlock();
        }
    }

    /** Whether the next configuration can keep it. */
    boolean suits(PluginFactory next) {
        return factory.equals(next) && !requireNonNull(context).filesChanged();
    }

    void retire() {
        retired = true;
    }

    boolean retired() {
        return retired;
    }

    /** Starts to close it on one of its threads, unless it is in use and not forced. Returns that call, or null. */
    @Nullable
    Future<?> tryClose(boolean force) {
        if (!(force || idle()) || !lock.tryLock()) {
            return null;
        }
        PluginFactory.Created closing = created;
        try {
            // A caller that enters from here on sees null, and waits for the lock.
            created = null;
            FutureTask<?> task = new FutureTask<>(() -> close(requireNonNull(closing)), true);
            if (closing != null && (force || idle()) && threads.newQueue(1).offer(task)) {
                open.remove(this);
                return task;
            }
            created = closing;
            return null;
        } finally {
            lock.unlock();
        }
    }

    /** In this order, equal sums mean that nothing used it between the two. */
    private boolean idle() {
        return left.sum() == entered.sum();
    }

    private void close(PluginFactory.Created closing) {
        try {
            PluginThreads.callWith(factory.loader(), () -> {
                closing.close();
                return closing;
            });
        } catch (Throwable thrown) {
            LOG.warn(
                    "{} failed to close: {}",
                    use.label(),
                    PluginFailure.of(thrown).getMessage());
        }
    }
}
