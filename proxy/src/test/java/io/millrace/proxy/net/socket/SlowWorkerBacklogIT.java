package io.millrace.proxy.net.socket;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.CleanState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Closes a listening socket of a NIO worker that needs longer for its clients than the 3 s that a close may take. */
@Timeout(60)
@ExtendWith(CleanState.class)
class SlowWorkerBacklogIT {

    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);
    private final Worker worker = workers.all().getFirst();
    private final Queue<Socket> clients = new ConcurrentLinkedQueue<>();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final AtomicInteger accepted = new AtomicInteger();
    private ListeningSocket listening;

    @AfterEach
    void close() throws IOException {
        workers.close();
        for (Socket client : clients) {
            client.close();
        }
        assertThat(failures).isEmpty();
    }

    @Test
    void theWholeBacklogIsAccepted() throws IOException {
        listen(Duration.ofMillis(10), () -> {});
        for (int i = 0; i < 400; i++) {
            connect();
        }

        acceptAndClose();

        assertThat(accepted).hasValue(400);
    }

    @Test
    void aTrickleOfNewClientsDoesNotKeepTheSocketOpen() throws IOException {
        listen(Duration.ofMillis(50), this::connect);
        connect();

        acceptAndClose();

        // 60 of them fit into the time limit.
        assertThat(accepted).hasValueBetween(1, 100);
    }

    private void listen(Duration workPerClient, Runnable afterEachClient) throws IOException {
        InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        listening = Sockets.bind(worker, any, 4096, new AcceptListener() {
            @Override
            public void onAccepted(TcpSocket socket) {
                socket.close();
                LockSupport.parkNanos(workPerClient.toNanos());
                accepted.incrementAndGet();
                afterEachClient.run();
            }

            @Override
            public void onAcceptFailed(Throwable cause) {
                failures.add(cause);
            }
        });
    }

    private void connect() {
        try {
            clients.add(new Socket(
                    listening.address().getAddress(), listening.address().getPort()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void acceptAndClose() {
        worker.loop().submit(() -> listening.accepting(true)).syncUninterruptibly();
        listening.close();
    }
}
