package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http3Client;
import io.millrace.proxy.testing.LoopTurns;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Which packet acknowledges an HTTP/3 request. */
@NullMarked
@ExtendWith(CleanState.class)
class Http3AcknowledgementsIT {
    private static final String BODY = "x".repeat(500);

    /** Longer than the delay of an acknowledgement, and shorter than the second until a quiet stream is probed. */
    private static final Duration SETTLE = Duration.ofMillis(200);

    @AutoClose
    private final Http3Site site;

    Http3AcknowledgementsIT(@TempDir Path directory) throws IOException {
        site = new Http3Site(directory);
    }

    @Test
    void aQuickResponseIsTheFirstPacketAfterItsRequest() throws Exception {
        site.backend.script(BackendScript.ok(BODY));
        try (Http3Client client = site.start("cache: { default-ttl: 1h }")) {
            assertThat(client.get("/").body()).isEqualTo(BODY);

            assertThat(sendRequest(client).get(10, TimeUnit.SECONDS)).isGreaterThan(BODY.length());
        }
    }

    @Test
    void aRequestWithoutAResponseIsAcknowledged() throws Exception {
        site.backend.script(BackendScript.silent());
        try (Http3Client client = site.start()) {
            CompletableFuture<Integer> datagram = sendRequest(client);
            LoopTurns.awaitRunning(SETTLE);

            assertThat(LoopTurns.whilePaused(() -> datagram.get(10, TimeUnit.SECONDS)))
                    .isPositive();
        }
    }

    /** Has the node read a whole request in one turn of a quiet connection. Returns the size of its next datagram. */
    private static CompletableFuture<Integer> sendRequest(Http3Client client) throws Exception {
        LoopTurns.awaitRunning(SETTLE);
        return LoopTurns.whilePaused(() -> {
            client.start("GET", "/").end();
            return client.nextDatagramBytes();
        });
    }
}
