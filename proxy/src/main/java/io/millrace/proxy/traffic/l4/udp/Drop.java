package io.millrace.proxy.traffic.l4.udp;

/** Why a datagram went no further. */
public enum Drop {
    /** Its client's address is not among those that may begin a flow. */
    DENIED,
    /** Its client has as many flows as one may have. */
    SOURCE_FULL,
    /** The listener has as many flows as it may have, and none that could make room. */
    LISTENER_FULL,
    /** The node has no descriptor or memory for one more flow. */
    NODE_FULL,
    /** It would begin a flow, and the node is stopping. */
    STOPPING,
    /** No endpoint of the pool can be used, or reached. */
    NO_ENDPOINT,
    /** The kernel has no room for more to the endpoint, or refused it. */
    ENDPOINT_SEND,
    /** The kernel has no room for more to clients. */
    CLIENT_SEND,
    /** The kernel refused what it was given for a client. */
    CLIENT_REFUSED,
    /** It exceeds the rate of the listener's bandwidth group. */
    BANDWIDTH
}
