package io.millrace.proxy.feature.policy.auth;

import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.http.OutgoingHttp;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs what the routes with {@code auth.jwt} share, while there are any. Keys and cached tokens survive a reload, and keys an upgrade too.
 *
 * <p>Threading: the thread that applies a configuration; any thread counts and reads metrics.
 */
@NullMarked
final class JwtPart implements FeaturePart, UpgradePart {
    private static final StateMessage<WatchedKeys.Download> DOWNLOAD =
            new StateMessage<>("jwt-keys/1", WatchedKeys.Download.class);
    private static final long MAX_CACHE_BYTES = 64L << 20;

    private record KeysMetrics(String label) {}

    /** Those of the active configuration and of one that is being prepared. */
    private final Map<KeySource, WatchedKeys> watched = new ConcurrentHashMap<>();

    private final Map<TokenRefusal, LongAdder> refusals = new ConcurrentHashMap<>();
    private final Inheritance inheritance;
    private final OutgoingHttp http;
    private Set<KeySource> active = Set.of();
    private @Nullable ExecutorService threads;
    private @Nullable TokenChecks checks;

    JwtPart(Inheritance inheritance, OutgoingHttp http) {
        this.http = http;
        this.inheritance = inheritance;
    }

    @Override
    public Prepared<Void> prepare(Config next) {
        Set<KeySource> sources = next.listeners().stream()
                .flatMap(listener -> Stream.concat(
                        Stream.of(listener.policies()),
                        listener.routes().stream().map(RouteConfig::policies)))
                .flatMap(policies -> policies.all().stream())
                .flatMap(policy -> policy instanceof AuthConfig.Jwt jwt ? Stream.of(jwt.keys()) : Stream.empty())
                .collect(Collectors.toSet());
        if (!sources.isEmpty() && checks == null) {
            Runtime runtime = Runtime.getRuntime();
            threads = OnDemandThread.pool("millrace-jwt", PasswordChecks.COMPUTING_THREADS, TokenChecks.MAX_PENDING);
            checks = new TokenChecks(threads, WallClock.source(), Math.min(MAX_CACHE_BYTES, runtime.maxMemory() / 16));
        }
        for (KeySource source : sources) {
            if (!watched.containsKey(source)) {
                WatchedKeys earlier = named(source.location().label())
                        .min(Comparator.comparing((WatchedKeys other) ->
                                        !other.source().location().equals(source.location()))
                                .thenComparingDouble(WatchedKeys::ageSeconds))
                        .orElse(null);
                watched.put(source, new WatchedKeys(source, earlier, http, NanoClock::now));
            }
        }
        DOWNLOAD.take(inheritance, download -> watched.values().forEach(keys -> keys.inherit(download)));
        Runnable commit = () -> {
            keepOnly(sources);
            watched.values().forEach(WatchedKeys::refresh);
        };
        return new Prepared<>(null, commit, () -> keepOnly(active));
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
        return all.isEmpty() ? null : new JwtReport(all);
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
}
