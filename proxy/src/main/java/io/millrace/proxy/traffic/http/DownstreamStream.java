package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.accesslog.AccessRecord.Spoken;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;

/**
 * The client's side of one exchange, as the exchange sees it: where the answer goes.
 *
 * <p>Threading: the connection's worker.
 */
public interface DownstreamStream {

    /** What is spoken with the client. */
    Spoken spoken();

    /** The name of the listener; null for a request of Millrace's own. */
    default String listenerOrNull() {
        return null;
    }

    /** Null for a request whose pool no route has chosen. */
    default ActiveRoutes activeRoutesOrNull() {
        return null;
    }

    /** The idle backend connections that only this stream's client connection may use. */
    PrivateUpstreams privateUpstreams();

    /** When the first byte of the present request came, which is complete at {@code nowNanos}. */
    long arrivedNanos(long nowNanos);

    /** The time that the client gives the present request to be answered, as one of gRPC says; {@link Long#MAX_VALUE} for any. */
    default long callNanos() {
        return Long.MAX_VALUE;
    }

    /**
     * Offers to delay a request until it is known whether a body follows. A {@code cached} route stores none with a body.
     * After true, the stream calls {@link Exchange#endBodyWait} or abandons the exchange.
     */
    default boolean tryBodyWait(RequestHead head, boolean cached) {
        return false;
    }

    /** Has the client's connection end after the requests that are under way. */
    default void drainConnection() {}

    /** An interim answer (1xx). */
    void answerInterim(ResponseHead head);

    /**
     * The head of the final answer.
     *
     * @param received how the backend frames the body
     */
    void answerHead(ResponseHead head, BodyFraming received);

    /** The next {@code bytes} of the answer's body in {@code source}, which remains the caller's. */
    void answerData(ByteBuf source, int bytes);

    /**
     * Lets the next {@code bytes} of the answer's body come straight from {@code source}, where that is possible and the answer
     * goes out as it comes in; else nothing happens.
     */
    default void spliceAnswer(TcpSocket source, long bytes) {}

    /** Where the body of the response can be sent straight from a file; null if it cannot. */
    default Outgoing fileOutputOrNull() {
        return null;
    }

    /** The end of the answer; {@code trailers} are whole lines or null. Ends the exchange on this side. */
    void answerEnd(byte[] trailers, int trailersLength);

    /** Lets what was written so far leave. */
    void flushAnswer();

    /** Whether more of the answer may be written; if not, {@link Exchange#onDownstreamWritable} follows. */
    boolean writable();

    /** Whether the response waits for the client. Unlike {@link #writable}, it also sees the bytes of a splice. */
    default boolean backlogged() {
        return !writable();
    }

    /** How much of a local body to write at once, so that little of it has to be copied and wait. */
    default int pieceBytes() {
        return StreamedBody.MAX_PIECE_BYTES;
    }

    /** Whether the request or its response waits for the listener's bandwidth group now. */
    default boolean throttled() {
        return false;
    }

    /** The time since the client last took data that was written earlier; {@link Long#MAX_VALUE} if unknown. */
    default long sendIdleNanos() {
        return Long.MAX_VALUE;
    }

    /** Whether the client is one of gRPC, which needs errors in its own form. */
    default boolean speaksGrpc() {
        return false;
    }

    /** Returns whether an error response can still be sent. If so, takes back what was written and has not left. */
    boolean prepareError(Failure failure);

    /** Ends the exchange without a complete response, so that the client cannot take it for one. */
    void abortAnswer(Failure failure);

    /**
     * The backend has switched protocols: from here on bytes are relayed to and from {@code backend}, which is this side's.
     *
     * @param backendEnded whether its input has ended already
     * @param early what has come from it behind the head
     */
    void answerSwitched(ResponseHead head, TcpSocket backend, boolean backendEnded, ByteBuf early, long idleNanos);

    /** The exchange can take request data (again). */
    void resumeRequest();

    /** Whether the request has come in completely. */
    boolean requestComplete();
}
