package io.millrace.proxy.stats.tally;

/** What of an exchange or connection is timed. */
public enum Phase {
    /** Opening a connection to the endpoint, with its TLS handshake. */
    CONNECT,
    /** Until the head of the answer is there. */
    ANSWER,
    /** Until the end. */
    TOTAL
}
