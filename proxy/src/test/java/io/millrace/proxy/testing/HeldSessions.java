package io.millrace.proxy.testing;

import io.millrace.proxy.backend.session.SessionSeat;
import io.millrace.proxy.backend.session.Sessions;
import io.millrace.sessionsync.key.KeyKind;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Tables of sessions that live as long as this object, for every pool that asks. */
public final class HeldSessions implements Sessions {

    private record Key(KeyKind kind, long number) {}

    private final Map<String, Table> tables = new ConcurrentHashMap<>();

    @Override
    public SessionSeat seatOrNull(String pool, int worker) {
        return table(pool);
    }

    /** The table of a pool, which has one for all workers. */
    public Table table(String pool) {
        return tables.computeIfAbsent(pool, any -> new Table());
    }

    /** One table. */
    public static final class Table implements SessionSeat {
        @Override
        public void used(KeyKind kind, long key, long endpoint) {}

        private final Map<Key, Long> endpoints = new ConcurrentHashMap<>();
        private final Map<Key, Long> proposals = new ConcurrentHashMap<>();
        private final AtomicInteger uses = new AtomicInteger();

        /** How many sessions it has. */
        public int size() {
            return endpoints.size();
        }

        /** How often it was asked for a session. */
        public int uses() {
            return uses.get();
        }

        /** Loses all sessions, as a full one does. */
        public void clear() {
            endpoints.clear();
        }

        /** How many proposals it has. */
        public int proposals() {
            return proposals.size();
        }

        /** Loses all proposals, as a real table does after a second. */
        public void expireProposals() {
            proposals.clear();
        }

        @Override
        public long endpoint(KeyKind kind, long key, long nowNanos) {
            uses.incrementAndGet();
            return endpoints.getOrDefault(new Key(kind, key), 0L);
        }

        @Override
        public long bind(KeyKind kind, long key, long endpoint, long nowNanos) {
            Long before = endpoints.putIfAbsent(new Key(kind, key), endpoint);
            return before == null ? endpoint : before;
        }

        @Override
        public void rebind(KeyKind kind, long key, long endpoint, long nowNanos) {
            endpoints.put(new Key(kind, key), endpoint);
        }

        @Override
        public long propose(KeyKind kind, long key, long endpoint, long replaced, long nowNanos) {
            return proposals.merge(
                    new Key(kind, key), endpoint, (earlier, mine) -> earlier == replaced ? mine : earlier);
        }

        @Override
        public long hash(byte[] bytes, int from, int length) {
            return Arrays.hashCode(Arrays.copyOfRange(bytes, from, from + length)) * 0x9E3779B97F4A7C15L;
        }
    }
}
