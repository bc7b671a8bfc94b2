package io.millrace.proxy.traffic.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.MemorySocket;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.tls.Hellos;
import io.millrace.proxy.traffic.route.RouteTable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The bounds of first messages that are passed on: their time, and how many large ones may be in progress. */
@ExtendWith(CleanState.class)
class PassthroughStepTest {

    private static final ServerNames NO_ROUTES = new ServerNames(new RouteTable<>(List.of()), false, Map.of(), true);
    private static final int LARGE = Greeting.MAX_LARGE;
    private static final int SPARE = 4 * LARGE;

    private final Listener listener =
            new Listener("front", Protocol.TLS_PASSTHROUGH, Map::of, new Admission(SPARE), List.of());
    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);
    private final Worker worker = workers.all().get(0);
    private final List<Entrance> entrances = new ArrayList<>();

    @AfterEach
    void close() {
        onLoop(() -> entrances.forEach(Entrance::abort));
        workers.close();
    }

    @Test
    void aMessageHasTenSeconds() {
        assertThat(new PassthroughStep(NO_ROUTES).limitNanos()).isEqualTo(TimeUnit.SECONDS.toNanos(10));
    }

    @Test
    void aClientThatIsSilentOrStopsInTheMiddleIsClosedAtTheEndOfTheTime() {
        byte[] half = Arrays.copyOf(Hellos.hello().name("a").record(), 40);
        for (byte[] said : List.of(new byte[0], half)) {
            MemorySocket socket = new MemorySocket();
            open(socket, new PassthroughStep(NO_ROUTES, 1), said);
            while (socket.open()) {
                onLoop(() -> {});
            }
        }
        assertThat(failures(EntranceFailure.TIMEOUT)).isEqualTo(2);
    }

    @Test
    void largeMessagesInProgressAreBoundedAndMakeRoomWhenTheyEnd() {
        byte[] large =
                Arrays.copyOf(Hellos.hello().extension(21, new byte[30_000]).record(), 5_000);
        byte[] small = Arrays.copyOf(large, 3_000);
        for (int i = 0; i < LARGE; i++) {
            open(new MemorySocket(), new PassthroughStep(NO_ROUTES), large);
        }
        assertThat(listener.tlsCounters().large()).isEqualTo(LARGE);

        MemorySocket one = new MemorySocket();
        open(one, new PassthroughStep(NO_ROUTES), large);
        assertThat(one.open()).isFalse();
        assertThat(failures(EntranceFailure.TOO_MANY_HANDSHAKES)).isEqualTo(1);
        MemorySocket usual = new MemorySocket();
        open(usual, new PassthroughStep(NO_ROUTES), small);
        assertThat(usual.open()).isTrue();

        onLoop(entrances.get(0)::abort);
        assertThat(listener.tlsCounters().large()).isEqualTo(LARGE - 1);
        MemorySocket next = new MemorySocket();
        open(next, new PassthroughStep(NO_ROUTES), large);
        assertThat(next.open()).isTrue();
    }

    private void open(MemorySocket socket, Step step, byte[] said) {
        BoundAddress address = new BoundAddress(listener);
        Entrance entrance = new Entrance(
                address,
                (on, taken, route) -> listener.newConnection(address, on, taken, route),
                worker,
                socket,
                65536,
                List.of(step));
        entrances.add(entrance);
        onLoop(() -> {
            entrance.begin();
            if (said.length > 0) {
                ByteBuf in = Unpooled.wrappedBuffer(said);
                entrance.onData(in);
            }
        });
    }

    private long failures(EntranceFailure failure) {
        return listener.entranceFailures().get(failure).sum();
    }

    private void onLoop(Runnable task) {
        worker.submit(task).syncUninterruptibly();
    }
}
