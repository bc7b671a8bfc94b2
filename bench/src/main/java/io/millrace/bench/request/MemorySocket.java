package io.millrace.bench.request;

import io.millrace.bench.SilentSocket;
import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.NullMarked;

/** A socket whose peer is a callback. Threading: its worker. */
@NullMarked
final class MemorySocket extends SilentSocket {

    private final ByteBuf receiveBuffer;
    private final ObjIntConsumer<ByteBuf> peer;

    /** @param peer consumes the given number of bytes from a buffer */
    MemorySocket(Worker worker, ByteBuf receiveBuffer, ObjIntConsumer<ByteBuf> peer) {
        super(worker);
        this.receiveBuffer = receiveBuffer;
        this.peer = peer;
    }

    /** Passes bytes to the handler as one read. */
    void deliver(byte[] bytes) {
        handler().onData(receiveBuffer.clear().writeBytes(bytes));
        handler().onTurnEnd();
    }

    @Override
    public void write(ByteBuf source, int bytes) {
        peer.accept(source, bytes);
    }

    @Override
    public void write(ByteBuf head, ByteBuf source, int bytes) {
        write(head, head.readableBytes());
        write(source, bytes);
    }
}
