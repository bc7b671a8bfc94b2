package io.millrace.proxy.traffic.http;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.wire.Refusal;
import io.netty.buffer.ByteBuf;

/**
 * The backend's side of one exchange, as the exchange sees it: where the request goes, and where the answer comes from, which
 * is told to the {@link BackendCall} and its parts.
 *
 * <p>Threading: the connection's worker.
 */
public interface UpstreamStream {

    Endpoint endpoint();

    /** Whether its connection has carried an exchange before the present one. */
    boolean reused();

    /** What ties its connection to one client connection; null if other clients may use it. */
    PrivateUpstream ownershipOrNull();

    /** Whether it ended with a reset, or another failure, and not in good order. */
    boolean broken();

    /** Whether the endpoint has ended its connection for what clients did there, and not for a failure of its own. */
    boolean endedForClients();

    /** Whether it is a stream, which the endpoint may refuse unprocessed: {@link Repeats#onUpstreamRefused}. */
    boolean multiplexed();

    /** How much of the body may be sent before the endpoint has accepted the stream. */
    default int firstWindowBytes() {
        return 0;
    }

    /** Writes a request's head, not flushed yet, and waits for its answer. */
    void begin(BackendCall carried);

    /** Sends on the next {@code bytes} of the request's body, or drops them when the backend takes no more. */
    void requestData(ByteBuf source, int bytes);

    /** Lets the next {@code bytes} of a request's body of known length come straight from {@code source}, if the kernel can. */
    void spliceRequest(TcpSocket source, long bytes);

    /** Whether bytes wait for the backend to take them. */
    boolean blocked();

    /** The request is complete; {@code trailers} are whole lines or null. */
    void requestEnd(byte[] trailers, int trailersLength);

    /** Lets what was written so far leave. */
    void flush();

    /** Whether more of the request may be written; if not, {@link BackendCall#onUpstreamWritable} follows. */
    boolean writable();

    /** Reads on after the client's side has taken what it had. */
    void resume();

    /** The exchange is complete, and another one may follow on this connection. */
    void release(Pool pool);

    /** The exchange no longer wants its answer. */
    void cancel();

    /** Cancels, and runs {@code stopped} once the endpoint has dropped or answered the request, or after the timeout. */
    default void cancel(long timeoutNanos, Runnable stopped) {
        cancel();
        stopped.run();
    }

    /** Lets go of the exchange after a switch of protocols. Returns what goes on as one end of a tunnel, and is the caller's. */
    TcpSocket detach();

    /** Whether the backend's half of the tunnel has ended already. */
    boolean inputHasEnded();

    /** Adds what it holds for this exchange alone to the current part of {@code footprint}. */
    void measure(Footprint footprint);

    void logRefused(Refusal refusal);
}
