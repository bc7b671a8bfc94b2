package io.millrace.proxy.net.socket;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.PollRounds;
import io.millrace.proxy.net.loop.RawHandle;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.TestTransport;
import io.millrace.proxy.testing.udp.UdpBackend;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** What holds for links of datagrams on each transport. */
@Timeout(30)
@ExtendWith(CleanState.class)
class UdpLinkIT {

    private Workers workers;
    private Worker worker;

    @BeforeEach
    void startWorkers() {
        workers = new Workers(1, TestTransport.inForce(), 1, 0);
        worker = workers.all().get(0);
    }

    @AfterEach
    void stopWorkers() {
        workers.close();
    }

    /** Notes what it hears; fails with the first datagram where it is told to. */
    private static final class Hearing implements UdpLinkHandler {
        private final List<String> heard = new CopyOnWriteArrayList<>();
        private final RuntimeException failure;

        Hearing(RuntimeException failureOrNull) {
            failure = failureOrNull;
        }

        @Override
        public void onDatagram(ByteBuf payload) {
            if (failure != null) {
                throw failure;
            }
            heard.add(payload.toString(StandardCharsets.UTF_8));
        }

        @Override
        public void onUnreachable(String phrase) {
            heard.add("unreachable: " + phrase);
        }

        @Override
        public void onFailed(Throwable fault) {
            heard.add("failed: " + fault.getMessage());
        }
    }

    private UdpLink connect(UdpBackend peer, Hearing hearing) {
        return onWorker(() -> Sockets.connectUdp(worker, new InetSocketAddress("127.0.0.1", peer.port()), hearing));
    }

    private boolean send(UdpLink link, String text) {
        return onWorker(() -> link.send(Unpooled.copiedBuffer(text, StandardCharsets.UTF_8)));
    }

    private <T> T onWorker(Callable<T> task) {
        return worker.loop().submit(task).syncUninterruptibly().getNow();
    }

    @Test
    void afterAFaultOfItsHandlerALinkIsClosedAndSendsNothingThroughTheSocketThatHasItsNumberNow() throws IOException {
        try (UdpBackend one = UdpBackend.start("one");
                UdpBackend other = UdpBackend.start("other")) {
            Hearing failing = new Hearing(new IllegalStateException("made up"));
            UdpLink failed = connect(one, failing);
            send(failed, "a");
            Await.until("the fault is told", () -> failing.heard.equals(List.of("failed: made up")));

            Hearing hearing = new Hearing(null);
            UdpLink next = connect(other, hearing);
            assertThat(send(failed, "of another client")).isFalse();
            assertThat(send(next, "b")).isTrue();
            Await.until("an answer", () -> !hearing.heard.isEmpty());
            assertThat(hearing.heard).containsExactly("other:b");
            assertThat(failing.heard).hasSize(1);
            onWorker(() -> {
                next.close();
                return null;
            });
        }
    }

    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "only epoll workers batch events")
    void eachDirectionOfAFlowCountsForEventBatchingAsASocketDoes() throws IOException {
        worker.batchEvents(true);
        try (UdpBackend peer = UdpBackend.start("peer")) {
            Hearing hearing = new Hearing(null);
            UdpLink link = connect(peer, hearing);
            CountedEvents events = onWorker(() -> {
                EpollShare share = EpollShare.of(worker);
                CountedEvents counted = new CountedEvents(new CopyOnWriteArrayList<>());
                share.rounds = counted;
                return counted;
            });
            send(link, "a");
            Await.until("the first response", () -> hearing.heard.size() == 1);
            send(link, "b");
            Await.until("the second response", () -> hearing.heard.size() == 2);

            assertThat(events.predecessors()).containsExactly(0L, 1L, 1L, 2L);
            onWorker(() -> {
                link.close();
                return null;
            });
        }
    }

    /** Numbers the events from 1, each in a round of its own, and notes which earlier one each is compared with. */
    private record CountedEvents(List<Long> predecessors) implements PollRounds {
        @Override
        public long current() {
            return predecessors.size();
        }

        @Override
        public long countEvent(long previousNanos) {
            predecessors.add(previousNanos);
            return predecessors.size();
        }

        @Override
        public void callInNext(RawHandle handle) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void runSoon(Runnable task) {
            throw new UnsupportedOperationException();
        }
    }
}
