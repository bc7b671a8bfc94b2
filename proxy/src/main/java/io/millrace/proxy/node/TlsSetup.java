package io.millrace.proxy.node;

import io.millrace.proxy.config.AdminConfig;
import io.millrace.proxy.config.ClusterConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.tls.Alpn;
import io.millrace.proxy.net.tls.ClientKeys;
import io.millrace.proxy.net.tls.ClientTls;
import io.millrace.proxy.net.tls.ClusterTls;
import io.millrace.proxy.net.tls.FromFiles;
import io.millrace.proxy.net.tls.FromFiles.Owner;
import io.millrace.proxy.net.tls.ServerTls;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS of one configuration, of its listeners, its pools and its cluster: the certificates it names, read and put together.
 *
 * <p>Threading: immutable.
 *
 * @param listeners by the name of the listener where TLS ends
 * @param pools by the name of the pool that is spoken to over TLS
 * @param admin of the listener of the administration; null for none
 * @param cluster null for none
 */
public record TlsSetup(
        Map<String, ServerTls> listeners, Map<String, ClientTls> pools, ServerTls admin, ClusterTls cluster) {

    private static final Logger LOG = LoggerFactory.getLogger(TlsSetup.class);

    /** The TLS contexts of a pool take about 20 KiB of native memory. */
    private static final int POOLS_PER_MEMORY_CHECK = 128;

    static final TlsSetup NONE = new TlsSetup(Map.of(), Map.of(), null, null);

    public TlsSetup {
        listeners = Map.copyOf(listeners);
        pools = Map.copyOf(pools);
    }

    /** Reads every file that a configuration names, and tells what is wrong with them, without using them. */
    public static Loading check(Config config) {
        Loading loading = new Loading();
        check(config, loading);
        return loading;
    }

    /** The same, and returns what could be loaded. */
    public static TlsSetup check(Config config, Loading loading) {
        return NONE.trial(config, loading);
    }

    /** The same beside this setup, which stays as it is, and spares the work for its unchanged certificates. */
    public TlsSetup trial(Config config, Loading loading) {
        return load(
                config,
                NONE,
                (name, plan) -> read(loading, files -> ServerTls.trialOrNull(plan, listeners.get(name), files)),
                loading);
    }

    /**
     * The setup for a configuration. What is made as {@code before} was is not made again, but taken from it, so that its tickets
     * stay good.
     *
     * <p>Errors: problems in {@code loading}; then what cannot be used is left out.
     */
    static TlsSetup load(Config config, TlsSetup before, Loading loading) {
        return load(config, before, (name, plan) -> loadOrNull(plan, before.listeners.get(name), loading), loading);
    }

    private static TlsSetup load(
            Config config, TlsSetup before, BiFunction<String, ServerTls.Plan, ServerTls> ofListener, Loading loading) {
        ClusterTls cluster = clusterOrNull(config.cluster(), before.cluster, loading);
        if (!isNamed(config)) {
            return new TlsSetup(Map.of(), Map.of(), null, cluster);
        }
        Provider provider = Provider.choose();
        Map<String, ServerTls> listeners = new HashMap<>();
        for (ListenerConfig listener : config.listeners()) {
            if (listener.tls() != null) {
                ServerTls.Plan plan = new ServerTls.Plan(listener.tls(), protocols(listener), provider);
                ServerTls made = ofListener.apply(listener.name(), plan);
                if (made != null) {
                    listeners.put(listener.name(), made);
                }
            }
        }
        Map<String, Set<String>> relayed = relayed(config);
        Map<String, ClientTls> pools = new HashMap<>();
        int created = 0;
        for (PoolConfig pool : config.pools()) {
            if (pool.upstream().tls() != null) {
                ClientTls.Plan plan = new ClientTls.Plan(
                        pool.upstream().tls(), protocols(pool), relayed.getOrDefault(pool.name(), Set.of()), provider);
                ClientTls known = before.pools.get(pool.name());
                ClientTls made = loadOrNull(plan, known, loading);
                if (made != null && !made.equals(known) && ++created % POOLS_PER_MEMORY_CHECK == 0) {
                    HeapRoom.requireNative(SystemMemory.HOST::freeBytes);
                }
                if (made != null) {
                    pools.put(pool.name(), made);
                }
            }
        }
        return new TlsSetup(listeners, pools, adminOrNull(config.admin(), provider, before.admin, loading), cluster);
    }

    private static ClusterTls clusterOrNull(ClusterConfig cluster, ClusterTls before, Loading loading) {
        if (cluster == null || cluster.certificate() == null) {
            return null;
        }
        ClusterTls.Plan plan = new ClusterTls.Plan(cluster.certificate(), cluster.ca());
        return before != null && before.plan().equals(plan)
                ? before
                : read(loading, files -> ClusterTls.loadOrNull(plan, files));
    }

    private static ServerTls adminOrNull(AdminConfig admin, Provider provider, ServerTls before, Loading loading) {
        return isOverTls(admin)
                ? loadOrNull(new ServerTls.Plan(admin.tls(), List.of(), provider), before, loading)
                : null;
    }

    private static boolean isOverTls(AdminConfig admin) {
        return admin != null && admin.tls() != null;
    }

    /** Why asked first: loading what does the cryptography takes time, which a node without TLS need not spend. */
    private static boolean isNamed(Config config) {
        return config.listeners().stream().anyMatch(listener -> listener.tls() != null)
                || config.pools().stream().anyMatch(pool -> pool.upstream().tls() != null)
                || isOverTls(config.admin());
    }

    private static ServerTls loadOrNull(ServerTls.Plan plan, ServerTls before, Loading loading) {
        return before != null && before.plan().equals(plan)
                ? before
                : read(loading, files -> ServerTls.loadOrNull(plan, before, NanoClock.now(), files));
    }

    private static ClientTls loadOrNull(ClientTls.Plan plan, ClientTls before, Loading loading) {
        return before != null && before.plan().equals(plan)
                ? before
                : read(loading, files -> ClientTls.loadOrNull(plan, before, files));
    }

    /** Why apart: each is to be read again when its own files change, not when those of others do. */
    private static <T> T read(Loading all, Function<Loading, T> reading) {
        Loading own = all.newPart();
        T made = reading.apply(own);
        all.add(own);
        return made;
    }

    private static List<String> protocols(ListenerConfig listener) {
        if (listener.protocol() == Protocol.TLS) {
            return listener.tls().alpn();
        }
        return listener.http2().enabled() ? List.of(Alpn.HTTP2, Alpn.HTTP1) : List.of(Alpn.HTTP1);
    }

    /** By the name of a pool, what clients of tls listeners may have agreed on whose bytes go to it. */
    private static Map<String, Set<String>> relayed(Config config) {
        Map<String, Set<String>> byPool = new HashMap<>();
        for (ListenerConfig listener : config.listeners()) {
            if (listener.protocol() == Protocol.TLS) {
                listener.routes().stream()
                        .flatMap(route -> route.action().pools().stream())
                        .forEach(pool -> byPool.computeIfAbsent(pool, unseen -> new HashSet<>())
                                .addAll(listener.tls().alpn()));
            }
        }
        return byPool;
    }

    private static List<String> protocols(PoolConfig pool) {
        UpstreamProtocol protocol = pool.upstream().protocol();
        return switch (protocol) {
            case AUTO -> List.of(Alpn.HTTP2, Alpn.HTTP1);
            case H1 -> List.of(Alpn.HTTP1);
            case H2 -> List.of(Alpn.HTTP2);
            case FASTCGI -> List.of();
        };
    }

    /** This one, in which each new pool has the TLS of another pool with the same settings. */
    TlsSetup sharedWith(List<PoolConfig> next) {
        if (pools.isEmpty()) {
            return this;
        }
        Map<Object, ClientTls> bySettings = new HashMap<>();
        pools.values().forEach(tls -> bySettings.put(tls.plan().config(), tls));
        Map<String, ClientTls> all = new HashMap<>(pools);
        next.forEach(pool -> all.computeIfAbsent(
                pool.name(), added -> bySettings.get(pool.upstream().tls())));
        return new TlsSetup(listeners, all, admin, cluster);
    }

    /** This one, with the listeners and pools that only {@code other} has. */
    TlsSetup plus(TlsSetup other) {
        Map<String, ServerTls> allListeners = new HashMap<>(other.listeners);
        allListeners.putAll(listeners);
        Map<String, ClientTls> allPools = new HashMap<>(other.pools);
        allPools.putAll(pools);
        return new TlsSetup(allListeners, allPools, admin, cluster);
    }

    /** Gives the listeners their certificates from memory, unless they share their TLS with {@code except}. Cannot fail. */
    void serveHostCertificates(Config config, TlsSetup except) {
        for (ListenerConfig listener : config.listeners()) {
            ServerTls tls = listeners.get(listener.name());
            if (tls != null && listener.tls() != null && !tls.equals(except.listeners.get(listener.name()))) {
                tls.serve(listener.tls().hostCertificates());
                tls.requestCertificates(listener.tls().clientCas());
            }
        }
    }

    /** Whether nothing but the cluster, which has cryptography of its own, needs any. */
    boolean isEmpty() {
        return listeners.isEmpty() && pools.isEmpty() && admin == null;
    }

    /** All of it, as files that may change. */
    List<FromFiles> fromFiles() {
        List<FromFiles> all = new ArrayList<>();
        listeners.forEach((name, tls) -> all.add(new FromFiles.OfListener(Owner.listener(name), tls)));
        pools.forEach((name, tls) -> all.add(new FromFiles.OfPool(Owner.pool(name), tls)));
        if (admin != null) {
            all.add(new FromFiles.OfListener(Owner.section("admin"), admin));
        }
        if (cluster != null) {
            all.add(new FromFiles.OfCluster(Owner.section("cluster"), cluster));
        }
        return all;
    }

    /** Tells what does the cryptography, where nothing needed any before, and who is not verified. */
    void log(TlsSetup before) {
        if (before.isEmpty() && !isEmpty()) {
            logProvider(Provider.unavailabilityOrNull());
        }
        listeners.forEach((listener, tls) -> {
            if (!tls.equals(before.listeners.get(listener))) {
                ClientKeys.notice(tls.plan()).ifPresent(notice -> LOG.info("listener {}: {}", listener, notice));
            }
        });
        pools.forEach((pool, tls) -> {
            if (!tls.plan().config().verify()) {
                LOG.warn("pool {}: the certificates of its endpoints are not verified (tls.verify is false)", pool);
            }
        });
    }

    private static void logProvider(String unavailability) {
        if (unavailability == null) {
            LOG.info("TLS by BoringSSL");
        } else {
            LOG.warn(
                    "TLS by the JDK, which takes several times the processor time and staples no OCSP, in place of BoringSSL: {}",
                    unavailability);
        }
    }
}
