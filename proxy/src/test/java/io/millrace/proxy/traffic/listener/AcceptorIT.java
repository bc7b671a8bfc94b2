package io.millrace.proxy.traffic.listener;

import static io.millrace.proxy.config.WhenFull.REFUSE;
import static io.millrace.proxy.config.WhenFull.WAIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.WhenFull;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.MemorySocket;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.traffic.l4.TcpSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Held clients while a reload moves their address from {@code web} to {@code api}. Each listener has one slot, in use. */
@Timeout(60)
@ExtendWith(CleanState.class)
class AcceptorIT {

    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private volatile Map<String, ListenerSettings> running = Map.of("web", oneSlot(WAIT), "api", oneSlot(WAIT));
    private final Admission node = new Admission(10);
    private final Listener web = new Listener("web", Protocol.TCP, () -> running, node, List.of());
    private final Listener api = new Listener("api", Protocol.TCP, () -> running, node, List.of());
    private final BoundAddress ofWeb = new BoundAddress(web);
    private final BoundAddress ofApi = new BoundAddress(api);
    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);
    private final Worker worker = workers.all().get(0);
    private BoundSocket socket;
    private Acceptor acceptor;

    private static ListenerSettings oneSlot(WhenFull whenFull) {
        return new ListenerSettings.Tcp(
                1, whenFull, EntranceSettings.NONE, new TcpSettings(null, 65536, null, List.of()));
    }

    @BeforeEach
    void listen() throws IOException, BindException {
        socket = new BoundSocket(workers, "web", ANY_PORT, ofWeb, Inheritance.none());
        socket.bind(false, false);
        acceptor = new Acceptor(socket, worker);
        acceptor.bind(ANY_PORT);
        ofWeb.countFor(web);
        ofApi.countFor(api);
        ofWeb.enter();
        ofApi.enter();
    }

    @AfterEach
    void close() {
        acceptor.close();
        socket.close();
        workers.close();
    }

    @Test
    void clientsKeepWaitingWhenTheListenerThatLosesTheAddressStartsToRefuse() {
        MemorySocket held = arrive();
        socket.address().freeze();
        running = Map.of("web", oneSlot(REFUSE), "api", oneSlot(WAIT));
        node.onLimitsChanged();
        MemorySocket late = arrive();
        assertThat(List.of(held, late)).allMatch(MemorySocket::open);

        socket.handTo(ofApi);
        assertServedInOrderByApi(held, late);
    }

    @Test
    void clientsKeepTheirOrderWhenTheAddressMovesAfterTheirTurnWasGiven() {
        MemorySocket first = arrive();
        MemorySocket second = arrive();
        onWorker(() -> {
            ofWeb.leave();
            socket.handTo(ofApi);
        });
        awaitQueuedTasks();
        assertThat(List.of(first, second)).allMatch(MemorySocket::open);
        assertThat(web.open()).isZero();

        assertServedInOrderByApi(first, second);
    }

    /** A client that ends as soon as it is served. */
    private MemorySocket arrive() {
        MemorySocket client = new MemorySocket();
        client.failToBegin();
        onWorker(() -> acceptor.onAccepted(client));
        return client;
    }

    private void assertServedInOrderByApi(MemorySocket first, MemorySocket second) {
        List<Boolean> openAfterOneTurn = new CopyOnWriteArrayList<>();
        onWorker(() -> {
            ofApi.leave();
            worker.execute(() -> openAfterOneTurn.addAll(List.of(first.open(), second.open())));
        });
        awaitQueuedTasks();
        awaitQueuedTasks();
        assertThat(openAfterOneTurn).containsExactly(false, true);
        assertThat(api.accepted().sum()).isEqualTo(2);
        assertThat(web.accepted().sum() + web.refused().sum() + api.refused().sum())
                .isZero();
        assertThat(api.open()).isZero();
    }

    private void onWorker(Runnable task) {
        worker.submit(task).syncUninterruptibly();
    }

    private void awaitQueuedTasks() {
        onWorker(() -> {});
    }
}
