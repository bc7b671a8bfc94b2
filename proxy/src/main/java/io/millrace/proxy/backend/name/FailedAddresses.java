package io.millrace.proxy.backend.name;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.name.KnownName;
import io.millrace.healthcheck.pool.MemberStatus;
import io.millrace.healthcheck.verdict.ProbeResult;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The addresses at which the server of a name that does not resolve has stopped. An address has failed if one of its endpoints is
 * DOWN or cannot be connected to, and none is known to work.
 *
 * <p>Threading: one thread at a time, which may wait for the health thread.
 */
@NullMarked
final class FailedAddresses {
    /** How long a served client shows that an endpoint works. */
    private static final long SERVED_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** From the least telling to the most. */
    private enum State {
        UNKNOWN,
        FAILED,
        WORKS
    }

    /** An endpoint's counters, and when {@code ok} was last seen to rise. */
    private record Counts(long connectFailures, long gatewayFailures, long ok, long servedNanos) {
        static Counts of(Endpoint endpoint, @Nullable Counts before, long nowNanos) {
            long ok = endpoint.ok();
            long servedNanos = before == null ? nowNanos - SERVED_NANOS : before.servedNanos();
            return new Counts(
                    endpoint.connectFailures().sum(),
                    endpoint.traffic().gatewayFailures(),
                    ok,
                    ok > (before == null ? 0 : before.ok()) ? nowNanos : servedNanos);
        }

        /** A connect that fails for a shortage of the node's own is no gateway failure. */
        boolean connectFailedSince(@Nullable Counts before) {
            return before != null
                    && connectFailures > before.connectFailures()
                    && gatewayFailures > before.gatewayFailures();
        }
    }

    private final NodeHealth health;
    private Map<Endpoint, Counts> counts = Map.of();

    FailedAddresses(NodeHealth health) {
        this.health = health;
    }

    /** The failed addresses by name. Addresses that no endpoint uses go with them, since nothing would notice their end. */
    Map<String, Set<InetAddress>> find(
            Collection<Pool> pools, Map<String, Set<String>> poolsByName, Map<String, KnownName> known, long nowNanos) {
        Set<String> watched = new HashSet<>();
        known.forEach((name, state) -> {
            if (state.lost()) {
                watched.addAll(poolsByName.getOrDefault(name, Set.of()));
            }
        });
        Map<InetAddress, State> states = states(pools, watched, nowNanos);
        Map<String, Set<InetAddress>> failed = new HashMap<>();
        known.forEach((name, state) -> {
            if (state.lost() && state.addresses().stream().anyMatch(address -> states.get(address) == State.FAILED)) {
                Set<InetAddress> addresses = new HashSet<>(state.addresses());
                addresses.removeIf(address -> states.getOrDefault(address, State.FAILED) != State.FAILED);
                failed.put(name, addresses);
            }
        });
        return failed;
    }

    private Map<InetAddress, State> states(Collection<Pool> pools, Set<String> watched, long nowNanos) {
        Map<InetAddress, State> states = new HashMap<>();
        Map<Endpoint, Counts> next = new HashMap<>();
        for (Pool pool : pools) {
            if (watched.contains(pool.name())) {
                for (Endpoint endpoint : pool.endpoints()) {
                    Counts before = counts.get(endpoint);
                    Counts now = Counts.of(endpoint, before, nowNanos);
                    next.put(endpoint, now);
                    states.merge(
                            endpoint.address().getAddress(),
                            state(endpoint, before, now, nowNanos),
                            (one, other) -> one.compareTo(other) > 0 ? one : other);
                }
            }
        }
        counts = next;
        return states;
    }

    private State state(Endpoint endpoint, @Nullable Counts before, Counts now, long nowNanos) {
        if (passesItsCheck(endpoint)) {
            return State.WORKS;
        }
        if (endpoint.outage().down() || endpoint.connectsFail() || now.connectFailedSince(before)) {
            return State.FAILED;
        }
        return nowNanos - now.servedNanos() < SERVED_NANOS ? State.WORKS : State.UNKNOWN;
    }

    private boolean passesItsCheck(Endpoint endpoint) {
        MemberStatus status = health.shownOrNull(endpoint);
        if (status == null || status.check() == null || status.health() == Health.DOWN) {
            return false;
        }
        ProbeResult last = status.check().lastResult();
        return last != null
                && (last.outcome() == ProbeResult.Outcome.PASS || last.outcome() == ProbeResult.Outcome.DEGRADED);
    }
}
