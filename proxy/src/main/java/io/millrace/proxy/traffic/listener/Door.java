package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.net.loop.Worker;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;

/** What one worker has of a {@link BoundSocket}. Threading: any thread but a worker's. */
interface Door {

    /** Binds, and waits until that is done. Nothing comes in yet. */
    void bind(InetSocketAddress address) throws IOException;

    /** Instead of {@link #bind}: takes over the {@link #descriptors} of a predecessor's door. */
    void adopt(List<Integer> descriptors);

    /** The file descriptors, for a successor. */
    List<Integer> descriptors();

    Worker worker();

    /** Leaves what comes in the kernel, until {@link #start}. Threading: its worker. */
    void pause();

    /** The bound address. */
    InetSocketAddress address();

    /** Sets TCP keepalive for later connections. Datagrams have none. */
    default void keepAlive(TcpKeepalive keepalive) {}

    /** Begins to take in what comes, soon. */
    void start();

    /** Serves addresses, too, that the machine got since it was bound. Connections need nothing for that. */
    default void followAddresses() {}

    /** What comes in belongs to another listener from now on. A connection goes on with the one that it came to. */
    default void handedOver() {}

    /** Takes in nothing new. What came in before goes on. */
    void shut();

    /** Ends, and waits until that is done; connections that came in before go on, flows of datagrams do not. No effect when closed. */
    void close();
}
