package io.millrace.proxy.node;

import io.millrace.proxy.backend.name.SingleFamilyPools;
import io.millrace.proxy.backend.pool.PoolCookies;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.session.Departures;
import io.millrace.proxy.backend.session.Sessions;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.PoolIdentities;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.ConfigExtension;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.report.InForce;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.net.tls.ClientTls;
import io.millrace.proxy.node.cluster.Recovery;
import io.millrace.proxy.node.metrics.NodeMeters;
import io.millrace.proxy.node.metrics.RouteTallies;
import io.millrace.proxy.traffic.accesslog.AccessLog;
import io.millrace.proxy.traffic.policy.FileWatch;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The configuration that a node runs, and the one way to the next: for a start, a reload, a refresh and a change of
 * endpoints. Pools, plans and health state that a change does not touch remain the same objects.
 *
 * <p>Threading: changes run under the node's lock; any thread may read.
 */
@NullMarked
final class ActiveConfig {

    private final Node node;
    private final NodeFeatures features;
    private final NodeListeners listeners;
    private final NodeLogs logs;
    private final NodeMeters metrics;
    private final AdmissionWatch admission;
    private final RouteTallies tallies = new RouteTallies();
    private final RouteCompilers compilers = new RouteCompilers();
    private final CookieSuffixes cookieSuffixes = new CookieSuffixes();

    /** Null until the state directory is open. */
    private @Nullable GeneratedSecrets cookieSecrets;

    private volatile Contributions sources;
    private volatile Snapshot snapshot;
    private volatile InForce inForce;

    /** Those of the snapshot, with addresses in place of host names. */
    private FittedPools resolved = FittedPools.NONE;

    private PoolIdentities identities = PoolIdentities.NONE;

    /** The file that the identities belong to. */
    private Config identified;

    ActiveConfig(
            Node node,
            Config file,
            NodeFeatures features,
            NodeListeners listeners,
            NodeLogs logs,
            NodeMeters metrics,
            FileWatch files) {
        this.node = node;
        this.features = features;
        this.listeners = listeners;
        this.logs = logs;
        this.metrics = metrics;
        identified = file;
        sources = new Contributions(file, file);
        Told told = new Told(Map.of(), tallies, features.all(), files);
        snapshot = new Snapshot(file, Pools.none(node.workers().count(), Seeds.next()), TlsSetup.NONE, told, Map.of());
        inForce = new InForce(file, List.of(), List.of());
        admission = new AdmissionWatch(node.workers(), this::snapshot);
        node.tls().watch().afterReread(admission::check);
    }

    Snapshot snapshot() {
        return snapshot;
    }

    InForce inForce() {
        return inForce;
    }

    Contributions sources() {
        return sources;
    }

    /** In a start: stored state is loaded for this configuration, and the admin listener needs its certificate. */
    void begin(Config first, TlsSetup tls) {
        snapshot = new Snapshot(first, snapshot.pools(), tls, snapshot.told(), Map.of());
        inForce = new InForce(first, List.of(), List.of());
    }

    /** Call it before the first {@link #apply}. */
    void signCookiesWith(GeneratedSecrets secrets) {
        cookieSecrets = secrets;
    }

    GeneratedSecrets cookieSecrets() {
        return Objects.requireNonNull(cookieSecrets);
    }

    void change(Config file, boolean refresh) throws ConfigChangeException {
        String tooLarge = refresh ? null : node.configMemory().problemOf(file);
        if (tooLarge != null) {
            throw new ConfigChangeException("the configuration " + tooLarge);
        }
        try (ConfigChange change = new ConfigChange(file, refresh)) {
            change.extend(features.parts(ConfigExtension.class));
            if (refresh && change.next().equals(snapshot.config())) {
                change.commit();
            } else {
                // Again after the files are loaded, because only then do they count with their size.
                node.configMemory().requireRoom(inForce, change.next());
                NodeTls.Material material = change.prepare(node.tls());
                node.configMemory().requireRoom(inForce, change.next());
                apply(change, material, change.prepare(logs), false);
            }
        } catch (HeapRoom.FullException full) {
            throw new ConfigChangeException("the configuration " + full.getMessage());
        }
    }

