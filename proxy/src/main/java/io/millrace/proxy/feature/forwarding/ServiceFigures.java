package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.feature.forwarding.ForwardingConfig.Binding;
import io.millrace.proxy.feature.forwarding.ForwardingReport.ForwardedEndpoint;
import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.traffic.l4.ConnectionFailure;
import io.millrace.proxy.traffic.l4.udp.Drop;
import io.millrace.proxy.traffic.listener.EntranceFailure;
import io.millrace.proxy.traffic.listener.Listener;
import io.millrace.proxy.traffic.listener.ListenerSettings;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Adds the kernel's counts for one service to the figures of its listener, pool and endpoints. Unlike a relayed
 * connection, a forwarded one gets its outcome from its handshake.
 *
 * <p>Threading: the flow thread.
 */
@NullMarked
final class ServiceFigures {
    /** An address with traffic. It stays while it is in the pool or has flows. */
    private static final class Totals {
        final Handshakes handshakes = new Handshakes();
        long started;
        long bytesIn;
        long bytesOut;
    }

    private final Service service;
    private final Cause failure;
    private final Map<InetSocketAddress, Totals> totals = new LinkedHashMap<>();
    private final Map<InetSocketAddress, Endpoint> members = new HashMap<>();

    /** This service's part of each gauge. Other services and the workers add to the same gauges. */
    private Map<LongAdder, Integer> shares = Map.of();

    private List<ForwardedEndpoint> endpoints = List.of();
    private @Nullable Listener listener;
    private @Nullable Pool pool;

    ServiceFigures(Service service) {
        this.service = service;
        failure = service.tcp() ? ConnectionFailure.UNAVAILABLE.cause() : Drop.NO_ENDPOINT.causeOrNull();
    }

    /** Finds the running listener and pool. A retired service may have neither. */
    void bind(Binding binding, InForce active) {
        listener = active.listeners().stream()
                .map(InForce.BoundListener::listener)
                .filter(each -> each.name().equals(binding.listener().name())
                        && each.protocol() == binding.listener().protocol())
                .findFirst()
                .orElse(null);
        Pool next = active.pools().stream()
                .filter(each -> each.name().equals(binding.pool().name()))
                .findFirst()
                .orElse(null);
        if (!Objects.equals(next, pool)) {
            pool = next;
            members.clear();
            if (next != null) {
                next.endpoints().forEach(endpoint -> members.putIfAbsent(endpoint.address(), endpoint));
            }
        }
    }

    /** {@code open} has the flows that this node carries. */
    void add(Counts counts, Map<InetSocketAddress, Integer> open, long nowMillis) {
        counts.endpoints().forEach(this::addTraffic);
        addRejected(counts.denied(), counts.unavailable());
        open.keySet().forEach(address -> totals.computeIfAbsent(address, unused -> new Totals()));
        totals.keySet().removeIf(address -> !members.containsKey(address) && !open.containsKey(address));
        totals.forEach((address, total) -> addFailed(members.get(address), total.handshakes.takeFailed(nowMillis)));
        showOpen(open);
        endpoints = totals.entrySet().stream()
                .map(each -> new ForwardedEndpoint(
                        IpLiteral.textWithPort(each.getKey()),
                        members.containsKey(each.getKey()),
                        open.getOrDefault(each.getKey(), 0),
                        each.getValue().started,
                        each.getValue().bytesIn,
                        service.mode() == Mode.NAT ? Long.valueOf(each.getValue().bytesOut) : null))
                .toList();
    }

    List<ForwardedEndpoint> endpoints() {
        return endpoints;
    }

    /** Takes its flows out of the gauges. */
    void clear() {
        setShares(Map.of());
    }

