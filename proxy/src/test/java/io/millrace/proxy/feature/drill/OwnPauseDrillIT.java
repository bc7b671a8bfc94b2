package io.millrace.proxy.feature.drill;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.MillraceProgram;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The balancer itself is frozen, or its machine's clock jumps: no endpoint is to blame, and none is blamed. */
@Tag("drills")
class OwnPauseDrillIT {
    private static final List<Path> FAKETIME = Stream.of("x86_64", "aarch64")
            .map(machine -> Path.of("/usr/lib/" + machine + "-linux-gnu/faketime/libfaketimeMT.so.1"))
            .toList();

    @TempDir
    private Path folder;

    @AutoClose
    private static DrillBackend primary;

    @AutoClose
    private static DrillBackend backup;

    @BeforeAll
    static void startBackends() throws Exception {
        primary = DrillBackend.start(3);
        backup = DrillBackend.start(3);
    }

    /**
     * A check is nearly always under way, and one timeout marks an endpoint DOWN. The timeout is shorter than the pause, and
     * longer than a stall of a backend on a busy machine.
     */
    private static String config() {
        return DrillSite.twoZones(
                primary,
                backup,
                "health-check: { type: http, path: \"/?delay=450\", interval: 500ms, timeout: 4s, fall: 1 }",
                "ejection: { window: 1s }");
    }

    private MillraceProgram start(Map<String, String> environment) throws IOException {

        MillraceProgram millrace = new MillraceProgram(folder.resolve("millrace.yaml"), config(), environment);
        millrace.process().awaitCount("ENDPOINT_UP", 6);
        return millrace;
    }

    /* Long enough for several rounds of probes and a window of live traffic to have judged. */
    private static void watch(MillraceProgram millrace) throws Exception {
        InetSocketAddress web = new InetSocketAddress("127.0.0.1", millrace.port());
        try (OpenLoad load = new OpenLoad(web, "/?delay=5", 100)) {
            Steps.pass(Duration.ofSeconds(2));
            load.awaitServedBy(primary);
            assertThat(new Seen(load.end()).failures()).isEmpty();
        }
    }

    private static void requireNobodyBlamed(MillraceProgram millrace) {
        assertThat(millrace.process().lines())
                .noneMatch(line -> line.matches(".*(ENDPOINT_DOWN|ENDPOINT_EJECTED|ZONE_MARKED|FAILOVER|PANIC).*"));
    }

    @Test
    void aPauseOfFiveSecondsEjectsNobody() throws Exception {
        try (MillraceProgram millrace = start(Map.of())) {
            InetSocketAddress web = new InetSocketAddress("127.0.0.1", millrace.port());
            try (OpenLoad load = new OpenLoad(web, "/?delay=50", 100)) {
                load.awaitServedBy(primary);
                millrace.process().signal("STOP");
                Steps.pass(Duration.ofSeconds(5));
                millrace.process().signal("CONT");
                load.awaitServedBy(primary);
                assertThat(new Seen(load.end()).failures()).isEmpty();
            }
            watch(millrace);
            requireNobodyBlamed(millrace);
        }
    }

    @Test
    void aClockThatJumpsAnHourEitherWayEjectsNobody() throws Exception {
        Path library = FAKETIME.stream()
                .filter(Files::exists)
                .findFirst()
                .orElseThrow(() -> new AssertionError("none of " + FAKETIME + " (expected: the package faketime)"));
        Path clock = folder.resolve("clock");
        setClock("+0");
        Map<String, String> environment = Map.of(
                "LD_PRELOAD",
                library.toString(),
                "FAKETIME_TIMESTAMP_FILE",
                clock.toString(),
                "FAKETIME_NO_CACHE",
                "1",
                // With this workaround of faketime, every timed wait of a JVM spins.
                "FAKETIME_FORCE_MONOTONIC_FIX",
                "0",
                "FAKETIME_DONT_FAKE_MONOTONIC",
                "1");
        try (MillraceProgram millrace = start(environment)) {
            for (String jump : List.of("+1h", "-1h", "+0")) {
                setClock(jump);
                watch(millrace);
            }
            requireNobodyBlamed(millrace);
            requireJumpSeen(millrace);
        }
    }

    /** Atomic, because the node reads the file whenever it reads the clock. */
    private void setClock(String offset) throws IOException {
        Files.move(
                Files.writeString(folder.resolve("clock.new"), offset),
                folder.resolve("clock"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    /** A line logged after the jump carries the wrong hour, or the jumps were none. */
    private void requireJumpSeen(MillraceProgram millrace) throws Exception {
        setClock("+1h");
        millrace.reload(config());
        List<String> lines = millrace.process().lines();
        String first = lines.get(0);
        String last = lines.get(lines.size() - 1);
        assertThat(Duration.between(time(first), time(last))).isBetween(Duration.ofMinutes(55), Duration.ofMinutes(65));
        try (RawClient client = RawClient.connect(new InetSocketAddress("127.0.0.1", millrace.port()))) {
            assertThat(client.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n").status())
                    .isEqualTo(200);
        }
    }

    private static Instant time(String line) {
        return Instant.parse(line.substring(0, line.indexOf(' ')));
    }
}
