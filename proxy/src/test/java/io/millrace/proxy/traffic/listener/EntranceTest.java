package io.millrace.proxy.traffic.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.backend.pool.PoolRoute;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.net.loop.ConnectionStatus;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.MemorySocket;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.ProtocolConnection;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(CleanState.class)
class EntranceTest {

    private static final int SPARE = 100;

    private final Admission process = new Admission(SPARE);
    private final Listener listener = new Listener("front", Protocol.TCP, Map::of, process, List.of());
    private final BoundAddress address = new BoundAddress(listener);
    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);
    private final Worker worker = workers.all().get(0);
    private final MemorySocket socket = new MemorySocket();
    private final Word first = new Word("first ", TimeUnit.SECONDS.toNanos(10));
    private final Word second = new Word("second ", TimeUnit.SECONDS.toNanos(10));

    @AfterEach
    void close() {
        workers.close();
    }

    @Test
    void eachStepTakesWhatIsItsOwnWhereverTheBytesAreCut() {
        String said = "first second ";
        for (int cut = 0; cut < said.length(); cut++) {
            Word one = new Word("first ", Long.MAX_VALUE / 4);
            Word two = new Word("second ", Long.MAX_VALUE / 4);
            Word never = new Word("never", Long.MAX_VALUE / 4);
            Entrance entrance = entrance(one, two, never);
            String before = said.substring(0, cut);
            String after = said.substring(cut);
            onLoop(() -> {
                entrance.begin();
                tell(entrance, before);
                tell(entrance, after);
            });
            assertThat(List.of(one.done, two.done, never.done))
                    .as("cut at %d", cut)
                    .containsExactly(true, true, false);
            assertThat(one.disposed).isTrue();
            onLoop(entrance::abort);
            assertThat(never.disposed).isTrue();
        }
    }

    @Test
    void aStepThatTakesTooLongEndsTheConnection() {
        Word hurried = new Word("hurry", 1);
        Entrance entrance = entrance(hurried);
        onLoop(entrance::begin);
        while (socket.open()) {
            onLoop(() -> {});
        }
        assertThat(failures(EntranceFailure.TIMEOUT)).isEqualTo(1);
        assertThat(hurried.disposed).isTrue();
    }

    @Test
    void aClientThatLeavesEndsItOnceAndForOneReason() {
        Entrance entrance = entrance(first, second);
        onLoop(() -> {
            entrance.begin();
            tell(entrance, "fir");
            entrance.onInputEnd();
            entrance.abort();
        });
        assertThat(failures(EntranceFailure.CLIENT_GONE)).isEqualTo(1);
        assertThat(failures(EntranceFailure.STOPPED)).isZero();
        assertThat(socket.open()).isFalse();
        assertThat(first.disposed).isTrue();
        assertThat(second.disposed).isFalse();
    }

    @Test
    void whoIsBeingLetInWhenItsListenerEndsIsServedForTheLastTime() {
        Finishing protocol = new Finishing(address, worker);
        Entrance entrance =
                new Entrance(address, (on, taken, route) -> protocol, worker, socket, 65536, List.of(first));
        onLoop(() -> {
            worker.connections().add(entrance);
            entrance.begin();
            entrance.drain();
            tell(entrance, "first ");
        });
        assertThat(protocol.seen).containsExactly("taken over", "drain");
        assertThat(socket.open()).isTrue();
        assertThat(failures(EntranceFailure.STOPPED)).isZero();
    }

    @Test
    void whoSaysNothingWhenItsListenerEndsIsSentAway() {
        Entrance entrance = entrance(first);
        onLoop(() -> {
            entrance.begin();
            entrance.drain();
        });
        Await.until("the end of the last second", () -> !socket.open());
        assertThat(failures(EntranceFailure.STOPPED)).isEqualTo(1);
    }

    @Test
    @ExpectedLog("front: connection closed after an internal error")
    void aProtocolThatFailsBeforeItListensLeavesNothingOpen() {
        Entrance other = entrance(second);
        Entrance entrance = entrance(first);
        onLoop(() -> {
            worker.connections().add(other);
            worker.connections().add(entrance);
            entrance.begin();
            try {
                tell(entrance, "first ");
            } catch (IllegalStateException fault) {
                socket.handler().onFailed(fault);
            }
            socket.handler().onClosed();
        });
        assertThat(socket.open()).isFalse();
        assertThat(failures(EntranceFailure.BUG)).isEqualTo(1);
        assertThat(failures(EntranceFailure.CLIENT_GONE)).isZero();
        assertThat(connections()).containsExactly(other);
        onLoop(() -> worker.connections().remove(other));
    }

    private List<DownstreamConnection> connections() {
        List<DownstreamConnection> all = new ArrayList<>();
        onLoop(() -> worker.connections().forEach(all::add));
        return all;
    }

    private ProtocolConnection broken(Worker on, TcpSocket taken, PoolRoute routeOrNull) {
        return new Broken(address, on);
    }

    private Entrance entrance(Step... steps) {
        return new Entrance(address, this::broken, worker, socket, 65536, List.of(steps));
    }

    private long failures(EntranceFailure failure) {
        return listener.entranceFailures().get(failure).sum();
    }

    private static void tell(Entrance entrance, String text) {
        if (!text.isEmpty()) {
            ByteBuf in = Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII);
            entrance.onData(in);
            in.release();
        }
    }

    private void onLoop(Runnable task) {
        worker.submit(task).syncUninterruptibly();
    }

    /** A protocol that notes what it is told. */
    private static final class Finishing extends ProtocolConnection {
        private final List<String> seen = new ArrayList<>();

        Finishing(BoundAddress address, Worker worker) {
            super(address, worker);
        }

        @Override
        public ConnectionStatus status() {
            throw new AssertionError("nobody looks at it");
        }

        @Override
        public void takeOver(Client client) {
            seen.add("taken over");
        }

        @Override
        public boolean begin() {
            throw new AssertionError("it has begun already");
        }

        @Override
        public void drain() {
            seen.add("drain");
        }

        @Override
        public void abort() {
            seen.add("abort");
        }
    }

    /** A protocol that fails before it has made itself the handler of its socket. */
    private static final class Broken extends ProtocolConnection {
        Broken(BoundAddress address, Worker worker) {
            super(address, worker);
        }

        @Override
        public ConnectionStatus status() {
            throw new AssertionError("nobody looks at it");
        }

        @Override
        public void takeOver(Client client) {
            throw new IllegalStateException("broken by the test");
        }

        @Override
        public boolean begin() {
            return true;
        }

        @Override
        public void drain() {
            throw new IllegalStateException("never begun");
        }

        @Override
        public void abort() {
            throw new IllegalStateException("never begun");
        }
    }

    /** A step that waits for one word. */
    private static final class Word implements Step {
        private final String word;
        private final long limitNanos;
        private final StringBuilder heard = new StringBuilder();
        private boolean done;
        private boolean disposed;

        Word(String word, long limitNanos) {
            this.word = word;
            this.limitNanos = limitNanos;
        }

        @Override
        public long limitNanos() {
            return limitNanos;
        }

        @Override
        public void begin(Entrance entrance) {
            assertThat(entrance.client().address()).isEqualTo(entrance.socket().remoteAddress());
        }

        @Override
        public void onData(Entrance entrance, ByteBuf in) {
            while (in.isReadable() && heard.length() < word.length()) {
                heard.append((char) in.readByte());
            }
            if (heard.length() == word.length()) {
                done = heard.toString().equals(word);
                entrance.stepDone();
            }
        }

        @Override
        public void dispose() {
            disposed = true;
        }
    }
}
