package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.backend.upstream.SharedUpstreams;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.socket.TcpSocket;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A backend connection of any protocol. The defaults fit one without streams. Threading: its worker. */
@NullMarked
public interface UpstreamConnection {
    /** Makes the connections of one worker. Those that it pools at an endpoint are {@link UpstreamConnection}s too. */
    interface Factory {
        boolean speaksHttp2(TcpSocket socket, Pool pool);

        /** Takes a connected socket for one exchange at a time. {@code greeted} is for HTTP/2 only. */
        UpstreamConnection open(TcpSocket socket, Endpoint endpoint, Pool pool, @Nullable Greeted greeted);

        /** Connects for the requests that wait in {@code shared}, one of which arrived at {@code wantedNanos}. */
        void openShared(Endpoint endpoint, Pool pool, SharedUpstreams shared, long wantedNanos, int bufferBytes);
    }

    /** Who waits for the endpoint's SETTINGS: one of these follows, unless {@link #abandonGreeting} does. */
    interface Greeted {
        /** They have come. */
        void onGreeted();

        /** The connection has ended without them. */
        void onGreetingFailed();

        /** The connection is closed because its link is dead. The endpoint is not to blame. */
        void onGreetingLinkDown();
    }

    Endpoint endpoint();

    /** Whether it carries exchanges on streams. It then reports its memory to the budget itself. */
    boolean multiplexed();

    /** Whether the endpoint allows a further exchange on it. */
    default boolean roomy() {
        return true;
    }

    /** Whether it can carry a WebSocket. If not, a connection that is not shared closes. */
    default boolean tryTunnel() {
        return true;
    }

    /** Whether the head is short enough not to endanger other requests on the connection. */
    default boolean fits(BackendCall call) {
        return true;
    }

    UpstreamStream newStream();

    /** Closes a connection for which a {@link Greeted} waits, without calling it. */
    default void abandonGreeting() {}

    /** Closes the connection and calls {@link PrivateUpstream#leaveIdle}. */
    void closeIdle();

    void measure(Footprint footprint);
}
