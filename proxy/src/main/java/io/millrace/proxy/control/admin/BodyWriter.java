package io.millrace.proxy.control.admin;

import io.millrace.proxy.net.loop.NanoClock;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.PromiseNotifier;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Sends a large body block by block, each when the client has taken the one before. While the node has traffic, each block
 * waits for one of the {@link Turns}, but only until {@link #GIVE_WAY_NANOS} after the request.
 *
 * <p>Threading: the loop.
 */
@NullMarked
final class BodyWriter {
    static final int BLOCK_BYTES = 128 << 10;

    /** The console gives up after 5 s, and Prometheus after 10 s, however large the body and however many ask. */
    static final long GIVE_WAY_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final int READ_BYTES = 16 << 10;

    private final Channel channel;
    private final Work work;
    private final Turns turns;
    private final long requestedNanos;
    private final InputStream body;
    private final byte[] read = new byte[READ_BYTES];
    private final ByteBuf block;
    private final ChannelPromise sent;
    private long leftBytes;

    private BodyWriter(Channel channel, Answer.Large large, long requestedNanos, Work work, Turns turns) {
        this.channel = channel;
        this.work = work;
        this.turns = turns;
        this.requestedNanos = requestedNanos;
        block = channel.alloc().ioBuffer(blockBytes(large));
        body = large.body().get();
        sent = channel.newPromise();
        leftBytes = large.length();
    }

    private static int blockBytes(Answer.Large large) {
        return Math.clamp(large.length(), 1, BLOCK_BYTES);
    }

    /** The memory that a slow client keeps in use. */
    static int heldBytes(Answer.Large large) {
        return large.heldBytes() + blockBytes(large);
    }

    /**
     * Writes the body after the response's head, and charges {@code work} for it.
     *
     * @param requestedNanos when the request came, by the ticker of the channel's loop
     */
    static ChannelFuture send(Channel channel, Answer.Large large, long requestedNanos, Work work, Turns turns) {
        BodyWriter writer;
        try {
            writer = new BodyWriter(channel, large, requestedNanos, work, turns);
        } catch (OutOfMemoryError noDirectMemory) {
            // Thrown on, it would leave the work waiting for this response forever.
            return channel.newFailedFuture(noDirectMemory);
        }
        writer.writeBlock();
        return writer.sent;
    }

    private void writeBlock() {
        long beganNanos = NanoClock.now();
        try {
            fill();
        } catch (IOException | RuntimeException bug) {
            end(channel.newFailedFuture(bug));
            return;
        }
        ChannelFuture written = channel.writeAndFlush(new DefaultHttpContent(block.retainedSlice()));
        work.chargeQuestions(NanoClock.now() - beganNanos);
        var unused = written.addListener(done -> {
            if (!done.isSuccess()) {
                end(written);
            } else if (leftBytes == 0) {
                end(channel.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT));
            } else if (givesWay()) {
                turns.take(this::writeBlock);
            } else {
                channel.eventLoop().execute(this::writeBlock);
            }
        });
    }

    private boolean givesWay() {
        return channel.eventLoop().ticker().nanoTime() - requestedNanos < GIVE_WAY_NANOS && !work.isNodeIdle();
    }

    private void fill() throws IOException {
        block.clear();
        int wanted = (int) Math.min(block.capacity(), leftBytes);
        leftBytes -= wanted;
        while (block.readableBytes() < wanted) {
            int count = body.read(read, 0, Math.min(read.length, wanted - block.readableBytes()));
            if (count < 0) {
                throw new EOFException("the body is shorter than its length");
            }
            block.writeBytes(read, 0, count);
        }
    }

    private void end(ChannelFuture last) {
        block.release();
        try {
            body.close();
        } catch (IOException ignored) {
            // It is in memory.
        }
        var unused = PromiseNotifier.cascade(false, last, sent);
    }
}
