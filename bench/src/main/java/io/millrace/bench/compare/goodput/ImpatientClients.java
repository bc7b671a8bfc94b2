package io.millrace.bench.compare.goodput;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseDecoder;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.NullMarked;

/** Clients that arrive at random, whatever the responses do. Each connects, sends one request and waits a while. */
@NullMarked
public final class ImpatientClients {
    private static final int MAX_BODY_BYTES = 65_536;
    private static final long LATE_NANOS = Duration.ofMillis(250).toNanos();

    /**
     * What happened during one period.
     *
     * @param servedMicros the latency of each whole 200 that arrived in time, from when its request was due
     * @param rejected responses in time with another status
     * @param unsent requests that were skipped, because this process was too slow
     */
    public record Tally(List<Long> servedMicros, int rejected, int unsent) {}

    private static final class Counts {
        private final List<Long> servedMicros = new ArrayList<>();
        private int rejected;
        private int unsent;

        Tally take() {
            Tally tally = new Tally(List.copyOf(servedMicros), rejected, unsent);
            servedMicros.clear();
            rejected = 0;
            unsent = 0;
            return tally;
        }
    }

    private final Random random;
    private final EventLoop loop;
    private final InetSocketAddress proxy;
    private final List<String> paths;
    private final long patienceNanos;
    private final Counts sinceLastPeriod = new Counts();

    /** The end of the last period. It and {@link #random} belong to the thread that calls {@link #offer}. */
    private long endNanos = System.nanoTime();

    /** Clients with the same seed arrive at the same times. */
    public ImpatientClients(EventLoop loop, InetSocketAddress proxy, List<String> paths, Duration patience, long seed) {
        this.loop = loop;
        this.proxy = proxy;
        this.paths = paths;
        this.patienceNanos = patience.toNanos();
        this.random = new Random(seed);
    }

    /** Schedules a period after the last one, and counts the responses that arrive during it. */
    public Future<Tally> offer(long perSecond, int seconds) {
        return schedule(perSecond, seconds, sinceLastPeriod, 0);
    }

    /** The same, but counts the responses to this period's requests, whenever they arrive. */
    public Future<Tally> offerAndFollow(long perSecond, int seconds) {
        return schedule(perSecond, seconds, new Counts(), patienceNanos);
    }

    /** Given their number, the arrivals of a Poisson process are uniform. */
    private Future<Tally> schedule(long perSecond, int seconds, Counts counts, long waitNanos) {
        long startNanos = endNanos;
        long lengthNanos = Duration.ofSeconds(seconds).toNanos();
        random.longs(perSecond * seconds, 0, lengthNanos).forEach(offsetNanos -> {
            long dueNanos = startNanos + offsetNanos;
            at(dueNanos, () -> connect(paths.get(Math.floorMod(offsetNanos, paths.size())), dueNanos, counts));
        });
        endNanos += lengthNanos;
        return loop.schedule(counts::take, endNanos + waitNanos - System.nanoTime(), NANOSECONDS);
    }

    private void at(long nanos, Runnable task) {
        var unused = loop.schedule(task, nanos - System.nanoTime(), NANOSECONDS);
    }

    private void connect(String path, long dueNanos, Counts counts) {
        // Catching up would send a burst, and delay the next requests further.
        if (System.nanoTime() - dueNanos > LATE_NANOS) {
            counts.unsent++;
            return;
        }
        ChannelFuture connecting = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .handler(new HttpResponseDecoder())
                .connect(proxy);
        var unused = connecting.addListener(connected -> {
            if (connected.isSuccess()) {
                var unusedWrite = connecting
                        .channel()
                        .pipeline()
                        .addLast(new HttpObjectAggregator(MAX_BODY_BYTES), new Receiver(dueNanos, counts))
                        .writeAndFlush(Unpooled.copiedBuffer(
                                "GET " + path + " HTTP/1.1\r\nHost: shop\r\n\r\n", StandardCharsets.US_ASCII));
            }
        });
        at(dueNanos + patienceNanos, () -> {
            var unusedClose = connecting.channel().close();
        });
    }

    private final class Receiver extends SimpleChannelInboundHandler<HttpResponse> {
        private final long dueNanos;
        private final Counts counts;

        Receiver(long dueNanos, Counts counts) {
            this.dueNanos = dueNanos;
            this.counts = counts;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, HttpResponse response) {
            long latencyNanos = System.nanoTime() - dueNanos;
            if (latencyNanos <= patienceNanos) {
                if (response.status().code() == 200 && response.decoderResult().isSuccess()) {
                    counts.servedMicros.add(NANOSECONDS.toMicros(latencyNanos));
                } else {
                    counts.rejected++;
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
