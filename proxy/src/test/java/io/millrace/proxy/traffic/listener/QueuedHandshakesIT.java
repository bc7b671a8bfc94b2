package io.millrace.proxy.traffic.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.DownstreamConnection;
import io.millrace.proxy.net.loop.ReconnectPacer;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import io.millrace.proxy.testing.tls.TlsRecordClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Real clients whose handshakes wait: behind a burst, or for their turn to reconnect in an upgrade. */
@Timeout(60)
@ExtendWith(CleanState.class)
final class QueuedHandshakesIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    /** The clients of the burst have the first numbers, so they go before all others. */
    private static final int BURST = 6000;

    @TempDir
    private Path directory;

    private final ExecutorService clients = Executors.newCachedThreadPool();
    private RecordingBackend backend;
    private TestNode node;
    private Workers workers;
    private volatile boolean burstOver;

    private void start(String tls) throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("body"));
        Certificates.PemFiles files = Certificates.write(directory, "a", Certificates.ecdsa("a.test"));
        node = TestNode.start(1, """
                listeners:
                  - { name: web, bind: "127.0.0.1:0", protocol: https, http3: on, pool: app,
                      tls: { %s certificates: [ { certificate: "%s", key: "%s" } ] } }
                pools: [ { name: app, health-check: off, endpoints: [ "%s" ] } ]
                """.formatted(tls, files.chain(), files.key(), backend.address()));
        workers = node.node().context().workers();
        workers.onEach(worker -> LongStream.range(0, BURST)
                .forEach(i -> HandshakeScheduler.of(worker).nextClient()));
    }

    @AfterEach
    void stop() throws IOException {
        burstOver = true;
        clients.shutdownNow();
        node.close();
        backend.close();
    }

    /** Queues a minute of work, which takes no time once {@link #burstOver} is set. */
    private void beginBurst() {
        workers.onEach(worker -> {
            for (int i = 0; i < BURST; i++) {
                HandshakeScheduler.of(worker)
                        .add(i, 2, () -> Pace.pause(Duration.ofMillis(burstOver ? 0 : 10)), () -> {});
            }
        });
    }

    private void awaitQueuedQuic() {
        AtomicInteger queued = new AtomicInteger();
        Await.until("a QUIC client waits", () -> {
            workers.onEach(worker -> worker.connections()
                    .forEach(each -> queued.set(((BoundAddress) each.owner().address())
                            .listener()
                            .tlsCounters()
                            .queuedQuic()
                            .get())));
            return queued.get() == 1;
        });
    }

    private void letWorkerRun(long nanos) {
        CountDownLatch due = new CountDownLatch(1);
        Deadline deadline = new Deadline() {
            @Override
            protected void onDeadline() {
                due.countDown();
            }
        };
        workers.onEach(worker -> worker.setDeadline(deadline, nanos));
        Await.passed(due);
    }

    private RawClient connect() throws IOException {
        return RawClient.over(TlsClients.connect(node.web(), "a.test", "http/1.1"));
    }

    private String getOverQuic() throws IOException {
        try (Http3Client client = Http3Client.connect(node.web())) {
            return client.get("/").status();
        }
    }

    private void awaitFailure(String reason) {
        Await.until(reason, () -> node.meter("millrace.listener.entrance.failures", "reason", reason) > 0);
    }

    @Test
    void aConnectedClientIsServedAndOneThatLeavesTheQueueGetsNoHandshake() throws Exception {
        start("");
        try (RawClient connected = connect();
                TlsRecordClient leaving = TlsRecordClient.connect(node.web(), "TLSv1.3")) {
            // Otherwise its last handshake message could still be queued.
            assertThat(connected.exchange(GET).status()).isEqualTo(200);
            beginBurst();
            leaving.wire().send(leaving.hello()).sendSeen("");
            assertThat(connected.exchange(GET).status()).isEqualTo(200);
            letWorkerRun(Duration.ofMillis(300).toNanos());
            assertThat(leaving.wire().halfClose().reader().stream().read()).isEqualTo(-1);
            awaitFailure("handshake_overload");
        }
    }

    @Test
    void aClientThatLeavesAfterItsSecondHelloGetsNoSignature() throws Exception {
        start("curves: [ P-384 ],");
        try (TlsRecordClient client = TlsRecordClient.connect(node.web(), "TLSv1.3")) {
            sendFirstHelloThenBeginBurst(client);
            client.sendNextFlight().wire().halfClose();
            assertThat(client.wire().reader().stream().readAllBytes()).isEmpty();
        }
    }

    @Test
    void bytesBehindASecondHelloDoNotTakeItPastTheQueue() throws Exception {
        start("curves: [ P-384 ],");
        try (TlsRecordClient client = TlsRecordClient.connect(node.web(), "TLSv1.3")) {
            sendFirstHelloThenBeginBurst(client);
            client.sendNextFlight().wire().send(new byte[40_000]);
            letWorkerRun(Duration.ofMillis(100).toNanos());
            assertThat(node.meter("millrace.tls.handshakes.open")).isEqualTo(1);
            burstOver = true;
            awaitFailure("handshake_failed");
        }
    }

    @Test
    void aClientThatClosesBehindItsLastMessageCompletesItsHandshake() throws Exception {
        start("");
        try (TlsRecordClient client = TlsRecordClient.connect(node.web(), "TLSv1.3")) {
            sendFirstHelloThenBeginBurst(client);
            client.shakeHands().wire().halfClose();
            Await.until("done", () -> node.meter("millrace.tls.handshakes") == 1);
        }
    }

    private void sendFirstHelloThenBeginBurst(TlsRecordClient client) throws IOException {
        client.wire().send(client.hello());
        Await.until("begun", () -> node.meter("millrace.tls.handshakes.open") == 1);
        beginBurst();
    }

    @Test
    void bytesBehindAQueuedHelloReachTheHandshake() throws Exception {
        start("");
        beginBurst();
        try (TlsRecordClient client = TlsRecordClient.connect(node.web(), "TLSv1.3")) {
            client.wire().send(client.hello()).sendSeen("no TLS record");
            burstOver = true;
            awaitFailure("handshake_failed");
        }
    }

    @Test
    @Tag("http3")
    void aDrainLosesNoQueuedClient() throws Exception {
        start("");
        beginBurst();
        try (TlsRecordClient tcp = TlsRecordClient.connect(node.web(), "TLSv1.3")) {
            tcp.wire().send(tcp.hello()).sendSeen("");
            Future<String> quic = clients.submit(this::getOverQuic);
            awaitQueuedQuic();
            workers.onEach(worker -> worker.connections().forEach(DownstreamConnection::drain));
            letWorkerRun(Entrance.LAST_STEP_NANOS * 3 / 2);
            assertThat(node.meter("millrace.listener.connections.open")).isEqualTo(2);
            burstOver = true;
            tcp.shakeHands();
            assertThat(quic.get()).isEqualTo("200");
            Await.until("both are done", () -> node.meter("millrace.tls.handshakes") == 2);
        }
    }

    @Test
    @Tag("http3")
    void aQuicClientThatFindsTheQueueFullIsServedWhenItRetransmits() throws Exception {
        start("max-handshakes: 1,");
        beginBurst();
        Future<String> first = clients.submit(this::getOverQuic);
        awaitQueuedQuic();
        Future<String> second = clients.submit(this::getOverQuic);
        awaitFailure("handshake_overload");
        burstOver = true;
        assertThat(List.of(first.get(), second.get())).containsOnly("200");
    }

    @Test
    void anUpgradeReleasesTlsClientsOneByOne() throws Exception {
        start("");
        List<RawClient> open = new ArrayList<>();
        try (Http3Client oldest = Http3Client.connect(node.web())) {
            assertThat(oldest.get("/").status()).isEqualTo("200");
            for (int i = 0; i < 9; i++) {
                open.add(connect());
            }
            assertThat(keptAlive(open)).isEqualTo(9);
            ReconnectPacer pacer = new ReconnectPacer();
            workers.onEach(pacer::delay);
            workers.onEach(Worker::drainForUpgrade);
            assertThat(keptAlive(open)).isEqualTo(5);

            long elapsedNanos = Duration.ofMillis(200).toNanos();
            workers.onEach(worker -> pacer.release(elapsedNanos / 5, elapsedNanos, Duration.ofSeconds(30)));
            assertThat(keptAlive(open)).isEqualTo(3);
            assertThat(oldest.get("/").status()).isEqualTo("200");
            assertThat(oldest.goAways).isEmpty();

            workers.onEach(worker -> pacer.release(elapsedNanos, elapsedNanos, Duration.ofMillis(600)));
            assertThat(keptAlive(open)).isZero();
            Await.until("GOAWAY", () -> !oldest.goAways.isEmpty());
        }
    }

    /** Sends a request on each connection, and returns how many stay open. */
    private static int keptAlive(List<RawClient> open) throws IOException {
        for (RawClient client : List.copyOf(open)) {
            if (client.exchange(GET).closes()) {
                client.close();
                open.remove(client);
            }
        }
        return open.size();
    }
}
