package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Memory;
import io.millrace.proxy.testing.OpenDescriptors;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.Hellos;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A hundred thousand clients that connect and are gone: nothing of them stays, and no loop is busy with them. */
@Tag("soak")
@Timeout(240)
@ExtendWith(CleanState.class)
final class AbortedConnectsIT {
    private static final int ABORTED = 100_000;

    /** One in so many has begun to say something. */
    private static final int SPEAKING = 10;

    private static final int SPARE_DESCRIPTORS = 100;
    private static final long HELD_BYTES = 1 << 20;
    private static final long HEAP_BYTES = 8 << 20;

    @AutoClose
    private RecordingBackend backend;

    @BeforeEach
    void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.ok("served"));
    }

    /** Those of TLS say a ClientHello up to anywhere, or all of it. */
    @ParameterizedTest
    @ValueSource(strings = {"http", "https"})
    void clientsThatResetAtOnceLeaveNothing(String protocol, @TempDir Path folder) throws Exception {
        byte[] said = protocol.equals("https")
                ? Hellos.hello().name("a.example.com").record()
                : "GET / HTTP/1.1\r\nHost: a\r\n\r".getBytes();
        try (TestNode node = TestNode.start(config(protocol, folder))) {
            abort(node, said, ABORTED / 100);
            int descriptors = OpenDescriptors.count();
            long held = Memory.heldBytes();
            long heap = Memory.liveHeapBytes();
            abort(node, said, ABORTED);
            Await.until("all gone", () -> node.meter("millrace.connections.open") == 0);
            assertThat(OpenDescriptors.count()).isLessThan(descriptors + SPARE_DESCRIPTORS);
            assertThat(Memory.heldBytes() - held).isLessThan(HELD_BYTES);
            assertThat(Memory.liveHeapBytes() - heap).isLessThan(HEAP_BYTES);
            node.requireIdle();
            assertThat(node.meter("millrace.listener.connections.failed")).isZero();
        }
        assertThat(backend.connections()).isEmpty();
    }

    private static void abort(TestNode node, byte[] said, int times) throws Exception {
        for (int i = 0; i < times; i++) {
            RawClient client = node.connect();
            if (i % SPEAKING == 0) {
                client.send(Arrays.copyOf(said, i / SPEAKING % (said.length + 1)));
            }
            client.reset();
        }
    }

    private String config(String protocol, Path folder) {
        Certificates.PemFiles files = Certificates.write(folder, "a", Certificates.ecdsa("a.example.com"));
        String tls = "tls: { certificates: [ { certificate: " + files.chain() + ", key: " + files.key() + " } ] }";
        return "listeners: [ { name: web, bind: 127.0.0.1:0, pool: app, protocol: " + protocol
                + (protocol.equals("https") ? ", " + tls : "") + " } ]\n"
                + "pools: [ { name: app, zones: [ { name: a, endpoints: [ " + backend.address() + " ] } ] } ]\n";
    }
}
