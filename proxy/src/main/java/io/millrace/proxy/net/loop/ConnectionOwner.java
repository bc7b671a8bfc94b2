package io.millrace.proxy.net.loop;

/** Who admitted a downstream connection and counts it: its bound address. */
public interface ConnectionOwner {

    String name();

    /** The bound address itself, if this owner stands in for it. */
    default ConnectionOwner address() {
        return this;
    }

    /** The connection is closed and carries nothing any more. Threading: the connection's worker; called once. */
    void onConnectionEnded(Worker worker, DownstreamConnection connection);
}
