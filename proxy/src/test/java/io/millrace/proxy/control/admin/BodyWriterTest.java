package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpContent;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BodyWriterTest {
    private record Write(ByteBuf content, ChannelPromise promise) {}

    private final Queue<Write> unread = new ArrayDeque<>();
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private final EmbeddedChannel channel = new EmbeddedChannel(new ChannelOutboundHandlerAdapter() {
        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            unread.add(new Write(((HttpContent) message).content(), promise));
        }
    });
    private boolean idle = true;

    @AutoClose
    private final Work work = new Work("work", channel.eventLoop(), () -> 0, () -> idle);

    private ChannelFuture send(byte[] body, int length) {
        channel.freezeTime();
        Answer.Large large = new Answer.Large("text/plain", length, 0, () -> new ByteArrayInputStream(body));
        return BodyWriter.send(
                channel, large, channel.eventLoop().ticker().nanoTime(), work, new Turns(channel.eventLoop()));
    }

    private void readOneBlock() {
        assertThat(unread).hasSize(1);
        Write write = unread.remove();
        received.writeBytes(ByteBufUtil.getBytes(write.content()));
        write.content().release();
        write.promise().setSuccess();
        channel.runPendingTasks();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, BodyWriter.BLOCK_BYTES, 3 * BodyWriter.BLOCK_BYTES + 1})
    void anIdleNodeSendsEachBlockAsSoonAsTheLastIsRead(int length) {
        byte[] body = new byte[length];
        new Random(length).nextBytes(body);
        ChannelFuture sent = send(body, length);
        while (!sent.isDone()) {
            readOneBlock();
        }
        assertThat(sent.isSuccess()).isTrue();
        assertThat(received.toByteArray()).isEqualTo(body);
    }

    @Test
    void aBusyNodeSendsOneBlockInEachTurn() {
        idle = false;
        var _ = send(new byte[3 * BodyWriter.BLOCK_BYTES], 3 * BodyWriter.BLOCK_BYTES);
        readOneBlock();
        readOneBlock();
        assertThat(unread).isEmpty();
        channel.advanceTimeBy(Turns.PAUSE_NANOS, TimeUnit.NANOSECONDS);
        channel.runPendingTasks();
        readOneBlock();
        readOneBlock();
        assertThat(received.size()).isEqualTo(3 * BodyWriter.BLOCK_BYTES);
    }

    @Test
    void aBusyNodeSendsTheRestAtOnceBeforeAClientGivesUp() {
        idle = false;
        ChannelFuture sent = send(new byte[5 * BodyWriter.BLOCK_BYTES], 5 * BodyWriter.BLOCK_BYTES);
        channel.advanceTimeBy(BodyWriter.GIVE_WAY_NANOS, TimeUnit.NANOSECONDS);
        while (!sent.isDone()) {
            readOneBlock();
        }
        assertThat(received.size()).isEqualTo(5 * BodyWriter.BLOCK_BYTES);
    }

    @Test
    void aLackOfMemoryFailsOnlyThisResponse() {
        channel.config().setAllocator(new AbstractByteBufAllocator() {
            @Override
            protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
                throw new OutOfMemoryError("none left");
            }

            @Override
            protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
                throw new OutOfMemoryError("none left");
            }

            @Override
            public boolean isDirectBufferPooled() {
                return false;
            }
        });
        assertThat(send(new byte[1], 1).cause()).hasMessage("none left");
    }

    @Test
    void aClientThatLeavesFreesTheBlock() {
        ChannelFuture sent = send(new byte[2 * BodyWriter.BLOCK_BYTES], 2 * BodyWriter.BLOCK_BYTES);
        Write write = unread.remove();
        write.content().release();
        write.promise().setFailure(new IOException("reset"));
        channel.runPendingTasks();
        assertThat(sent.cause()).hasMessage("reset");
        assertThat(write.content().refCnt()).isZero();
        assertThat(unread).isEmpty();
    }

    @Test
    void aBodyThatIsShorterThanItsLengthFails() {
        assertThat(send(new byte[1], 2).cause()).isInstanceOf(IOException.class);
    }
}
