package io.millrace.proxy.traffic.l4.udp;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.backend.pool.RoutedPools;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.MemoryUdpPort;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.OpenDescriptors;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** The flows of one worker, with real sockets to their endpoint and made-up clients. */
@Timeout(60)
@ExtendWith(CleanState.class)
class UdpRelayIT {

    private static final long HOUR_NANOS = TimeUnit.HOURS.toNanos(1);

    private final Workers workers = new Workers(1, TestTransport.inForce(), 1, 0);
    private final Worker worker = workers.all().get(0);
    private final MemoryUdpPort port = new MemoryUdpPort();
    private final UdpCounters counters = new UdpCounters();
    private final Seats seats = new Seats();
    private final List<UdpRelay> relays = new ArrayList<>();
    private UdpBackend backend;
    private long socketsBefore;

    @BeforeEach
    void startBackend() throws IOException {
        backend = UdpBackend.start("one");
        socketsBefore = sockets();
    }

    /** Ends the flows first, as a listener does. On io_uring a close takes several turns, which a stopping loop may not give it. */
    @AfterEach
    void close() {
        try {
            worker.submit(() -> relays.forEach(relay -> relay.end(port))).syncUninterruptibly();
            Await.until("the flows' sockets are closed", () -> sockets() <= socketsBefore);
        } finally {
            workers.close();
            backend.close();
        }
    }

    private static long sockets() {
        return OpenDescriptors.described().stream()
                .filter(descriptor -> descriptor.contains("socket:"))
                .count();
    }

    /** Counts who is seated, and how many have left within some turns of the loop after the first one. */
    private final class Seats implements FlowSeats {
        private static final int TURNS = 20;

        private final AtomicInteger taken = new AtomicInteger();
        private final CountDownLatch aWhileHasPassed = new CountDownLatch(1);
        private int left;
        private volatile int leftWithinAWhile;

        @Override
        public boolean tryTake() {
            taken.incrementAndGet();
            return true;
        }

        @Override
        public void take() {
            taken.incrementAndGet();
        }

        @Override
        public void giveBack() {
            taken.decrementAndGet();
            left++;
            if (left == 1) {
                countAfter(TURNS);
            }
        }

        private void countAfter(int turns) {
            if (turns > 0) {
                worker.loop().schedule(() -> countAfter(turns - 1), 0, TimeUnit.NANOSECONDS);
            } else {
                leftWithinAWhile = left;
                aWhileHasPassed.countDown();
            }
        }
    }

    private UdpRelay relay(long idleNanos) {
        String text = """
                listeners: [ { name: dns, bind: "127.0.0.1:0", protocol: udp, pool: app } ]
                pools: [ { name: app, zones: [ { name: z, endpoints: [ "%s" ] } ] } ]
                """.formatted(backend.endpoint());
        ConfigReader.Valid valid = (ConfigReader.Valid) ConfigReader.read("t.yaml", text);
        Pool pool = RoutedPools.of(Pools.none(1, 3).next(valid.config().pools(), null, Map.of()))
                .named("app");
        UdpSettings settings = new UdpSettings(
                pool.ref(), null, idleNanos, 0, 0, new FlowLimits(10_000, 10_000), null, List.of(), null);
        UdpRelay relay = worker.loop()
                .submit(() ->
                        new UdpRelay("dns", worker, () -> settings, () -> null, new FlowCounts(), seats, counters))
                .syncUninterruptibly()
                .getNow();
        relays.add(relay);
        return relay;
    }

    /** Datagrams of as many clients, in one turn of the loop. */
    private void send(UdpRelay relay, int clients) {
        ByteBuf payload = Unpooled.copiedBuffer("a", StandardCharsets.UTF_8);
        worker.submit(() -> {
                    for (int client = 0; client < clients; client++) {
                        InetSocketAddress from = new InetSocketAddress("192.0.2.2", 1 + client);
                        relay.onDatagram(port, from, port.address(), payload);
                    }
                })
                .syncUninterruptibly();
    }

    private long ended(FlowEnd reason) {
        return counters.ended().get(reason).sum();
    }

    @Test
    @ExpectedLog("flow ended after an internal error")
    void anInternalErrorEndsTheFlowThatItMetAndItsClientBeginsAnother() {
        UdpRelay relay = relay(HOUR_NANOS);
        port.failSends(new OutOfMemoryError("made up"));
        send(relay, 1);
        Await.until("the flow has ended", () -> ended(FlowEnd.FAILED) == 1);
        assertThat(seats.taken).hasValue(0);
        port.failSends(null);
        send(relay, 1);
        Await.until("an answer", () -> port.sent().equals(List.of("one:a")));
        assertThat(counters.opened().sum()).isEqualTo(2);
    }

    @Test
    void flowsThatFallSilentTogetherEndTogether() {
        backend.answers(0);
        send(relay(0), 1000);
        Await.passed(seats.aWhileHasPassed);
        assertThat(seats.leftWithinAWhile).isEqualTo(1000);
        assertThat(ended(FlowEnd.IDLE)).isEqualTo(1000);
    }
}
