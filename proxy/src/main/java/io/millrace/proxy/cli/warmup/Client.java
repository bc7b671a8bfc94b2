package io.millrace.proxy.cli.warmup;

import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;

/** One connection to the sample node. Sending and receiving are separate, so that one thread keeps many busy. */
@NullMarked
interface Client extends AutoCloseable {

    int TIMEOUT_MILLIS = 2000;

    /** The clients of one protocol. */
    interface Factory {

        /** Starts a handshake, but does not wait for its end. */
        Client connect(InetSocketAddress node) throws IOException;
    }

    void send() throws IOException;

    /** Waits for the responses, and returns whether one had the status 200 or 302. */
    boolean receive() throws IOException;

    @Override
    void close();
}
