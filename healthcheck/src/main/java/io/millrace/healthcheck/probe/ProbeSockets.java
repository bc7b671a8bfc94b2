package io.millrace.healthcheck.probe;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * TCP connections without a Netty channel, for plain TCP and HTTP/1.1 checks.
 *
 * <p>Threading: the event loop of the {@link Wire}.
 * <br>Why: a channel more than doubles the system calls of a check, and its pipeline is built for a single response.
 */
@NullMarked
public interface ProbeSockets {

    /** Begins to connect to a resolved IP address. The handler is not called before this returns. */
    Connection connect(InetSocketAddress address, Handler handler) throws IOException;

    /** One connection. Its owner closes it, also after a failure. */
    interface Connection {

        /** Sends the request and then reads the response. Call it at most once, from {@link Handler#onConnected}. */
        void exchange(byte[] request);

        /** Resets the connection, so that it leaves no socket in TIME_WAIT. The handler gets no further call. */
        void close();
    }

    /** The receiver of a connection's events. */
    interface Handler {

        void onConnected();

        /** A socket that has connected to itself counts as refused. */
        void onConnectFailed(IOException cause);

        /** The bytes are valid only during the call. */
        void onData(ByteBuffer bytes);

        /** The peer has closed the connection, or the request could not be sent. */
        void onClosed();

        /** Reading has failed. */
        void onReset();

        /** An unexpected exception, including one that another method of this handler has thrown. */
        void onInternalError(Throwable cause);
    }
}