    private void addTraffic(InetSocketAddress address, Counts.Traffic traffic) {
        Totals total = totals.computeIfAbsent(address, unused -> new Totals());
        total.started += traffic.started();
        total.bytesIn += traffic.bytesIn();
        total.bytesOut += traffic.bytesOut();
        long served = total.handshakes.add(traffic.started(), traffic.connected());
        Endpoint endpoint = members.get(address);
        addOutcome(Cause.SERVED, endpoint, served);
        if (pool != null && endpoint != null) {
            pool.forwarded(endpoint, traffic.started());
            endpoint.connects().add(traffic.started());
            endpoint.traffic().forwardedOk().add(served);
            if (listener != null && !(listener.settings() instanceof ListenerSettings.Tcp)) {
                endpoint.traffic().flows().add(traffic.started());
            }
            if (served > 0) {
                endpoint.forwarded().failing().set(false);
            }
            endpoint.tally().forwarded(traffic.bytesIn(), traffic.bytesOut());
        }
        if (listener != null && listener.settings() instanceof ListenerSettings.Tcp settings) {
            listener.accepted().add(traffic.started());
            settings.tcp().route().tally().forwarded(traffic.bytesIn(), traffic.bytesOut());
        } else if (listener != null) {
            listener.udpCounters().opened().add(traffic.started());
            listener.udpCounters().clientBytes().add(traffic.bytesIn());
            listener.udpCounters().endpointBytes().add(traffic.bytesOut());
        }
    }

    private void addRejected(long denied, long unavailable) {
        addFailed(null, unavailable);
        if (pool != null) {
            pool.counters().unavailable().add(unavailable);
        }
        if (listener != null && denied + unavailable > 0) {
            listener.accepted().add(denied + unavailable);
            listener.outcomes().add(EntranceFailure.DENIED.causeOrNull(), denied);
            Objects.requireNonNull(
                            service.tcp()
                                    ? listener.entranceFailures().get(EntranceFailure.DENIED)
                                    : listener.udpCounters().drops().get(Drop.DENIED))
                    .add(denied);
        }
    }

    private void addFailed(@Nullable Endpoint endpoint, long count) {
        if (count == 0 || listener == null || pool == null) {
            return;
        }
        addOutcome(failure, endpoint, count);
        pool.counters().failures().add(failure.word(), count);
        Objects.requireNonNull(
                        service.tcp()
                                ? listener.connectionFailures().get(ConnectionFailure.UNAVAILABLE)
                                : listener.udpCounters().drops().get(Drop.NO_ENDPOINT))
                .add(count);
        if (endpoint != null) {
            endpoint.connectFailures().add(count);
            endpoint.forwarded().failed().add(count);
            endpoint.forwarded().failing().set(true);
        }
    }

    private void addOutcome(Cause cause, @Nullable Endpoint endpoint, long count) {
        if (listener == null || pool == null) {
            return;
        }
        listener.outcomes().add(cause, count);
        pool.counters().outcomes().add(cause, count);
        if (listener.settings() instanceof ListenerSettings.Tcp settings) {
            settings.tcp().route().tally().outcomes().add(cause, count);
        }
        if (endpoint != null) {
            endpoint.tally().outcomes().add(cause, count);
        }
    }

    private void showOpen(Map<InetSocketAddress, Integer> open) {
        Map<LongAdder, Integer> next = new HashMap<>();
        open.forEach((address, count) -> {
            Endpoint endpoint = members.get(address);
            if (endpoint != null) {
                next.put(endpoint.forwarded().open(), count);
                next.put(endpoint.connections(), count);
            }
        });
        if (listener != null) {
            next.put(listener.forwardedAddresses(), 1);
            next.put(
                    listener.forwardedOpen(),
                    open.values().stream().mapToInt(Integer::intValue).sum());
        }
        setShares(next);
    }

    private void setShares(Map<LongAdder, Integer> next) {
        Map<LongAdder, Integer> changes = new HashMap<>(next);
        shares.forEach((gauge, count) -> changes.merge(gauge, -count, Integer::sum));
        changes.forEach(LongAdder::add);
        shares = next;
    }
}
