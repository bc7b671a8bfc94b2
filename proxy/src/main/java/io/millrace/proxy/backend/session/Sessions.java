package io.millrace.proxy.backend.session;

/**
 * The tables of sessions of a node, one for each pool whose clients are known by one.
 *
 * <p>Threading: any thread. A table stays, with its sessions, as long as configurations have its pool.
 */
public interface Sessions {

    /** Those of a node of which no pool has a table. */
    Sessions NONE = (pool, worker) -> null;

    /** The part of worker {@code worker} in the table of {@code pool}; null for a pool without one. */
    SessionSeat seatOrNull(String pool, int worker);
}
