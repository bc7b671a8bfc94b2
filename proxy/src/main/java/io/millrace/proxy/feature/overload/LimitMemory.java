package io.millrace.proxy.feature.overload;

import io.millrace.proxy.backend.overload.LearnedLimit;
import io.millrace.proxy.backend.overload.LimitState;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Passes what was learned about a server to the next endpoint of the same pool and address.
 *
 * <p>Threading: any thread but a worker. Limits: the last {@value #MAX_ABSENT} endpoints that have left.
 */
@NullMarked
final class LimitMemory {
    private static final int MAX_ABSENT = 20_000;

    /** As long as a rollback restores other state. */
    private static final long KEEP_NANOS = TimeUnit.MINUTES.toNanos(15);

    /** After this long without requests, a server is not assumed to be overloaded still. */
    private static final long ENFORCED_NANOS = TimeUnit.SECONDS.toNanos(30);

    record Server(String pool, String address) {}

    record Saved(Server server, LimitState state) {}

    private record Absent(LimitState state, long sinceNanos) {
        LimitState stateAt(long nowNanos) {
            boolean enforced = state.enforced() && nowNanos - sinceNanos < ENFORCED_NANOS;
            return new LimitState(enforced, state.limit(), state.baseNanos(), state.saturatedPerSecond());
        }
    }

    /** Oldest first. */
    private final Map<Server, Absent> absent = new LinkedHashMap<>();

    private final Map<Server, LearnedLimit> present = new HashMap<>();

    /** Call it before workers use the pools. */
    synchronized void follow(Collection<Pool> retired, Collection<Pool> created, long nowNanos) {
        Map<Server, LearnedLimit> next = limits(created);
        Set<LearnedLimit> kept = new HashSet<>(next.values());
        limits(retired).forEach((server, limit) -> {
            present.remove(server);
            if (!kept.contains(limit)) {
                remember(server, limit.state(nowNanos), nowNanos);
            }
        });
        present.putAll(next);
        restore(next, nowNanos);
    }

    private static Map<Server, LearnedLimit> limits(Collection<Pool> pools) {
        Map<Server, LearnedLimit> next = new HashMap<>();
        for (Pool pool : pools) {
            if (pool.config().connections().overload() != null) {
                for (Endpoint endpoint : pool.endpoints()) {
                    next.put(new Server(pool.name(), endpoint.identity().hostAndPort()), endpoint.learnedLimit());
                }
            }
        }
        return next;
    }

    synchronized List<Saved> save(long nowNanos) {
        return present.entrySet().stream()
                .map(entry -> new Saved(entry.getKey(), entry.getValue().state(nowNanos)))
                .toList();
    }

    /** Takes the limits of a predecessor, also for endpoints that are discovered later. */
    synchronized void inherit(List<Saved> limits, long nowNanos) {
        limits.forEach(saved -> remember(saved.server(), saved.state(), nowNanos));
        restore(present, nowNanos);
    }

    private void remember(Server server, LimitState state, long nowNanos) {
        if (!state.equals(LimitState.UNKNOWN)) {
            absent.put(server, new Absent(state, nowNanos));
        }
        if (absent.size() > MAX_ABSENT) {
            absent.remove(absent.keySet().iterator().next());
        }
    }

    private void restore(Map<Server, LearnedLimit> limits, long nowNanos) {
        absent.values().removeIf(each -> nowNanos - each.sinceNanos() > KEEP_NANOS);
        limits.forEach((server, limit) -> {
            Absent returned = absent.remove(server);
            if (returned != null) {
                limit.restore(returned.stateAt(nowNanos), nowNanos);
            }
        });
    }
}
