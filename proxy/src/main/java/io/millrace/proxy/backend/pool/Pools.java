package io.millrace.proxy.backend.pool;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.backend.session.Sessions;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.AffinityConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.net.tls.ClientTls;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * All pools of one configuration. Those of the next configuration take over the endpoints that stay, with all that is
 * known of them.
 *
 * <p>Threading: immutable, any thread; but the next ones are made by one thread at a time.
 */
public final class Pools {

    private final int workers;
    private final SplittableRandom seeds;
    private final Members members;
    private final List<Pool> created;
    private final Set<Pool> retired;
    private final DepartedEndpoints departed;
    private final PoolCookies cookies;
    private final Sessions sessions;

    /**
     * The pools, and what they were made of.
     *
     * @param indexed by name, as of an earlier configuration, so that a change need not copy the whole map
     * @param recent the changes since; null for a removed pool
     */
    private record Members(
            List<PoolConfig> configs,
            String zone,
            Map<String, ClientTls> tls,
            List<Pool> inOrder,
            Map<String, Pool> indexed,
            Map<String, Pool> recent) {
        static final Members NONE = new Members(List.of(), null, Map.of(), List.of(), Map.of(), Map.of());

        Members {
            if (16 * recent.size() > indexed.size()) {
                indexed = inOrder.stream().collect(Collectors.toMap(Pool::name, pool -> pool));
                recent = Map.of();
            }
        }
    }

    private Pools(
            int workers,
            SplittableRandom seeds,
            Members members,
            List<Pool> created,
            Set<Pool> retired,
            DepartedEndpoints departed,
            PoolCookies cookies,
            Sessions sessions) {
        this.workers = workers;
        this.seeds = seeds;
        this.members = members;
        this.created = created;
        this.retired = retired;
        this.departed = departed;
        this.cookies = cookies;
        this.sessions = sessions;
    }

    /**
     * No pools yet.
     *
     * @param workers that will pick from those to come
     * @param seed of the place where each worker begins its rounds
     */
    public static Pools none(int workers, long seed) {
        return new Pools(
                workers,
                new SplittableRandom(seed),
                Members.NONE,
                List.of(),
                Set.of(),
                DepartedEndpoints.NONE,
                PoolCookies.random(),
                Sessions.NONE);
    }

    public PoolCookies cookies() {
        return cookies;
    }

    /**
     * The pools of {@code configs}. One that nothing changes for is that of this object; others have its endpoints and counters where they
     * are the same ones.
     *
     * @param localZone where this node stands; null for nowhere in particular
     * @param tls of those that are spoken to over TLS, by their names
     */
    public Pools next(List<PoolConfig> configs, String localZone, Map<String, ClientTls> tls) {
        return next(configs, localZone, tls, cookies, sessions, Map.of());
    }

    /**
     * As {@link #next(List, String, Map)}, with other cookies and tables. Follow it with {@link #activate}.
     *
     * @param nextSessions the tables of those pools whose clients are known by one
     * @param renames the new name of each pool that has one
     */
    public Pools next(
            List<PoolConfig> configs,
            String localZone,
            Map<String, ClientTls> tls,
            PoolCookies nextCookies,
            Sessions nextSessions,
            Map<String, String> renames) {
        return next(configs, localZone, tls, nextCookies, nextSessions, renames, (_, _) -> false);
    }

    /**
     * As {@link #next(List, String, Map, PoolCookies, Sessions, Map)}, for a change that leaves the routes as they are. A
     * pool that has only other endpoints keeps its {@link PoolRef}, as with discovery.
     */
    public Pools nextUnderSameRoutes(
            List<PoolConfig> configs,
            String localZone,
            Map<String, ClientTls> tls,
            PoolCookies nextCookies,
            Sessions nextSessions) {
        return next(
                configs,
                localZone,
                tls,
                nextCookies,
                nextSessions,
                Map.of(),
                (before, config) ->
                        before.isMadeOf(config.with(before.config().zones()), localZone, tls.get(config.name())));
    }

    /** The same pools with other endpoints or cookie secrets. Routes reach each new version once it has a routing. */
    public Pools refresh(List<PoolConfig> configs, PoolCookies nextCookies) {
        return next(configs, members.zone(), members.tls(), nextCookies, sessions, Map.of(), (_, _) -> true);
    }

