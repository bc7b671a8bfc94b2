package io.millrace.proxy.behaviour.health;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.udp.UdpBackend;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;

/** A server that responds with its name over HTTP and UDP, and has a separate health port that the test controls. */
final class CheckedServer implements AutoCloseable {

    final RecordingBackend service;
    final UdpBackend datagrams;
    private final RecordingBackend health;
    private volatile String head = "200 X\r\n";
    private volatile CountDownLatch gate = new CountDownLatch(0);

    CheckedServer(String name) throws IOException {
        service = RecordingBackend.start(BackendScript.ok(name));
        datagrams = UdpBackend.start(name);
        health = RecordingBackend.start(BackendScript.http(request -> {
            Await.passed(gate);
            return "HTTP/1.1 " + head + "Content-Length: 0\r\n\r\n";
        }));
    }

    void passChecks() {
        respondToChecks(200, "");
    }

    void failChecks() {
        respondToChecks(503, "");
    }

    /** Checks get this status, and this {@code X-Service} unless it is empty. */
    void respondToChecks(int status, String service) {
        head = status + " X\r\n" + (service.isEmpty() ? "" : "X-Service: " + service + "\r\n");
    }

    /** Checks get no response until {@link #releaseChecks}. */
    void holdChecks() {
        gate = new CountDownLatch(1);
    }

    void releaseChecks() {
        gate.countDown();
    }

    int checkPort() {
        return health.port();
    }

    /** The endpoint as a pool behind a listener of {@code protocol} lists it. */
    String endpoint(String protocol) {
        String address = protocol.equals("udp") ? datagrams.endpoint() : service.address();
        return "{ address: '%s', check-port: %d }".formatted(address, checkPort());
    }

    /** Connections and datagrams that reached the service. */
    int arrivals() {
        return service.connections().size() + datagrams.received();
    }

    @Override
    public void close() throws IOException {
        releaseChecks();
        health.close();
        service.close();
        datagrams.close();
    }
}
