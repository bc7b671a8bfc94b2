package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The limits and timeouts that a frontend and the global section set for clients. */
@NullMarked
final class FrontendLimits {
    /** HAProxy's default buffer, and Millrace's default limit for a request target. */
    private static final int DEFAULT_BYTES = 16_384;

    private final ProxySection frontend;
    private final HaproxyModel model;

    FrontendLimits(ProxySection frontend, HaproxyModel model) {
        this.frontend = frontend;
        this.model = model;
    }

    /** Adds them to a listener that has the keys of its bind line. */
    void write(Mapping keys, boolean http) {
        model.setting(frontend, "maxconn", line -> lower(keys, "max-connections", Words.limit(line.arg(0))));
        keys.put("when-full", keys.has("max-connections") || model.global().has("maxconn") ? "wait" : null);
        Duration handshake = model.timeout(frontend, "client-hs");
        if (handshake != null && keys.has("tls")) {
            keys.child("tls")
                    .put("handshake-timeout", Words.between(Duration.ofMillis(100), handshake, Duration.ofMinutes(10)));
        }
        if (http) {
            timeouts(keys);
            sizes(keys);
        }
    }

    private void timeouts(Mapping keys) {
        Mapping timeouts = Mapping.of("request-head", model.timeout(frontend, "http-request", "client"))
                .put("client-idle", model.timeout(frontend, "http-keep-alive", "http-request", "client"));
        keys.put("timeouts", timeouts.isEmpty() ? null : timeouts);
        Duration request = bodyTimeout();
        if (request != null) {
            timeouts.put("request-body", request);
            keys.child("limits").put("min-body-rate", Math.max(1, DEFAULT_BYTES * 1000L / request.toMillis()));
        }
    }

    /** The shortest time in which a body must fill HAProxy's buffer, here or in a backend; null for no limit. */
    private @Nullable Duration bodyTimeout() {
        List<ProxySection> sections = Condition.union(List.of(frontend), model.backendsOf(frontend));
        List<Duration> times = new ArrayList<>();
        for (ProxySection section : sections) {
            Duration request = model.timeout(section.has("timeout http-request") ? section : frontend, "http-request");
            if (request != null && section.has("option http-buffer-request")) {
                times.add(request);
            }
            for (Directive line : section.all("http-request wait-for-body")) {
                model.guard(
                        line,
                        () -> times.add(Words.between(
                                Duration.ofMillis(100),
                                Words.time(String.valueOf(line.readAfter("time"))),
                                Words.DAY)));
                model.out()
                        .differs(line, "its time limits slow bodies on the whole listener; see limits.min-body-rate");
            }
        }
        return times.stream().min(Comparator.naturalOrder()).orElse(null);
    }

    private void sizes(Mapping keys) {
        tuned("tune.http.maxhdr", 1000, count -> keys.child("limits").put("fields", count));
        tuned(
                "tune.bufsize",
                1 << 20,
                bytes -> keys.child("limits")
                        .put("head", Math.max(1024, bytes))
                        .put("target", bytes < DEFAULT_BYTES ? Math.max(1024, bytes) : null));
        if (keys.get("http2") instanceof Mapping http2 ? "on".equals(http2.get("enabled")) : keys.has("tls")) {
            IntConsumer streams = count -> keys.child("http2").put("max-streams", count);
            tuned("tune.h2.max-concurrent-streams", 10_000, streams);
            tuned("tune.h2.fe.max-concurrent-streams", 10_000, streams);
            tuned(
                    "tune.h2.fe.max-total-streams",
                    1_000_000_000,
                    count -> keys.child("http2").put("max-requests", count));
        }
    }

    private void tuned(String name, int max, IntConsumer write) {
        model.setting(model.global(), name, line -> {
            String word = Words.lower(line.arg(0));
            long value = Words.number(word.replaceFirst("k$", "")) * (word.endsWith("k") ? 1024L : 1);
            if (value > 0) {
                write.accept((int) Math.min(value, max));
            }
        });
    }

    /** Keeps several listeners within their frontend's one maxconn. */
    void share(Collection<Mapping> listeners) {
        model.setting(frontend, "maxconn", line -> {
            Mapping root = model.out().root();
            if (!(Words.limit(line.arg(0)) instanceof Integer limit)
                    || (root.get("limits") instanceof Mapping node && isAtMost(node, "connections", limit))) {
                return;
            }
            if (listeners.stream().filter(ListenerRouting::serves).count() <= 1) {
                model.out().differs(line, "a listener that only redirects or refuses has this limit for itself");
            } else if (model.frontends().stream()
                            .filter(other -> !StatsPages.isAll(other))
                            .count()
                    == 1) {
                root.child("limits").put("connections", limit);
            } else {
                List<Mapping> serving =
                        listeners.stream().filter(ListenerRouting::serves).toList();
                serving.forEach(keys -> lower(keys, "max-connections", Math.max(1, limit / serving.size())));
                model.out()
                        .needsAction(
                                line,
                                "the frontend's listeners got equal shares of it; adjust max-connections to their traffic");
            }
        });
    }

    private static void lower(Mapping keys, String key, Object limit) {
        if (limit instanceof Integer number ? !isAtMost(keys, key, number) : !keys.has(key)) {
            keys.put(key, limit);
        }
    }

    private static boolean isAtMost(Mapping keys, String key, int limit) {
        return keys.get(key) instanceof Integer value && value <= limit;
    }
}