    private Pools next(
            List<PoolConfig> configs,
            String localZone,
            Map<String, ClientTls> tls,
            PoolCookies nextCookies,
            Sessions nextSessions,
            Map<String, String> renames,
            BiPredicate<Pool, PoolConfig> keepsRef) {
        Map<String, Pool> predecessors = new HashMap<>();
        renames.keySet().forEach(name -> predecessors.put(name, null));
        renames.forEach((name, newName) -> predecessors.put(newName, namedOrNull(name)));
        boolean sameSurroundings = Objects.equals(localZone, members.zone())
                && tls.equals(members.tls())
                && nextCookies.equals(cookies)
                && nextSessions == sessions
                && renames.isEmpty();
        ListDiff diff = sameSurroundings
                ? ListDiff.byIdentity(members.configs(), configs)
                : ListDiff.whole(members.configs().size(), configs.size());
        List<Pool> made = new ArrayList<>();
        Set<Pool> gone = new HashSet<>(diff.removed(members.inOrder()));
        List<Pool> pools = diff.carry(members.inOrder(), index -> {
            PoolConfig config = configs.get(index);
            Pool before = predecessors.getOrDefault(config.name(), namedOrNull(config.name()));
            ClientTls tlsOfPool = tls.get(config.name());
            boolean sameClients = before != null && hasSameClients(config, nextCookies, nextSessions);
            if (sameClients && before.isMadeOf(config, localZone, tlsOfPool)) {
                gone.remove(before);
                return before;
            }
            PoolMembers next = PoolMembers.of(before, config, localZone, tlsOfPool, workers);
            Affinity affinity = affinityOrNull(
                    config, next, sameClients ? before.affinityOrNull() : null, nextCookies, nextSessions);
            LivePool live = before == null ? new LivePool(workers) : before.live();
            PoolRef ref = before == null ? live.active() : keepsRef.test(before, config) ? before.ref() : new PoolRef();
            Pool pool = new Pool(config, tlsOfPool, affinity, live, ref, next, before, workers, seeds.nextLong());
            if (before == null || ref != before.ref()) {
                ref.set(pool);
            }
            made.add(pool);
            return pool;
        });
        Map<String, Pool> recent = new HashMap<>(members.recent());
        gone.forEach(pool -> recent.put(pool.name(), null));
        made.forEach(pool -> recent.put(pool.name(), pool));
        Members next = new Members(List.copyOf(configs), localZone, tls, pools, members.indexed(), recent);
        return new Pools(workers, seeds, next, made, gone, departed.next(gone, made), nextCookies, nextSessions);
    }

    /** The listeners now route to these pools. Each client in the queue of a replaced one asks where it belongs. */
    public void activate(long nowNanos) {
        List<Pool> replaced = replaced();
        // In this order, a client that finds its version replaced also finds the successor.
        created.forEach(pool -> pool.live().activate(pool.ref()));
        replaced.forEach(pool -> pool.ref().markReplaced());
        created.forEach(pool -> pool.live().follow(pool.ref().get(), nowNanos));
        replaced.forEach(pool -> pool.counters().limiter().wakeAll());
    }

    private boolean hasSameClients(PoolConfig pool, PoolCookies nextCookies, Sessions nextSessions) {
        return pool.affinity() == null
                || (pool.affinity().table() == null
                        ? nextCookies.sameFor(pool.name(), cookies)
                        : nextSessions == sessions);
    }

    /** The pools that are new or have changed since the previous configuration. */
    public List<Pool> created() {
        return created;
    }

    /** The pools of the previous configuration that were removed or replaced. */
    public Set<Pool> retired() {
        return retired;
    }

    /** Those of {@link #retired} whose {@link PoolRef} has no further version. */
    public List<Pool> replaced() {
        Set<PoolRef> continued = created.stream().map(Pool::ref).collect(Collectors.toSet());
        return retired.stream().filter(pool -> !continued.contains(pool.ref())).toList();
    }

    /** {@code earlier} is that of the previous version; null if its secrets or table have changed. */
    private Affinity affinityOrNull(
            PoolConfig config, PoolMembers next, Affinity earlier, PoolCookies nextCookies, Sessions nextSessions) {
        AffinityConfig affinity = config.affinity();
        if (affinity == null) {
            return null;
        }
        List<Endpoint> endpoints = next.table().inOrder;
        ListDiff diff = earlier == null ? ListDiff.whole(0, endpoints.size()) : next.diff();
        if (affinity.table() != null) {
            TableAffinity table = earlier instanceof TableAffinity same ? same : null;
            return TableAffinity.ofOrNull(config, nextSessions, endpoints, table, diff, workers);
        }
        return new CookieAffinity(
                config, nextCookies, endpoints, earlier instanceof CookieAffinity same ? same : null, diff);
    }

    public DepartedEndpoints departed() {
        return departed;
    }

    /** The endpoints of the previous configuration that this one no longer has. */
    public List<Endpoint> removedEndpoints() {
        return departed.latest();
    }

    /** The endpoints of all pools. */
    public List<Endpoint> endpoints() {
        return all().stream()
                .flatMap(pool -> pool.endpoints().stream())
                .distinct()
                .toList();
    }

    /** Errors: {@link IllegalStateException} for a name that the checked configuration cannot hold. */
    public Pool named(String name) {
        Pool pool = namedOrNull(name);
        if (pool == null) {
            throw new IllegalStateException("no pool " + name);
        }
        return pool;
    }

    /** Errors: as {@link #named}. */
    public PoolRef ref(String name) {
        return named(name).ref();
    }

    public Pool namedOrNull(String name) {
        return members.recent().getOrDefault(name, members.indexed().get(name));
    }

    public Collection<Pool> all() {
        return members.inOrder();
    }
}
