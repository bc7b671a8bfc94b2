package io.millrace.proxy.backend.name;

import io.millrace.healthcheck.ListDiff;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.name.AddressStore;
import io.millrace.healthcheck.name.KnownName;
import io.millrace.healthcheck.name.NameCounters;
import io.millrace.healthcheck.name.NamePolicy;
import io.millrace.healthcheck.name.Names;
import io.millrace.healthcheck.probe.Fallback;
import io.millrace.healthcheck.probe.Wire;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The host names of a node's endpoints, and what to do when their addresses change.
 *
 * <p>Threading: any thread but the loop of the {@link Wire} and the workers.
 * <br>Ownership: of one thread, {@code millrace-names}, until {@link #close}.
 */
public final class HostNames implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HostNames.class);

    /** 3 s: what a start or reload waits at most, enough to ask two name servers where the first is silent. */
    private static final Duration PATIENCE = Duration.ofSeconds(3);

    private static final int MAX_LINES = 20;
    private static final int MAX_ADDRESSES_SHOWN = 64;
    private static final long WATCH_MILLIS = 1000;

    private record Expanded(List<PoolConfig> written, Map<String, KnownName> known, List<PoolConfig> pools) {
        static final Expanded NONE = new Expanded(List.of(), Map.of(), List.of());
    }

    private final Names names;
    private final NodeHealth health;
    private final Journal journal;
    private final Runnable onChange;
    private final Supplier<Collection<Pool>> pools;
    private final FailingNames failing;
    private final FailedAddresses failed;
    private final RecentAddresses recent = new RecentAddresses();
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-names");
    private final AtomicBoolean changed = new AtomicBoolean();
    private volatile Map<String, Set<String>> poolsByName = Map.of();
    private volatile Set<String> unchecked = Set.of();
    private volatile List<PoolConfig> followed = List.of();
    private Set<String> complaints = Set.of();
    private Map<Expansion.Use, Fallback> fallbacks = Map.of();
    private Expanded last = Expanded.NONE;

    /** Null while the configuration has no host names. */
    private ScheduledFuture<?> watching;

    /**
     * @param pools those of the active configuration, whose endpoints are watched for failures
     * @param onChange called on the thread of this object when other addresses are known; one change may stand for several
     */
    public HostNames(NodeHealth health, Supplier<Collection<Pool>> pools, long seed, Runnable onChange) {
        this.health = health;
        this.journal = health.journal();
        this.pools = pools;
        this.onChange = onChange;
        this.failing = new FailingNames(health);
        this.failed = new FailedAddresses(health);
        this.names = new Names(health.wire(), NanoClock::now, seed, new News());
    }

    /**
     * The pools of a configuration with the addresses of its host names, which are asked for from here on. Waits up to 3 s for
     * names that nobody has asked for yet, then goes on without them.
     */
    public List<PoolConfig> apply(NamePolicy policy, List<PoolConfig> written) {
        return apply(policy, written, true);
    }

    private List<PoolConfig> apply(NamePolicy policy, List<PoolConfig> written, boolean waits) {
        // Without names so far, only a changed pool can have one.
        List<PoolConfig> candidates =
                poolsByName.isEmpty() ? ListDiff.byIdentity(followed, written).added(written) : written;
        Map<String, Set<String>> wanted = Expansion.poolsByName(candidates);
        poolsByName = wanted;
        unchecked = Expansion.poolsByName(candidates.stream()
                        .filter(pool -> pool.healthCheck() == null)
                        .toList())
                .keySet();
        followed = written;
        names.inherit(recentAddresses());
        CompletableFuture<?> asked = names.apply(policy, wanted.keySet());
        if (waits) {
            await(asked);
        }
        names.save();
        health.retainHostNames(
                (pool, name) -> wanted.getOrDefault(name, Set.of()).contains(pool));
        watch(!wanted.isEmpty());
        return expanded(written);
    }

    /** As {@link #apply}, but asks nothing if the pools have the same names as before. */
    public List<PoolConfig> follow(NamePolicy policy, List<PoolConfig> written) {
        List<PoolConfig> added = ListDiff.byIdentity(followed, written).added(written);
        if (poolsByName.isEmpty() && Expansion.poolsByName(added).isEmpty()) {
            followed = written;
            return written;
        }
        if (poolsByName.isEmpty()) {
            return apply(policy, written, added.stream().anyMatch(Expansion::hasTrustedName));
        }
        followed = written;
        List<PoolConfig> reused = reusedOrNull(written);
        if (reused != null) {
            return reused;
        }
        // A tenant's silent name server must not delay the changes of the others.
        return Expansion.poolsByName(written).equals(poolsByName)
                ? expanded(written)
                : apply(policy, written, added.stream().anyMatch(Expansion::hasTrustedName));
    }

    /** Spares a pass over all pools if only those without names have changed. */
    private synchronized List<PoolConfig> reusedOrNull(List<PoolConfig> written) {
        ListDiff diff = ListDiff.byIdentity(last.written(), written);
        if (!complaints.isEmpty()
                || !last.known().equals(names.known())
                || diff.removed(last.written()).stream().anyMatch(Expansion::hasName)
                || diff.added(written).stream().anyMatch(Expansion::hasName)) {
            return null;
        }
        last = new Expanded(written, last.known(), diff.carry(last.pools(), written::get));
        return last.pools();
    }

    /** Keeps the addresses for a restart. Call it before the first {@link #apply}. */
    public void useStore(AddressStore store) {
        names.useStore(store);
    }

    /** Whether every pool with this name had a health check in the last {@link #apply}. Threading: any thread. */
    public boolean isChecked(String name) {
        return !unchecked.contains(name);
    }

    /** As {@link Names#inherit}. */
    public void inherit(Map<String, List<InetAddress>> addresses) {
        addresses.forEach((name, known) -> recent.add(name, known, NanoClock.now()));
    }

    /** The addresses of the names in use, and of those that a recent change has removed. */
    public Map<String, List<InetAddress>> recentAddresses() {
        long nowNanos = NanoClock.now();
        names.known().forEach((name, known) -> {
            if (!known.pending()) {
                recent.add(name, known.addresses(), nowNanos);
            }
        });
        return recent.all(nowNanos);
    }

    /** The pools of a configuration that is not applied, with the addresses that its names have within a time. */
    public List<PoolConfig> resolveOnce(Config config, Duration patience) {
        Set<String> wanted = Expansion.poolsByName(config.pools()).keySet();
        if (wanted.isEmpty()) {
            return config.pools();
        }
        Names once = new Names(health.wire(), NanoClock::now, Seeds.next(), new Unheard());
        try {
            once.apply(config.names(), wanted)
                    .completeOnTimeout(Map.of(), patience.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
            return Expansion.of(config.pools(), once.known()).pools();
        } finally {
            once.stop();
        }
    }

    private static final class Unheard implements Names.Listener {
        @Override
        public void onChange(Map<String, KnownName> known) {}

        @Override
        public void onLost(String name, KnownName known) {}

        @Override
        public void onBack(String name, KnownName known) {}
    }

    private synchronized void watch(boolean needed) {
        if (needed && watching == null) {
            watching = thread.scheduleWithFixedDelay(
                    () -> runLogged(this::refreshStaleNames), WATCH_MILLIS, WATCH_MILLIS, TimeUnit.MILLISECONDS);
        } else if (!needed && watching != null) {
            watching.cancel(false);
            watching = null;
        }
    }

    private void refreshStaleNames() {
        names.save();
        names.checkSystemFiles();
        names.refresh(failing.find(pools.get(), poolsByName, names.known(), NanoClock.now()));
        names.forget(failed.find(pools.get(), poolsByName, names.known(), NanoClock.now()));
    }

    /** A scheduled executor would swallow the error, and never run a periodic task again. */
    private void runLogged(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            if (!thread.isShutdown()) {
                LOG.error("cannot update the addresses of host names", e);
            }
        }
    }

    private static void await(CompletableFuture<?> asked) {
        try {
            asked.get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException goOnWithout) {
            LOG.warn(
                    "not all host names were answered within {} s; their endpoints come when they are",
                    PATIENCE.toSeconds());
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }

    /** The pools with the addresses that are known now. */
    private synchronized List<PoolConfig> expanded(List<PoolConfig> pools) {
        Map<String, KnownName> known = names.known();
        Expansion expansion = poolsByName.isEmpty()
                ? new Expansion(pools, List.of(), Map.of())
                : Expansion.of(pools, known, fallbacks);
        fallbacks = expansion.fallbacks();
        last = poolsByName.isEmpty() ? Expanded.NONE : new Expanded(pools, known, expansion.pools());
        expansion.complaints().stream()
                .filter(complaint -> !complaints.contains(complaint))
                .limit(MAX_LINES)
                .forEach(LOG::warn);
        complaints = new HashSet<>(expansion.complaints());
        return expansion.pools();
    }

    /** What is known of each name. */
    public Map<String, KnownName> known() {
        return names.known();
    }

    /** How many names stopped resolving, or never did. */
    public long lost() {
        return names.known().values().stream().filter(KnownName::lost).count();
    }

    public NameCounters counters() {
        return names.counters();
    }

    /** Asks for no name any more. A change under way is not waited for. */
    @Override
    public void close() {
        names.stop();
        thread.shutdown();
    }

    /** What the loop is told; it hands work to the thread of this object and waits for nothing. */
    private final class News implements Names.Listener {
        private Map<String, KnownName> before = Map.of();

        @Override
        public void onChange(Map<String, KnownName> known) {
            new TreeMap<>(known)
                    .entrySet().stream()
                            .filter(name ->
                                    !addresses(before.get(name.getKey())).equals(addresses(name.getValue())))
                            .limit(MAX_LINES)
                            .forEach(name -> LOG.info(
                                    "host name {} is {}, was {}",
                                    name.getKey(),
                                    addresses(name.getValue()),
                                    addresses(before.get(name.getKey()))));
            before = known;
            if (changed.compareAndSet(false, true)) {
                later();
            }
        }

        private void later() {
            try {
                thread.execute(() -> {
                    changed.set(false);
                    runLogged(onChange);
                });
            } catch (OutOfMemoryError lacking) {
                // This is how Java says that the system grants no further thread.
                changed.set(false);
                LOG.warn("a change of addresses waits for the next one: {}", lacking.getMessage());
            }
        }

        @Override
        public void onLost(String name, KnownName known) {
            boolean kept = !known.addresses().isEmpty();
            note(
                    Kind.NAME_LOST,
                    name,
                    kept ? "resolved" : "not known",
                    kept ? "keeps " + addresses(known) : "no address",
                    List.of(Cause.seen(known.trouble())));
        }

        @Override
        public void onBack(String name, KnownName known) {
            note(Kind.NAME_BACK, name, "lost", addresses(known), List.of());
        }

        private void note(Kind kind, String name, String before, String after, List<Cause> causes) {
            for (String pool : poolsByName.getOrDefault(name, Set.of())) {
                journal.record(new Change(kind, pool, name, before, after, causes, Times.UNKNOWN), NanoClock.now());
            }
        }
    }

    private static String addresses(KnownName known) {
        if (known == null || known.addresses().isEmpty()) {
            return "nowhere";
        }
        int more = known.addresses().size() - MAX_ADDRESSES_SHOWN;
        return known.addresses().stream()
                .limit(MAX_ADDRESSES_SHOWN)
                .map(InetAddress::getHostAddress)
                .collect(Collectors.joining(", ", "", more > 0 ? " and " + more + " more" : ""));
    }
}
