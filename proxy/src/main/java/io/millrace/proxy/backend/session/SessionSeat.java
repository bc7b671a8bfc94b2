package io.millrace.proxy.backend.session;

import io.millrace.sessionsync.key.KeyKind;

/**
 * One worker's part in the table of a pool: which client goes to which endpoint, on this node and on all others of the cluster.
 *
 * <p>A key is a number of one of three kinds: {@link KeyKind#IPV4}, {@link KeyKind#IPV6_PREFIX}, and {@link KeyKind#HASH64} of
 * {@link #hash} for everything else. Endpoints are named by {@code Mix.endpoint} of pool and address, never 0.
 *
 * <p>Threading: its worker. Nothing here waits.
 * <br>Limits: the table's size; what is used least goes first.
 */
public interface SessionSeat {

    /** The endpoint to which a client is bound, 0 for none. It counts as a use, which prolongs the session. */
    long endpoint(KeyKind kind, long key, long nowNanos);

    /**
     * Binds a client that has no session.
     *
     * @return the endpoint to which it is bound now: another one if another connection of the client, on any worker, was quicker
     */
    long bind(KeyKind kind, long key, long endpoint, long nowNanos);

    /** Binds a client whatever there was, since its endpoint is down or an answer says so. */
    void rebind(KeyKind kind, long key, long endpoint, long nowNanos);

    /**
     * Proposes an endpoint for a client whose session is about to move. A proposal stays on this node, for a second after its last use.
     *
     * @param replaced an earlier proposal that has failed; 0 for none
     * @return the proposal that stands: another one if another connection of the client, on any worker, was quicker
     */
    long propose(KeyKind kind, long key, long endpoint, long replaced, long nowNanos);

    /** A client is sent to the endpoint of its session. That decides a conflict with a node that is out of reach. */
    void used(KeyKind kind, long key, long endpoint);

    /** The hash of a value under a secret that the nodes of a cluster share. */
    long hash(byte[] bytes, int from, int length);
}
