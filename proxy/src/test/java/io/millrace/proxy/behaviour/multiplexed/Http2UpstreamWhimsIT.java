package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Backend.Call;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.netty.handler.codec.http2.Http2Settings;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A backend that changes its settings at any time, for a moment: every body passes both ways, byte for byte. */
@ExtendWith(CleanState.class)
class Http2UpstreamWhimsIT {
    private static final int CLIENTS = 8;
    private static final int REQUESTS = 12;

    /** Of more SETTINGS a backend would be ended as a flood: two for each. */
    private static final int MOST_WHIMS = 45;

    @AutoClose
    private Http2Backend backend;

    @AutoClose
    private TestNode node;

    /** Threading: the backend's only thread. */
    private static final class Whims implements Http2Backend.Script {
        private final SplittableRandom random;
        private int whims;

        Whims(long seed) {
            random = new SplittableRandom(seed);
        }

        private void whim(Call call) {
            if (random.nextInt(8) != 0 || ++whims > MOST_WHIMS) {
                return;
            }
            Http2Settings changed = new Http2Settings();
            Http2Settings back = new Http2Settings();
            switch (random.nextInt(3)) {
                case 0 -> {
                    changed.initialWindowSize(random.nextInt(100_000));
                    back.initialWindowSize(65_535);
                }
                case 1 -> {
                    changed.maxConcurrentStreams(random.nextInt(4));
                    back.maxConcurrentStreams(100);
                }
                default -> {
                    changed.headerTableSize(random.nextInt(10_000));
                    back.headerTableSize(4096);
                }
            }
            call.settings(changed);
            call.channel().eventLoop().schedule(() -> call.settings(back), random.nextInt(3000), TimeUnit.MICROSECONDS);
        }

        @Override
        public void onHead(Call call) {
            whim(call);
        }

        @Override
        public void onData(Call call, byte[] bytes) {
            whim(call);
        }

        @Override
        public void onRequest(Call call) {
            byte[] body = call.body();
            call.head(false, ":status", "200");
            int at = 0;
            while (at < body.length) {
                int end = Math.min(body.length, at + 1 + random.nextInt(30_000));
                call.padded(Arrays.copyOfRange(body, at, end), random.nextInt(256), false);
                whim(call);
                at = end;
            }
            if (random.nextBoolean()) {
                call.head(true, "x-end", "1");
            } else {
                call.data("", true);
            }
        }
    }

    @Test
    void bodiesPassWhateverABackendChangesMeanwhile() throws Exception {
        long seed = new Random().nextInt(1_000_000_000);
        backend = Http2Backend.start(new Whims(seed));
        List<String> pool = List.of("upstream-protocol: h2", "http2: { max-connections: 1, window: 16KiB }");
        node = TestNode.start(1, Setup.http(List.of(), pool, backend.address()));
        AtomicInteger client = new AtomicInteger();
        try (Background background = new Background()) {
            assertThat(background.times(CLIENTS, () -> echoes(new SplittableRandom(seed + client.incrementAndGet()))))
                    .as("seed %d", seed)
                    .containsOnly(REQUESTS);
        }
        assertThat(backend.connections()).as("seed %d", seed).hasSize(1);
    }

    private int echoes(SplittableRandom random) throws Exception {
        int same = 0;
        try (RawClient client = node.connect()) {
            for (int i = 0; i < REQUESTS; i++) {
                byte[] body = new byte[random.nextInt(random.nextBoolean() ? 100 : 200_000)];
                random.nextBytes(body);
                client.send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length + "\r\n\r\n");
                client.send(body);
                same += Arrays.equals(client.response().body(), body) ? 1 : 0;
            }
        }
        return same;
    }
}
