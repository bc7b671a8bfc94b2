package io.millrace.proxy.feature.forwarding;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Where the kernel keeps the flows or the sessions of a service. Packets change it at any time. */
@NullMarked
interface FlowStore {
    /** A flow with the time until the kernel forgets it. */
    record Stored(Flow flow, long millis) {}

    /** Reads about {@code limit} flows at most. */
    List<Stored> list(int limit) throws IOException;

    /** Connections that are still in their handshake are not found. */
    Map<FlowKey, Stored> find(List<FlowKey> keys) throws IOException;

    /** Leaves an entry that exists as it is. */
    void add(List<Stored> flows) throws IOException;

    /** Sets the time of entries that were found. */
    void renew(List<Stored> flows) throws IOException;

    /** Removes entries that were found. */
    void remove(List<Stored> flows) throws IOException;

    /** Ends entries that were found, and whose connections a peer has seen close. */
    default void finish(List<Stored> flows) throws IOException {
        remove(flows);
    }
}
