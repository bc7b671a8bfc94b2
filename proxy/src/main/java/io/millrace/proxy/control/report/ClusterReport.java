package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import java.util.List;

/** The nodes that share their sessions with this one. */
public record ClusterReport(
        String name,

        @JsonPropertyDescription("This node and all that it reaches, directly or through relays, sorted by name")
        List<String> members,

        @JsonPropertyDescription("Whether the initial session sync is over")
        boolean ready,

        @JsonPropertyDescription("Why the node is ready, or what it is waiting for")
        String reason,

        List<PeerReport> peers,

        @JsonPropertyDescription("Nodes that were members within the last hour, and to which no path leads now")
        List<String> unreachable,

        @JsonPropertyDescription("Who holds which virtual addresses, this node first; empty if no node has any")
        List<HolderReport> holders,

        List<DigestReport> digests) {

    /** How a peer is reached. */
    public enum Link {
        DIRECT,
        RELAYED
    }

    /** Another node. */
    public record PeerReport(
            String name,

            @JsonPropertyDescription("Whether frames go to the peer directly or through other nodes")
            Link link,

            @JsonPropertyDescription("The relays in order; empty for a direct link")
            List<String> via,

            boolean ready,

            @JsonPropertyDescription("Changes that the peer has not acknowledged")
            long lag,

            @JsonPropertyDescription(
                    "Sessions of that node which this one lacked, or had otherwise, when it last compared its tables"
                            + " with that one's; it took them in then, unless its table is full or clocks are apart")
            Long differences,

            @JsonPropertyDescription(
                    "Whether the peer's sessions are refused, because its clock is more than an hour ahead of this"
                            + " node's")
            boolean clockAhead) {}

    /** All sessions of a pool in one word. */
    public record DigestReport(
            String pool,

            @JsonPropertyDescription(
                    "The same on all nodes that have the same sessions, while none end: each node removes those in its own"
                            + " time")
            String digest) {}
}
