package io.millrace.proxy.node.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.name.NameCounters;
import io.millrace.proxy.backend.health.NodeHealth;
import io.millrace.proxy.backend.name.HostNames;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.decision.NodeDecisions;
import io.millrace.proxy.net.tls.CertificateWatch;
import io.millrace.proxy.net.tls.FromFiles;
import io.millrace.proxy.stats.metrics.TableRegistry;
import io.millrace.proxy.traffic.accesslog.LineSink;
import io.millrace.proxy.traffic.listener.Admission;
import io.millrace.proxy.traffic.listener.Listener;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.sessionsync.table.SessionTable;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The counters of the data path as meters. The data path adds to its own counters; they are read only when somebody asks.
 *
 * <p>Threading: the thread that applies a configuration. Limits: no label comes from a client.
 */
public final class NodeMeters {

    private final TableRegistry registry;
    private final NodeHealth decided;
    private final HealthMeters health;
    private final EndpointMetrics endpoints;
    private final PoolMeters pools;
    private final OverloadMetrics overload;
    private final RouteMetrics routes;
    private final ExpiryMetrics expiries;
    private final HostNames hostNames;
    private final CertificateWatch certificates;
    private final Map<Object, List<Meter>> metersOf = new HashMap<>();

    public NodeMeters(TableRegistry registry, NodeHealth health, HostNames hostNames, CertificateWatch certificates) {
        this.registry = registry;
        this.decided = health;
        this.health = new HealthMeters(health);
        this.endpoints = new EndpointMetrics(registry, this.health);
        this.pools = new PoolMeters(registry, this.health);
        this.overload = new OverloadMetrics(registry);
        this.routes = new RouteMetrics(registry);
        this.hostNames = hostNames;
        this.certificates = certificates;
        this.expiries = new ExpiryMetrics(registry);
    }

    /**
     * Removes the meters of what is gone, then registers those of what is new: where something gives way to another of the same
     * name, the registry would else hand out the meters of the former.
     */
    public void update(
            Admission admission,
            Map<String, Listener> listeners,
            Pools active,
            RouteTallies tallies,
            Map<String, Map<String, List<PolicyCounter>>> policies,
            List<FromFiles> tls,
            Collection<LineSink> logs,
            Map<String, List<SessionTable>> sessions,
            List<FeaturePart> features) {
        Map<Object, Consumer<Registration>> wanted = new LinkedHashMap<>();
        want(wanted, admission, meters -> addAdmission(meters, admission));
        want(wanted, health, health::addDecisions);
        decided.alarms()
                .keySet()
                .forEach(alarm -> wanted.put(new AlarmNamed(alarm), meters -> health.addAlarm(meters, alarm)));
        want(wanted, hostNames, this::addHostNames);
        want(wanted, certificates, this::addCertificates);
        expiries.update(tls);
        logs.forEach(log -> want(wanted, log, meters -> addLog(meters, log)));
        listeners.values().forEach(listener -> want(wanted, listener, meters -> ListenerMeters.add(meters, listener)));
        listeners.values().stream()
                .map(Listener::bandwidthGroupOrNull)
                .filter(Objects::nonNull)
                .forEach(group -> want(wanted, group, meters -> BandwidthMetrics.add(meters, group)));
        routes.update(tallies, policies, listeners.values());
        pools.update(active.all());
        overload.update(active.all());
        endpoints.update(active.all());
        sessions.forEach((pool, tables) ->
                tables.forEach(table -> want(wanted, table, meters -> addSessions(meters, pool, table))));
        features.forEach(feature -> wanted.putAll(feature.metrics()));
        metersOf.entrySet().removeIf(entry -> {
            boolean gone = !wanted.containsKey(entry.getKey());
            if (gone) {
                entry.getValue().forEach(registry::remove);
            }
            return gone;
        });
        wanted.forEach((key, add) -> metersOf.computeIfAbsent(key, unseen -> registered(add)));
        registry.changed();
    }

