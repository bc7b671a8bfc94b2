package io.millrace.proxy.backend.session;

import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.TableConfig;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.key.KeyedHash;
import io.millrace.sessionsync.key.Mix;
import io.millrace.sessionsync.replicate.Replica;
import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.table.TableShape;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Where the workers of a node sit at the tables of its pools: what each of them has for all tables, and seats for each configuration.
 *
 * <p>Threading: one thread at a time.
 */
public final class PoolTables {

    /** What a worker can say between two turns of the tables' thread: 3 million sessions a second. */
    private static final int RING = 1 << 14;

    private final Replica replica;
    private final List<Desk> desks = new ArrayList<>();

    /**
     * @param secret under which all nodes of a cluster hash what clients are known by
     * @param clock the process's steady one, in nanoseconds
     */
    public PoolTables(Replica replica, int workers, HashSecret secret, LongSupplier clock) {
        this.replica = replica;
        Recent recent = new Recent(clock::getAsLong);
        for (int worker = 0; worker < workers; worker++) {
            KeyedHash hashes = new KeyedHash(secret.first(), secret.second());
            desks.add(new Desk(replica.newPublisher(RING), hashes, recent));
        }
    }

    /** By what a table knows a client: the hash of an address, in as many bits as its kind has; what is a hash already stays. */
    public static long key(KeyedHash hashes, KeyKind kind, long client) {
        return kind == KeyKind.HASH64 ? client : hashes.hash64(client) >>> Long.SIZE - Byte.SIZE * kind.bytes();
    }

    /** The shapes of all tables that pools have. */
    public static List<TableShape> shapes(Collection<PoolConfig> pools) {
        return pools.stream()
                .filter(pool -> pool.affinity() != null)
                .flatMap(pool -> shapes(pool).stream())
                .toList();
    }

    private static List<TableShape> shapes(PoolConfig pool) {
        TableConfig table = pool.affinity() == null ? null : pool.affinity().table();
        if (table == null) {
            return List.of();
        }
        long lifetimeMillis = table.lifetime() == null ? 0 : table.lifetime().toMillis();
        return kinds(table.on()).stream()
                .map(kind -> TableShape.of(
                        Mix.table(pool.name(), kind), kind, table.idle().toMillis(), lifetimeMillis, table.size()))
                .toList();
    }

    private static List<KeyKind> kinds(TableConfig.On on) {
        return switch (on) {
            case SOURCE -> List.of(KeyKind.IPV4, KeyKind.IPV6_PREFIX);
            case FLOW, HEADER, COOKIE, QUERY, TLS_SESSION -> List.of(KeyKind.HASH64);
        };
    }

    /** The tables of {@code pools}, which the replica has already, by the names of the pools that have any. */
    public Map<String, List<SessionTable>> of(Collection<PoolConfig> pools) {
        Map<String, List<SessionTable>> tables = new LinkedHashMap<>();
        for (PoolConfig pool : pools) {
            for (TableShape shape : shapes(pool)) {
                tables.computeIfAbsent(pool.name(), name -> new ArrayList<>()).add(replica.tableOrNull(shape.name()));
            }
        }
        return tables;
    }

    /** How many assignments and uses no ring had room for. Threading: any thread. */
    public long refused() {
        return desks.stream().mapToLong(desk -> desk.told().refused()).sum();
    }

    /** Seats at tables. */
    public Sessions seats(Map<String, List<SessionTable>> tables) {
        Map<String, List<SessionSeat>> seats = new HashMap<>();
        tables.forEach((pool, ofPool) -> seats.put(pool, seats(ofPool)));
        return (pool, worker) -> seats.containsKey(pool) ? seats.get(pool).get(worker) : null;
    }

    private List<SessionSeat> seats(List<SessionTable> tables) {
        return desks.stream()
                .<SessionSeat>map(desk -> new TableSeat(desk, tables))
                .toList();
    }
}
