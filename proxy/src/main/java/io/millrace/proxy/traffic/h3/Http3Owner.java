package io.millrace.proxy.traffic.h3;

import io.millrace.proxy.traffic.h2.RequestListener;
import io.millrace.proxy.traffic.h2.ResponseStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Takes the events of an {@link Http3Connection}. Threading: its worker. */
@NullMarked
public interface Http3Owner {
    /** A client has opened a stream. Returns null to reject it unprocessed. */
    @Nullable
    RequestListener onRequest(ResponseStream stream);

    /** The request's stream has ended, in any way. */
    void onRequestEnded(RequestListener request);

    /** The last call in a turn in which data arrived. */
    void onTurnEnd();

    /** A stream was reset because its headers did not arrive in time. */
    void onHeadTimeout();

    /** The connection should make way for a new one. */
    void onWorn();

    /** The connection is being closed for the client's error, or for a flood. */
    void onBroken(boolean flood, String what);
}
