package io.millrace.proxy.feature.policy.auth;

import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs what the routes with {@code auth.jwt} share, while there are any. Keys and cached tokens survive a reload.
 * The {@link KeyArchive} keeps downloads for longer.
 *
 * <p>Threading: the thread that applies a configuration; any thread counts and reads metrics.
 */
@NullMarked
final class JwtPart implements FeaturePart, UpgradePart {
    private static final StateMessage<WatchedKeys.Download> DOWNLOAD =
            new StateMessage<>("jwt-keys/1", WatchedKeys.Download.class);
    private static final StateMessage<KeyArchive.StoredKeys> ARCHIVED =
            new StateMessage<>("jwt-archive/1", KeyArchive.StoredKeys.class);
    private static final long MAX_CACHE_BYTES = 64L << 20;
    private static final int MAX_UNUSED_FILES = 64;

    /** How long the source has to give the keys of a start, or to withdraw restored keys before they are used. */
    private static final long FIRST_READ_SECONDS = 3;

    /** Limited, because the other routes must serve, and the provider may be behind one of them. */
    private static final long MAX_UNREADY_NANOS = TimeUnit.MINUTES.toNanos(1);

    private record KeysMetrics(String label) {}

    /** Those of the active configuration and of one that is being prepared. */
    private final Map<KeySource, WatchedKeys> watched = new ConcurrentHashMap<>();

    private final Map<TokenRefusal, LongAdder> refusals = new ConcurrentHashMap<>();
    private final Map<TokenRules, ClaimMismatch> mismatches = new ConcurrentHashMap<>();
    private final NodeContext node;
    private final LongSupplier clock;
    private @Nullable KeyArchive archive;

    /** The last reader of each key file, oldest first. An earlier configuration may hold keys that have left the file. */
    private final Map<String, WatchedKeys> fileReaders = new LinkedHashMap<>();

    /** Those that the node started with. A reload or an upgrade must not make it unready. */
    private volatile Set<KeySource> sinceStart = Set.of();

    private volatile long startedNanos;
    private Set<KeySource> active = Set.of();
    private List<ListenerConfig> followed = List.of();
    private @Nullable ExecutorService threads;
    private @Nullable TokenChecks checks;

    JwtPart(NodeContext node, LongSupplier clock) {
        this.node = node;
        this.clock = clock;
    }

    @Override
    public Prepared<Void> refresh(Config next) {
        // Most changes of a cluster are pods, and concern no route.
        return next.listeners().equals(followed) ? Prepared.onCommit(() -> {}) : prepare(next, false);
    }

    @Override
    public Prepared<Void> prepare(Config next) {
        return prepare(next, true);
    }

    private static void addJwts(Policies policies, List<AuthConfig.Jwt> found) {
        policies.byType().forEach((type, policy) -> {
            if (policy instanceof AuthConfig.Jwt jwt) {
                found.add(jwt);
            }
        });
    }

