package io.millrace.proxy.traffic.listener;

import static io.millrace.proxy.config.WhenFull.REFUSE;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.MemorySocket;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.traffic.l4.TcpSettings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(CleanState.class)
class ListenerTest {

    private static final int LIMIT = 2;

    private Map<String, ListenerSettings> running = Map.of();
    private final Admission process = new Admission(LIMIT);
    private final Listener listener = new Listener("db", Protocol.TCP, () -> running, process, List.of());

    @Test
    void servesWhatComesWhileItIsRemovedAsItWouldHaveBefore() {
        ListenerSettings settings = new ListenerSettings.Tcp(
                0, REFUSE, EntranceSettings.NONE, new TcpSettings(null, 65536, null, List.of()));
        running = Map.of("db", settings);
        listener.rememberSettings();
        running = Map.of();
        assertThat(listener.settings()).isSameAs(settings);
    }

    @Test
    void aConnectionThatTheLoopDoesNotTakeIsCountedAndHoldsNoPlace() {
        running = Map.of(
                "db",
                new ListenerSettings.Tcp(
                        0, REFUSE, EntranceSettings.NONE, new TcpSettings(null, 65536, null, List.of())));
        MemorySocket[] sockets = acceptMoreThanTheLimit(true);
        assertThat(sockets).allSatisfy(socket -> assertThat(socket.open()).isFalse());
    }

    @Test
    @ExpectedLog("listener db: connection closed after an internal error")
    void aConnectionWhoseBeginningFailsIsClosedAndCountedAndHoldsNoPlace() {
        running = Map.of(
                "db",
                new ListenerSettings.Tcp(
                        0, REFUSE, EntranceSettings.NONE, new TcpSettings(null, 65536, null, List.of())));
        MemorySocket[] sockets = acceptMoreThanTheLimit(false);
        assertThat(sockets).allSatisfy(socket -> assertThat(socket.open()).isFalse());
    }

    @Test
    @ExpectedLog("listener db: connection closed after an internal error")
    void aConnectionThatCannotEvenBeMadeIsClosedAndCountedAndHoldsNoPlace() {
        running = Map.of("db", new ListenerSettings.Http(0, REFUSE, EntranceSettings.NONE, null));
        MemorySocket[] sockets = acceptMoreThanTheLimit(false);
        assertThat(sockets).allSatisfy(socket -> assertThat(socket.open()).isFalse());
    }

    /** Without a pool, and without a worker for HTTP, what takes over such a connection fails. */
    private MemorySocket[] acceptMoreThanTheLimit(boolean refusedByTheLoop) {
        MemorySocket[] sockets = new MemorySocket[2 * LIMIT];
        BoundAddress address = new BoundAddress(listener);
        address.countFor(listener);
        try (Workers workers = new Workers(1, Transport.NIO, 1, 4)) {
            Worker worker = workers.all().get(0);
            worker.submit(() -> {
                        for (int i = 0; i < sockets.length; i++) {
                            sockets[i] = new MemorySocket();
                            if (refusedByTheLoop) {
                                sockets[i].failToBegin();
                            }
                            listener.accept(address, worker, sockets[i]);
                        }
                        assertThat(worker.connections().size()).isZero();
                    })
                    .syncUninterruptibly();
        }
        assertThat(listener.accepted().sum()).isEqualTo(sockets.length);
        assertThat(listener.failed().sum()).isEqualTo(sockets.length);
        assertThat(listener.refused().sum()).isZero();
        assertThat(listener.open()).isZero();
        assertThat(process.open()).isZero();
        return sockets;
    }
}
