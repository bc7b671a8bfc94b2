package io.millrace.proxy.node;

import io.micrometer.core.instrument.Tags;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.backend.session.PoolTables;
import io.millrace.proxy.backend.session.Sessions;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.control.ConfigChangeException;
import io.millrace.proxy.control.NodePart;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.node.cluster.NodeCluster;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.engine.EngineException;
import io.millrace.sessionsync.engine.ReplicaThread;
import io.millrace.sessionsync.engine.SessionCopy;
import io.millrace.sessionsync.replicate.Settings;
import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.table.TableShape;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * The tables of sessions of this node's pools: those that it shares with its cluster, or the same for itself alone.
 *
 * <p>Threading: one thread at a time, no worker.
 * <br>Ownership: {@link #close} ends the thread of a node alone, which begins with the first pool that has a table; a cluster's ends
 * with it.
 */
public final class NodeSessions implements NodePart<Sessions> {

    private final String node;
    private final int workers;
    private NodeCluster clusterOrNull;
    private ReplicaThread own;
    private ReplicaThread thread;
    private volatile PoolTables tables;
    private volatile HashSecret secret;
    private HashSecret inherited;
    private List<TableShape> shapes = List.of();
    private Sessions seats = Sessions.NONE;
    private volatile Map<String, List<SessionTable>> present = Map.of();

    NodeSessions(String node, int workers) {
        this.node = node;
        this.workers = workers;
    }

    /** The node is in a cluster, which holds its tables from the beginning. */
    void share(NodeCluster cluster) {
        clusterOrNull = cluster;
        thread = cluster.thread();
    }

    boolean shared() {
        return clusterOrNull != null;
    }

    /** Has a node without a cluster hash its clients as its predecessor did. */
    void inherit(HashSecret ofPredecessor) {
        inherited = ofPredecessor;
    }

    /** Null until the node has had a table. */
    HashSecret secret() {
        return secret;
    }

    /** Null until the node has had a table, unless it is in a cluster. */
    ReplicaThread thread() {
        return thread;
    }

    /** Switches the tables at once, which an abort cannot undo: this part must be prepared last. */
    @Override
    public Prepared<Sessions> prepare(Config next) throws ConfigChangeException {
        try {
            seats = apply(next.pools());
            shapes = PoolTables.shapes(next.pools());
            return new Prepared<>(seats, () -> {}, () -> {});
        } catch (EngineException e) {
            throw new ConfigChangeException(e.getMessage());
        }
    }

    @Override
    public Prepared<Sessions> refresh(Config next) throws ConfigChangeException {
        return PoolTables.shapes(next.pools()).equals(shapes)
                ? new Prepared<>(seats, () -> {}, () -> {})
                : prepare(next);
    }

    /**
     * Has tables for {@code pools} from now on; a pool that had one keeps its sessions.
     *
     * <p>Errors: {@link EngineException} when that cannot be; then nothing has changed.
     */
    private Sessions apply(Collection<PoolConfig> pools) throws EngineException {
        List<TableShape> shapes = PoolTables.shapes(pools);
        if (tables == null) {
            if (shapes.isEmpty()) {
                return Sessions.NONE;
            }
            if (clusterOrNull == null) {
                own = ReplicaThread.alone(Settings.alone(new Member(node, Seeds.next())));
                thread = own;
            }
            secret = clusterOrNull != null
                    ? clusterOrNull.secret()
                    : inherited != null ? inherited : HashSecret.random();
            tables = new PoolTables(thread.replica(), workers, secret, NanoClock::now);
        }
        thread.tables(shapes);
        present = tables.of(pools);
        return tables.seats(present);
    }

    /** Voids the sessions of endpoints that an operator took out of their pools, on all nodes. */
    void forget(Collection<Long> endpoints) {
        if (thread != null && !endpoints.isEmpty()) {
            thread.forget(endpoints);
        }
    }

    /**
     * Who a client of {@code pool} is bound to; null for nobody.
     *
     * <p>Threading: any. Errors: as {@link ClientLook}.
     */
    Endpoint endpointOrNull(Pool pool, String client) {
        List<SessionTable> tablesOfPool = present.get(pool.name());
        return tablesOfPool == null ? null : new ClientLook(pool, tablesOfPool, secret).endpointOrNull(client);
    }

    /** The tables in force, by the names of their pools. Threading: any. */
    Map<String, List<SessionTable>> present() {
        return present;
    }

    /** An empty copy for at most {@code limit} sessions; null while no pool has a table. Threading: any. */
    public SessionCopy newCopyOrNull(int limit) {
        return present.isEmpty() ? null : new SessionCopy(thread, limit);
    }

    /** The meters that all tables have together. */
    void addMeters(Registration meters) {
        meters.counter(
                "millrace.sessions.refused",
                "Session updates dropped because the tables were behind; the client is bound again on next use",
                Tags.empty(),
                this,
                NodeSessions::refused);
    }

    private long refused() {
        PoolTables present = tables;
        return present == null ? 0 : present.refused();
    }

    @Override
    public void close() {
        if (own != null) {
            own.close();
        }
    }
}