    private Prepared<Void> prepare(Config next, boolean reload) {
        List<AuthConfig.Jwt> configured = new ArrayList<>();
        for (ListenerConfig listener : next.listeners()) {
            addJwts(listener.policies(), configured);
            listener.routes().forEach(route -> addJwts(route.policies(), configured));
        }
        Set<KeySource> sources = configured.stream().map(AuthConfig.Jwt::keys).collect(Collectors.toSet());
        if (!reload && sources.equals(active)) {
            return Prepared.onCommit(() -> followed = next.listeners());
        }
        if (!sources.isEmpty() && checks == null) {
            Runtime runtime = Runtime.getRuntime();
            threads = OnDemandThread.pool("millrace-jwt", PasswordChecks.COMPUTING_THREADS, TokenChecks.MAX_PENDING);
            checks = new TokenChecks(threads, WallClock.source(), Math.min(MAX_CACHE_BYTES, runtime.maxMemory() / 16));
        }
        noteFileReaders();
        List<WatchedKeys> added = sources.stream()
                .filter(source -> !watched.containsKey(source))
                .map(this::create)
                .toList();
        added.forEach(keys -> watched.put(keys.source(), keys));
        inherit();
        List<WatchedKeys> restored = added.stream().filter(this::restore).toList();
        // A starting node refuses clients meanwhile, instead of making their tokens wait.
        List<WatchedKeys> awaited = node.serving() || node.inheritance().waiting() ? restored : added;
        awaited.forEach(WatchedKeys::refresh);
        awaitReads(awaited);
        Runnable commit = () -> {
            followed = next.listeners();
            keepOnly(sources);
            mismatches
                    .keySet()
                    .retainAll(configured.stream().map(AuthConfig.Jwt::rules).collect(Collectors.toSet()));
            (reload ? watched.values() : added)
                    .stream().filter(keys -> !awaited.contains(keys)).forEach(WatchedKeys::refresh);
            if (archive != null) {
                archive.prune(sources.stream().map(KeySource::url).filter(Objects::nonNull));
            }
        };
        return new Prepared<>(null, commit, () -> keepOnly(active));
    }

    private WatchedKeys create(KeySource source) {
        WatchedKeys earlier = named(source.location().label())
                .min(Comparator.comparing((WatchedKeys other) ->
                                !other.source().location().equals(source.location()))
                        .thenComparingDouble(WatchedKeys::ageSeconds))
                .orElse(null);
        return new WatchedKeys(
                source, earlier, node.http(), clock, download -> archive().add(download, source.trusted()));
    }

    private synchronized KeyArchive archive() {
        if (archive == null) {
            archive = new KeyArchive(node.store(), WallClock.source());
        }
        return archive;
    }

    private void inherit() {
        ARCHIVED.take(node.inheritance(), stored -> archive().put(stored));
        DOWNLOAD.take(node.inheritance(), download -> watched.values().forEach(keys -> keys.inherit(download)));
    }

    /** Gives a new reader the keys that its source last had. Returns whether it now has keys that may be outdated. */
    private boolean restore(WatchedKeys keys) {
        KeySource source = keys.source();
        String url = source.url();
        if (url == null) {
            WatchedKeys last = fileReaders.get(source.location().label());
            if (last != null) {
                keys.continueFrom(last);
            }
            return true;
        }
        WatchedKeys.Download stored = keys.lastDownload() == null ? archive().find(url, source.trusted()) : null;
        if (stored != null) {
            keys.inherit(stored);
        }
        return stored != null;
    }

    private void noteFileReaders() {
        watched.forEach((source, keys) -> {
            if (source.url() == null) {
                fileReaders.remove(source.location().label());
                fileReaders.put(source.location().label(), keys);
            }
        });
        while (fileReaders.size() > watched.size() + MAX_UNUSED_FILES) {
            fileReaders.remove(fileReaders.keySet().iterator().next());
        }
    }

    @Override
    public void onStarted() {
        startedNanos = clock.getAsLong();
        sinceStart = node.inheritance().waiting() ? Set.of() : active;
        // The provider may be behind one of the listeners, which were closed until now.
        watched.values().stream().forEach(WatchedKeys::retryNow);
    }

    @Override
    public @Nullable String unreadyReason() {
        boolean waiting = clock.getAsLong() - startedNanos < MAX_UNREADY_NANOS
                && sinceStart.stream()
                        .map(watched::get)
                        .anyMatch(keys -> keys != null && keys.source().url() != null && keys.lastDownload() == null);
        return waiting ? "jwt: the keys have not been downloaded yet" : null;
    }

    private void keepOnly(Set<KeySource> sources) {
        active = sources;
        for (WatchedKeys keys : List.copyOf(watched.values())) {
            if (!sources.contains(keys.source())) {
                watched.remove(keys.source());
                keys.close();
            }
        }
        if (sources.isEmpty() && threads != null) {
            threads.shutdown();
            threads = null;
            checks = null;
        }
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        if (archive != null) {
            for (KeyArchive.StoredKeys stored : archive.all()) {
                successor.send(ARCHIVED.of(stored));
            }
        }
        for (WatchedKeys keys : watched.values()) {
            WatchedKeys.Download download = keys.lastDownload();
            if (download != null) {
                successor.send(DOWNLOAD.of(download));
            }
        }
    }