    /** Registers what the features have before the first configuration is active. */
    public void addFeatures(List<FeaturePart> features) {
        features.forEach(feature -> feature.metrics().forEach((key, add) -> metersOf.put(key, registered(add))));
    }

    /** Meters that a node has from its start to its end. */
    public void add(Consumer<Registration> meters) {
        registered(meters);
    }

    private static void want(Map<Object, Consumer<Registration>> wanted, Object counted, Consumer<Registration> add) {
        wanted.put(new Identity(counted), add);
    }

    private List<Meter> registered(Consumer<Registration> add) {
        Registration registration = new Registration(registry);
        add.accept(registration);
        return registration.meters();
    }

    public static void addState(Registration meters, NodeDecisions decisions) {
        meters.gauge(
                "millrace.state.problems",
                "Problems with node.state-dir: it cannot be written, or a file in it cannot be used",
                Tags.empty(),
                decisions,
                of -> of.directory() == null ? 0 : of.directory().problems().size());
    }

    private static void addAdmission(Registration meters, Admission admission) {
        meters.gauge(
                "millrace.connections.open",
                "Open client connections across all listeners",
                Tags.empty(),
                admission,
                Admission::open);
        meters.gauge(
                "millrace.connections.limit", "Limit on client connections", Tags.empty(), admission, Admission::limit);
    }

    private static void addLog(Registration meters, LineSink log) {
        Tags tags = Tags.of("log", log.name());
        meters.counter("millrace.accesslog.lines", "Access log lines written", tags, log.lines());
        meters.counter(
                "millrace.accesslog.dropped",
                "Access log lines dropped because the destination did not accept them in time",
                tags,
                log.dropped());
    }

    private static void addSessions(Registration meters, String pool, SessionTable table) {
        Tags tags =
                Tags.of("pool", pool, "keys", Registration.label(table.shape().kind()));
        meters.gauge("millrace.sessions", "Sticky sessions in the table", tags, table, SessionTable::size);
        meters.gauge(
                "millrace.sessions.bytes", "Memory used by the session table", tags, table, SessionTable::memoryBytes);
        meters.counter(
                "millrace.sessions.evicted",
                "Sessions evicted early from a full table",
                tags,
                table,
                SessionTable::evictions);
    }

    private void addCertificates(Registration meters) {
        String reread = "Reloads of changed certificate files, by result";
        meters.counter("millrace.tls.reread", reread, Tags.of("result", "ok"), certificates.reread());
        meters.counter("millrace.tls.reread", reread, Tags.of("result", "failed"), certificates.failed());
        meters.counter(
                "millrace.tls.unstapled",
                "OCSP responses that were not stapled, or are no longer stapled",
                Tags.empty(),
                certificates.unstapled());
    }

    private void addHostNames(Registration meters) {
        meters.gauge(
                "millrace.names.known",
                "Endpoint host names being resolved",
                Tags.empty(),
                hostNames,
                names -> names.known().size());
        meters.gauge(
                "millrace.names.lost",
                "Endpoint host names that do not resolve",
                Tags.empty(),
                hostNames,
                HostNames::lost);
        NameCounters counters = hostNames.counters();
        meters.counter("millrace.names.lookups", "DNS lookups", Tags.empty(), counters.lookups());
        meters.counter("millrace.names.lookups.failed", "Failed DNS lookups", Tags.empty(), counters.failures());
        meters.counter(
                "millrace.names.changes",
                "Times the addresses of an endpoint's host name changed",
                Tags.empty(),
                counters.changes());
        meters.counter(
                "millrace.names.addresses.left.out",
                "Addresses ignored because a host name had too many",
                Tags.empty(),
                counters.addressesLeftOut());
    }

    private record AlarmNamed(String name) {}

    /** A key by identity: two counters are never the same thing because they stand at the same values. */
    private record Identity(Object counted) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Identity identity && identity.counted == counted;
        }

        @Override
        public int hashCode() {
            return System.identityHashCode(counted);
        }
    }
}
