package io.millrace.proxy.backend.session;

import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.table.SessionReader;
import io.millrace.sessionsync.table.SessionTable;
import java.util.List;

/**
 * A worker's part in the table of a pool, which is one for each kind of key that the pool's clients may have.
 *
 * <p>Why addresses are hashed, too: whoever has many networks, or forges addresses, could choose such that all meet in one place of the
 * table, and each look-up would walk past all of them. Any two IPv4 clients share a session with a chance of one in
 * four billion, which does no harm.
 */
final class TableSeat implements SessionSeat {

    private final Desk desk;

    /* By the kind of their keys. */
    private final long[] names = new long[KeyKind.values().length];
    private final SessionReader[] readers = new SessionReader[names.length];

    TableSeat(Desk desk, List<SessionTable> tables) {
        this.desk = desk;
        for (SessionTable table : tables) {
            int kind = table.shape().kind().ordinal();
            names[kind] = table.shape().name();
            readers[kind] = table.newReader();
        }
    }

    @Override
    public long endpoint(KeyKind kind, long client, long nowNanos) {
        long key = key(kind, client);
        long table = names[kind.ordinal()];
        SessionReader reader = readers[kind.ordinal()];
        long known = reader.endpoint(0, key, nowNanos);
        long recent = desk.recent().endpoint(table, key, nowNanos);
        long endpoint = recent == 0 ? known : recent;
        // Also where the table does not know it yet: a ring may have been full.
        if (endpoint != 0 && (known == 0 || reader.worthTelling())) {
            desk.told().bound(table, 0, key, endpoint);
        }
        return endpoint;
    }

    @Override
    public long bind(KeyKind kind, long client, long endpoint, long nowNanos) {
        long key = key(kind, client);
        long table = names[kind.ordinal()];
        long bound = desk.recent().add(table, key, endpoint, nowNanos);
        desk.told().bound(table, 0, key, bound);
        return bound;
    }

    @Override
    public void rebind(KeyKind kind, long client, long endpoint, long nowNanos) {
        long key = key(kind, client);
        long table = names[kind.ordinal()];
        desk.recent().replace(table, key, endpoint, nowNanos);
        desk.told().assigned(table, 0, key, endpoint);
    }

    @Override
    public long propose(KeyKind kind, long client, long endpoint, long replaced, long nowNanos) {
        return desk.recent().propose(names[kind.ordinal()], key(kind, client), endpoint, replaced, nowNanos);
    }

    @Override
    public void used(KeyKind kind, long client, long endpoint) {
        if (desk.told().wantsUses()) {
            desk.told().used(names[kind.ordinal()], 0, key(kind, client), endpoint);
        }
    }

    private long key(KeyKind kind, long client) {
        return PoolTables.key(desk.hashes(), kind, client);
    }

    @Override
    public long hash(byte[] bytes, int from, int length) {
        return desk.hashes().hash64(bytes, from, length);
    }
}
