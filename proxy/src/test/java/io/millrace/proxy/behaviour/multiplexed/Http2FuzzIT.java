package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.Http2Noise;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Clients that say anything at all in HTTP/2: backends get sound requests or none, and nothing of the clients stays. */
@ExtendWith(CleanState.class)
class Http2FuzzIT {
    private static final int CLIENTS = 200;

    private final Queue<String> targets = new ConcurrentLinkedQueue<>();

    @AutoClose
    private RecordingBackend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        backend = RecordingBackend.start(BackendScript.http(request -> {
            targets.add(request.target());
            return Answers.ok("body");
        }));
        node = TestNode.start(Setup.http(List.of("http2: { enabled: on }"), List.of(), backend.address()));
    }

    @Test
    void whateverFramesComeBackendsGetSoundRequestsAndNothingStays() throws Exception {
        long first = new Random().nextInt(1_000_000_000);
        Random random = Http2Noise.random(first);
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(node.connect());
            say(clients.get(i), Http2Noise.of(first + i), random);
        }
        Await.until("some requests are sound", () -> targets.size() > CLIENTS / 10);
        for (RawClient client : clients) {
            if (random.nextBoolean()) {
                client.reset();
            }
            client.close();
        }
        Await.until("all gone", () -> node.meter("millrace.connections.open") == 0);
        assertThat(backend.complaints()).as("seeds from %d", first).isEmpty();
        assertThat(targets).allMatch(target -> target.matches("/[0-9]+"));
        try (Http2Client client = Http2Client.connect(node.web())) {
            client.get(1, "/1");
            assertThat(client.answer(1).status()).isEqualTo("200");
        }
        node.requireIdle();
    }

    /** In pieces of any size. */
    private static void say(RawClient client, byte[] noise, Random random) throws IOException {
        try {
            for (int at = 0; at < noise.length; ) {
                int end = Math.min(noise.length, at + 1 + random.nextInt(random.nextBoolean() ? 100 : 100_000));
                client.send(Arrays.copyOfRange(noise, at, end));
                at = end;
            }
            if (random.nextBoolean()) {
                client.halfClose();
            }
        } catch (SocketException ignored) {
            // The node has ended the connection before all was said.
        }
    }
}
