package io.millrace.bench.compare.goodput;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.util.concurrent.Future;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.NullMarked;

/** Clients that arrive at random, whatever the responses do. Each connects, sends one request and waits a while. */
@NullMarked
public final class ImpatientClients {
    private static final byte[] REQUEST = "GET / HTTP/1.1\r\nHost: shop\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final long LATE_NANOS = Duration.ofMillis(250).toNanos();

    /**
     * What happened during one period.
     *
     * @param servedMicros the latency of each 200 that arrived in time, from when its request was due
     * @param rejected responses in time with another status
     * @param unsent requests that were skipped, because this process was too slow
     */
    public record Tally(List<Long> servedMicros, int rejected, int unsent) {}

    /** The seed is fixed, so every proxy gets the same arrivals. */
    private final Random random = new Random(1);

    private final EventLoop loop;
    private final int port;
    private final long patienceNanos;
    private final List<Long> servedMicros = new ArrayList<>();
    private int rejected;
    private int unsent;

    /** The end of the last period. It and {@link #random} belong to the thread that calls {@link #offer}. */
    private long endNanos = System.nanoTime();

    public ImpatientClients(EventLoop loop, int port, Duration patience) {
        this.loop = loop;
        this.port = port;
        this.patienceNanos = patience.toNanos();
    }

    /** Schedules a period after the last one. Given their number, the arrivals of a Poisson process are uniform. */
    public Future<Tally> offer(long perSecond, int seconds) {
        long startNanos = endNanos;
        long lengthNanos = Duration.ofSeconds(seconds).toNanos();
        random.longs(perSecond * seconds, 0, lengthNanos).forEach(offsetNanos -> {
            long dueNanos = startNanos + offsetNanos;
            at(dueNanos, () -> connect(dueNanos));
        });
        endNanos += lengthNanos;
        return loop.schedule(this::takeTally, endNanos - System.nanoTime(), NANOSECONDS);
    }

    private void at(long nanos, Runnable task) {
        var unused = loop.schedule(task, nanos - System.nanoTime(), NANOSECONDS);
    }

    private Tally takeTally() {
        Tally tally = new Tally(List.copyOf(servedMicros), rejected, unsent);
        servedMicros.clear();
        rejected = 0;
        unsent = 0;
        return tally;
    }

    private void connect(long dueNanos) {
        // Catching up would send a burst, and delay the next requests further.
        if (System.nanoTime() - dueNanos > LATE_NANOS) {
            unsent++;
            return;
        }
        ChannelFuture connecting = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .handler(new HttpResponseDecoder())
                .connect("127.0.0.1", port);
        var unused = connecting.addListener(connected -> {
            if (connected.isSuccess()) {
                var unusedWrite = connecting
                        .channel()
                        .pipeline()
                        .addLast(new Receiver(dueNanos))
                        .writeAndFlush(Unpooled.wrappedBuffer(REQUEST));
            }
        });
        at(dueNanos + patienceNanos, () -> {
            var unusedClose = connecting.channel().close();
        });
    }

    private final class Receiver extends SimpleChannelInboundHandler<HttpResponse> {
        private final long dueNanos;

        Receiver(long dueNanos) {
            this.dueNanos = dueNanos;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, HttpResponse response) {
            long latencyNanos = System.nanoTime() - dueNanos;
            if (latencyNanos <= patienceNanos) {
                if (response.status().code() == 200) {
                    servedMicros.add(NANOSECONDS.toMicros(latencyNanos));
                } else {
                    rejected++;
                }
            }
            var unused = context.close();
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable reset) {
            var unused = context.close();
        }
    }
}
