package io.millrace.proxy.traffic.policy;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Two transforms as one: what the first writes goes through the second. Threading: the event loop. */
@NullMarked
final class TransformChain implements BodyTransform, BodyTransform.Output {

    private final BodyTransform first;
    private final BodyTransform second;

    /** The output of the current call. */
    private @Nullable Output output;

    /** Any write can show that the client is gone, which closes both transforms in the middle of a call. */
    private boolean closed;

    TransformChain(BodyTransform first, BodyTransform second) {
        this.first = first;
        this.second = second;
    }

    @Override
    public void write(ByteBuf in, int bytes, Output out) {
        output = out;
        first.write(in, bytes, this);
    }

    @Override
    public void write(ByteBuf fromFirst) {
        if (!closed && fromFirst.isReadable()) {
            second.write(fromFirst, fromFirst.readableBytes(), requireNonNull(output));
        }
    }

    @Override
    public void flush(Output out) {
        output = out;
        first.flush(this);
        if (!closed) {
            second.flush(out);
        }
    }

    @Override
    public void finish(Output out) {
        output = out;
        first.finish(this);
        if (!closed) {
            second.finish(out);
        }
    }

    @Override
    public void close() {
        closed = true;
        try {
            first.close();
        } finally {
            second.close();
        }
    }

    @Override
    public int heldBytes() {
        return first.heldBytes() + second.heldBytes();
    }
}
