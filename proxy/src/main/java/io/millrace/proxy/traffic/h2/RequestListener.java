package io.millrace.proxy.traffic.h2;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;

/** Takes the events of a {@link ResponseStream}. They mean what those of {@link Http2Stream} do. */
@NullMarked
public interface RequestListener {
    FieldReceiver fieldReceiver();

    void onFields(boolean endStream);

    void onData(ByteBuf in, int bytes);

    void onEnd();

    /** The client has broken a rule of the protocol on this stream. The listener resets it. */
    void onMalformed();

    /** The loss of the connection counts as a reset by the peer. */
    void onReset(boolean byPeer);

    void onWritable();

    void onEndSent();
}
