package io.millrace.sessionsync.replicate;

import java.util.List;

/**
 * What an operator is shown of replication, as of the last turn.
 *
 * @param ready whether this node has the sessions that were there before it, or has waited long enough
 * @param reason why it is ready, or what it waits for
 * @param peers those that are there
 * @param entriesReceived entries that came, known ones included
 * @param entriesRefused entries that were none
 * @param entriesAhead entries that were refused as too far ahead of this node's clock: it is wrong, or that of another node
 * @param entriesSkipped entries of tables that this node does not have, or not yet
 * @param framesRefused frames that were not read: garbage, of another version, of a node's former life
 * @param framesRepeated frames that were not taken in since all they say had come before, or nobody asked for it: sent again in
 *     vain, or replayed
 * @param recordsSkipped records of types that this version does not know
 * @param sendsRefused frames that the engine did not take
 * @param overruns how often a peer lagged so far behind that it had to compare
 * @param comparisons comparisons this node began and that came to their end
 * @param comparisonsFailed those that did not
 */
public record ReplicaState(
        boolean ready,
        String reason,
        List<PeerState> peers,
        long entriesReceived,
        long entriesRefused,
        long entriesAhead,
        long entriesSkipped,
        long framesRefused,
        long framesRepeated,
        long recordsSkipped,
        long sendsRefused,
        long overruns,
        long comparisons,
        long comparisonsFailed) {

    /**
     * How far a peer has been told what this node knows.
     *
     * @param name the peer's
     * @param ready whether it says that it is
     * @param lag the changes it has not acknowledged
     * @param resends how often something had to be told again
     * @param differences the sessions of the peer that this node lacked, or had otherwise, when it last compared its tables with the
     *     peer's; it took them in then, unless its table is full or clocks are apart; null before that
     * @param clockAhead whether its sessions are refused as too far ahead of this node's clock
     */
    public record PeerState(String name, boolean ready, long lag, long resends, Long differences, boolean clockAhead) {}

    public ReplicaState {
        peers = List.copyOf(peers);
    }
}