    /** There are several if routes read one file or URL with different settings. */
    private Stream<WatchedKeys> named(String label) {
        return watched.values().stream()
                .filter(keys -> keys.source().location().label().equals(label));
    }

    /** Null without any keys to watch. Threading: any thread. */
    @Nullable
    JwtReport report() {
        List<JwtReport.Keys> all = watched.values().stream()
                .map(WatchedKeys::report)
                .sorted(Comparator.comparing(JwtReport.Keys::location))
                .toList();
        List<String> unmatched = mismatches.values().stream()
                .map(ClaimMismatch::unmatched)
                .filter(Objects::nonNull)
                .distinct()
                .sorted()
                .toList();
        return all.isEmpty() ? null : new JwtReport(all, unmatched.isEmpty() ? null : unmatched);
    }

    ClaimMismatch mismatch(TokenRules rules) {
        return mismatches.computeIfAbsent(rules, first -> new ClaimMismatch(rules, clock));
    }

    WatchedKeys keys(KeySource source) {
        return Objects.requireNonNull(watched.get(source));
    }

    TokenChecks checks() {
        return Objects.requireNonNull(checks);
    }

    void count(TokenRefusal refusal) {
        counter(refusal).increment();
    }

    private LongAdder counter(TokenRefusal refusal) {
        return refusals.computeIfAbsent(refusal, first -> new LongAdder());
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        Map<Object, Consumer<Registration>> groups = new HashMap<>();
        TokenChecks running = checks;
        if (running != null) {
            groups.put(running, metrics -> addTokens(metrics, running));
        }
        watched.forEach((source, keys) -> {
            String label = source.location().label();
            groups.put(new KeysMetrics(label), metrics -> addKeys(metrics, label, keys.failures()));
        });
        return groups;
    }

    private void addTokens(Registration metrics, TokenChecks running) {
        metrics.counter(
                "millrace.jwt.signature.checks",
                "Token signatures that were checked",
                Tags.empty(),
                running.signatures());
        metrics.gauge(
                "millrace.jwt.cached.tokens",
                "Verified tokens in the cache",
                Tags.empty(),
                running,
                TokenChecks::cachedTokens);
        for (TokenRefusal refusal : TokenRefusal.values()) {
            metrics.counter(
                    "millrace.jwt.refusals",
                    "Requests that auth.jwt refused",
                    Tags.of("reason", Registration.label(refusal)),
                    counter(refusal));
        }
    }

    private void addKeys(Registration metrics, String label, LongAdder failures) {
        Tags tags = Tags.of("keys", label);
        metrics.counter("millrace.jwt.keys.failures", "Failed attempts to read the keys", tags, failures);
        metrics.gauge(
                "millrace.jwt.keys",
                "Keys in use",
                tags,
                label,
                name -> named(name)
                        .mapToInt(keys -> keys.current().size())
                        .min()
                        .orElse(0));
        metrics.gauge(
                "millrace.jwt.keys.age.seconds",
                "Time since the keys were last read",
                tags,
                label,
                name -> named(name).mapToDouble(WatchedKeys::ageSeconds).max().orElse(0));
    }

    @Override
    public void close() {
        keepOnly(Set.of());
    }

    /** Not with {@code completeOnTimeout}, whose timer thread would outlive an embedded node. */
    private static void awaitReads(List<WatchedKeys> keys) {
        CountDownLatch read = new CountDownLatch(keys.size());
        for (WatchedKeys each : keys) {
            var unused = each.pendingRead().whenComplete((none, failure) -> read.countDown());
        }
        try {
            read.await(FIRST_READ_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }
}
