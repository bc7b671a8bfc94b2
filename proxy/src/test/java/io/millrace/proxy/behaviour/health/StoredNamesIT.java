package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.udp.NameServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node that starts before its name server uses the addresses that it has stored. */
@ExtendWith(CleanState.class)
@ExpectedLog({"NAME_LOST", "ENDPOINT_DOWN", "PANIC_ENTERED", "POOL_EMPTY"})
@Tag("discovery")
class StoredNamesIT {
    private static final String NAME = "app.example.com";
    private static final String CHECK = "health-check: { type: tcp, " + Watched.AT_ONCE + " },";

    @AutoClose
    private final NameServer names = new NameServer();

    @AutoClose
    private final RecordingBackend one = RecordingBackend.startForTwin(BackendScript.ok("one"));

    @AutoClose
    @SuppressWarnings("UnusedVariable") // The tests reach it by its address.
    private final RecordingBackend two = one.twin("127.0.0.2", BackendScript.ok("two"));

    @TempDir
    private Path state;

    StoredNamesIT() throws IOException {
        names.knows(NAME, "127.0.0.1");
    }

    private TestNode start(String poolKeys) throws Exception {
        return TestNode.startWithState(state, """
                dns: { servers: [ '%s' ], search: [], max-ttl: 1s, negative-ttl: 100ms }
                listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, pool: app } ]
                pools: [ { name: app, %s endpoints: [ '%s:%d' ] } ]
                """.formatted(names.address(), poolKeys, NAME, one.port()));
    }

    private void assertServedAtOnce(String poolKeys, String backend) throws Exception {
        try (TestNode node = start(poolKeys)) {
            assertThat(node.exchange(Watched.GET).text()).isEqualTo(backend);
        }
    }

    private void assertStartsWithoutAddress() throws Exception {
        try (TestNode node = start("")) {
            assertThat(node.exchange(Watched.GET).status()).isEqualTo(503);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, true", "false, false"})
    void theLastAddressesServe(boolean silent, boolean checked) throws Exception {
        String keys = checked ? CHECK : "";
        assertServedAtOnce(keys, "one");
        if (silent) {
            names.fallsSilent();
        } else {
            names.fails();
        }
        assertServedAtOnce(keys, "one");
        assertServedAtOnce(keys, "one");
    }

    @Test
    void afterALongStopTheyServeOnlyWithAHealthCheck() throws Exception {
        names.fails();
        String old = "{\"version\":1,\"savedAtMillis\":%d,\"names\":{\"%s\":[\"127.0.0.1\"]}}"
                .formatted(Instant.now().minus(Duration.ofHours(2)).toEpochMilli(), NAME);
        Files.writeString(state.resolve("host-names.json"), old);
        assertStartsWithoutAddress();
        Files.writeString(state.resolve("host-names.json"), old);
        assertServedAtOnce(CHECK, "one");
    }

    @Test
    void aFreshAnswerWinsAndIsStored() throws Exception {
        assertServedAtOnce("", "one");
        names.knows(NAME, "127.0.0.2");
        assertServedAtOnce("", "two");
        names.fails();
        assertServedAtOnce("", "two");
    }

    @Test
    void aNameThatWentDuringTheStopLosesItsAddresses() throws Exception {
        assertServedAtOnce("", "one");
        names.forgets(NAME);
        assertStartsWithoutAddress();
        names.fails();
        assertStartsWithoutAddress();
    }

    @Test
    void aRunningNodeRemovesAForgottenAddressFromTheFile() throws Exception {
        try (TestNode node = start(CHECK)) {
            assertThat(node.exchange(Watched.GET).text()).isEqualTo("one");
            Await.until("the address is stored", this::isStored);
            one.refuse();
            names.forgets(NAME);
            Await.until("the address has left the file", () -> !isStored());
        }
        one.comeBack();
        names.fails();
        assertStartsWithoutAddress();
    }

    private boolean isStored() {
        try {
            return Files.readString(state.resolve("host-names.json")).contains("127.0.0.1");
        } catch (IOException notYetWritten) {
            return false;
        }
    }
}
