package io.millrace.proxy.behaviour.multiplexed;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A node with an HTTP/3 listener {@code web} in front of one backend. */
final class Http3Site implements AutoCloseable {
    final RecordingBackend backend = RecordingBackend.start(BackendScript.ok("body"));
    final Path folder;
    TestNode node;

    /** More keys of {@code tls}, each after a comma. */
    String tls = "";

    /** More keys of the pool. */
    List<String> pool = List.of();

    Http3Site(Path folder) throws IOException {
        this.folder = folder;
        Certificates.write(folder, "a", Certificates.ecdsa("a", "a.test"));
    }

    String setup(String... listenerLines) {
        List<String> lines = new ArrayList<>(List.of(listenerLines));
        lines.add("http3: on");
        lines.add(("tls: { certificates: [ { certificate: DIR/a.pem, key: DIR/a.key }" + (tls.contains("]") ? "" : " ]")
                        + tls + " }")
                .replace("DIR", folder.toString()));
        return Setup.listener("web", "https", lines) + Setup.pool(pool, Setup.zone("a", "primary", backend.address()));
    }

    /** Starts the node, and connects. */
    Http3Client start(String... listenerLines) throws Exception {
        node = TestNode.start(setup(listenerLines));
        return connect();
    }

    Http3Client connect() throws IOException {
        return Http3Client.connect(node.web());
    }

    void awaitRequests(int count) {
        Await.until(
                count + " requests at the backend",
                () -> backend.connections().stream()
                                .filter(each -> each.receivedBytes() > 0)
                                .count()
                        >= count);
    }

    void awaitBackendClosed() {
        Await.until(
                "the backend's connections closed",
                () -> backend.connections().stream().allMatch(each -> each.seenEndingOrNull() != null));
    }

    void awaitMeter(double expected, String name, String... tags) {
        Await.until(
                Duration.ofSeconds(10),
                () -> name + " is " + node.meter(name, tags),
                () -> node.meter(name, tags) == expected);
    }

    @Override
    public void close() throws IOException {
        if (node != null) {
            node.close();
        }
        backend.close();
    }
}