    /**
     * Prepares the remaining parts, then switches to the new configuration.
     *
     * @param bindsLast whether the listeners are bound after the switch, which can then still fail
     */
    void apply(ConfigChange change, NodeTls.Material material, Map<String, AccessLog> accessLogs, boolean bindsLast)
            throws ConfigChangeException {
        if (!bindsLast) {
            change.add(listeners);
        }
        for (FeaturePart part : features.all()) {
            change.add(part);
        }
        // Must stay last: session tables that it drops cannot be restored.
        Sessions sessions = change.prepare(node.sessionTables());

        Config next = change.next();
        boolean reload = !change.isRefresh();
        Snapshot before = snapshot;
        List<PoolConfig> poolsBefore = resolved.pools();
        PoolCookies cookies =
                new PoolCookies(material.cookieSecrets(), cookieSecrets().keysFor(next), cookieSuffixes.of(next));
        if (reload) {
            // The first lookup of a name can already raise an alarm.
            node.health().applyAlarms(next.alarms());
            fit(next, node.hostNames().apply(next.names(), features.pools(next)));
            node.applySettings(next, resolved.configBytes());
        } else {
            fit(next, node.hostNames().follow(next.names(), features.pools(next)));
        }
        PoolIdentities nextIdentities = reload ? identities.next(identified, change.file()) : identities;
        Map<String, String> renames = reload ? identities.successorsIn(nextIdentities) : Map.of();
        identities = nextIdentities;
        identified = reload ? change.file() : identified;
        String zone = next.node().zone();
        Map<String, ClientTls> poolTls = material.tls().pools();
        Pools pools = !reload && next.listeners().equals(before.config().listeners())
                ? before.pools().nextUnderSameRoutes(resolved.pools(), zone, poolTls, cookies, sessions)
                : before.pools().next(resolved.pools(), zone, poolTls, cookies, sessions, renames);
        tallies.update(next);
        Told told = new Told(accessLogs, tallies, features.all(), before.told().files());
        if (reload) {
            node.decisions().overrides().beforeSwitch(identities);
            node.health().monitor().rename(renames);
        }
        watch(next, pools, reload);
        snapshot = new ListenerSetup(next, pools, material.tls(), told, compilers, reload).snapshot();
        if (reload) {
            node.decisions().overrides().onSwitched();
        }
        sources = new Contributions(change.file(), next);
        try {
            change.commit();
        } finally {
            // Only now does each lost address know which one has its routes.
            pools.activate(NanoClock.now());
        }
        if (bindsLast) {
            change.add(listeners);
            change.commit();
        }
        if (reload) {
            node.sessionTables().forget(Departures.between(poolsBefore, next.pools()));
        }
        admission.check();
        listeners.endRevokedPassthrough(before.config(), next);
        finish();
    }

    /** Applies the discovered endpoints, the addresses of host names and the cookie secrets of peers. Routes stay. */
    void refreshEndpoints() {
        Snapshot before = snapshot;
        Config config = before.config();
        List<PoolConfig> previous = resolved.pools();
        fit(config, node.hostNames().follow(config.names(), features.pools(config)));
        List<PoolConfig> next = resolved.pools();
        PoolCookies cookies =
                before.pools().cookies().withGenerated(cookieSecrets().keys());
        if (!next.equals(previous) || !cookies.equals(before.pools().cookies())) {
            Pools pools = before.pools().refresh(next, cookies);
            watch(config, pools, false);
            snapshot = new Snapshot(config, pools, before.tls(), before.told(), before.settingsByListener());
            finish();
        }
    }

    /** Divides the heap between these pools and the clients. */
    private void fit(Config config, List<PoolConfig> expanded) {
        List<PoolConfig> pools = SingleFamilyPools.withoutFallback(config, expanded);
        resolved = resolved.next(config, pools, node.configMemory());
        node.problems().endpointsLeftOut(resolved.problem());
        node.applyBudget(config, resolved.configBytes());
    }

    /** Gives each new version of a pool its first routing. */
    private void watch(Config config, Pools pools, boolean reload) {
        features.all().forEach(part -> part.onPools(config, pools));
        if (reload) {
            node.health().apply(pools.all(), config.alarms());
        } else {
            node.health().follow(pools.all());
        }
        Recovery recovery = node.recoveryOrNull();
        if (recovery != null) {
            recovery.onPools(config, pools.all());
            recovery.onLatePools(pools.created().stream()
                    .filter(pool -> !reload && snapshot.pools().namedOrNull(pool.name()) == null)
                    .toList());
        }
    }

    /** Retires the removed endpoints, and makes the metrics and the admin API show the current snapshot. */
    private void finish() {
        retire(snapshot.pools().removedEndpoints());
        List<InForce.BoundListener> bound = snapshot.config().listeners().stream()
                .map(each -> new InForce.BoundListener(
                        each, listeners.byName().get(each.name()), listeners.addresses(each.name())))
                .toList();
        metrics.update(
                node.admission(),
                listeners.byName(),
                snapshot.pools(),
                tallies,
                compilers.counters(),
                snapshot.tls().fromFiles(),
                logs.active(),
                node.sessions(),
                features.all());
        inForce = new InForce(
                snapshot.config(),
                bound,
                List.copyOf(snapshot.pools().all()),
                snapshot.pools().departed());
        node.problems().configure(inForce, tallies, logs.active());
    }

    void close() {
        retire(snapshot.pools().endpoints());
    }

    private void retire(List<Endpoint> endpoints) {
        if (!endpoints.isEmpty()) {
            endpoints.forEach(Endpoint::retire);
            node.workers().onEach(worker -> endpoints.forEach(endpoint -> endpoint.closeIdle(worker)));
        }
    }
}
