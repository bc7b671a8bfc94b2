package io.millrace.proxy.feature.discovery;

import io.millrace.healthcheck.thread.Backoff;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.feature.plugin.NodePlugins;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one source on a thread of its own, and retries it with back-off and jitter. */
@NullMarked
final class SourceThread {
    private static final Logger LOG = LoggerFactory.getLogger(SourceThread.class);
    private static final long FIRST_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long LONGEST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(8);

    /** A source whose list works and whose watch fails must back off too, so only lasting success ends the back-off. */
    private static final long STEADY_NANOS = 3 * LONGEST_WAIT_NANOS;

    private final DiscoveredSet set;
    private final EndpointSource source;
    private final Backoff backoff;
    private final Runnable onNews;
    private final LongAdder failures;
    private final ScheduledExecutorService thread;
    private final RandomGenerator random = new SplittableRandom(Seeds.next());
    private long failuresInARow;
    private long failedNanos = NanoClock.now() - STEADY_NANOS;

    SourceThread(
            DiscoveredSet set,
            DiscoveryConfig.PoolDiscovery settings,
            RegistryClients clients,
            NodePlugins plugins,
            Runnable onNews,
            LongAdder failures) {
        Duration confirmEvery = settings.staleAfter().dividedBy(3);
        this.set = set;
        this.source = settings.source().open(confirmEvery, clients, plugins);
        // Looking at a file burdens no server, and its repair applies within a second like any change.
        long longestWaitNanos =
                source instanceof FileSource ? FIRST_WAIT_NANOS : Math.min(LONGEST_WAIT_NANOS, confirmEvery.toNanos());
        this.backoff = new Backoff(FIRST_WAIT_NANOS, longestWaitNanos);
        this.onNews = onNews;
        this.failures = failures;
        this.thread = OnDemandThread.named("millrace-discovery-" + set.pool());
    }

    void start() {
        source.begin(set.endpoints());
        thread.execute(this::poll);
    }

    private void poll() {
        long pauseNanos = 0;
        try {
            List<Instance> found = source.next();
            if (source.restarted()) {
                set.onRestart();
            }
            if (found != null && set.onReport(found, NanoClock.now())) {
                onNews.run();
            }
            pauseNanos = source.pauseNanos();
            if (set.onProbation(NanoClock.now())) {
                // An old DNS answer must be corrected in time, whatever its TTL.
                pauseNanos = Math.min(pauseNanos, FIRST_WAIT_NANOS);
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            pauseNanos = onFailure(Objects.requireNonNullElse(e.getMessage(), e.toString()));
            pauseNanos = Math.max(pauseNanos, RegistryClients.retryAfterNanos(e));
        } catch (RuntimeException | VirtualMachineError | LinkageError bug) {
            LOG.debug("discovery of pool {}: internal error", set.pool(), bug);
            pauseNanos = onFailure("internal error: " + bug);
        }
        var unused = thread.schedule(this::poll, pauseNanos, TimeUnit.NANOSECONDS);
    }

    /** Returns the time until the next attempt. */
    private long onFailure(String why) {
        if (!thread.isShutdown()) {
            failures.increment();
            set.onFailure(why);
        }
        long nowNanos = NanoClock.now();
        failuresInARow = nowNanos - failedNanos >= STEADY_NANOS ? 1 : failuresInARow + 1;
        long waitNanos = backoff.nanos(failuresInARow);
        failedNanos = nowNanos;
        return random.nextLong(waitNanos / 2, waitNanos);
    }

    /** Does not wait. */
    void stop() {
        thread.shutdownNow();
        source.close();
    }
}
