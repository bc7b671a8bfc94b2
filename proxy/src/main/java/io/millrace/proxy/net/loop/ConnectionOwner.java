package io.millrace.proxy.net.loop;

/** Who admitted a downstream connection and counts it: its listener. */
public interface ConnectionOwner {

    String name();

    /** The listener itself, if this owner stands in for it. */
    default ConnectionOwner listener() {
        return this;
    }

    /** The listener's address that accepted the connection, if this owner stands in for it. */
    default ConnectionOwner address() {
        return this;
    }

    /** The connection is closed and carries nothing any more. Threading: the connection's worker; called once. */
    void onConnectionEnded(Worker worker, DownstreamConnection connection);
}
