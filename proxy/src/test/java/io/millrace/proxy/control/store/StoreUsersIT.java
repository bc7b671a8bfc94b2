package io.millrace.proxy.control.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.JsonMappers;
import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.client.DeliveryLines;
import io.millrace.proxy.control.report.DeliveryReport;
import io.millrace.proxy.feature.capacity.NodeCapacity;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.node.InProcessUpgrade;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.ReservedPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** A node with every user of the store: decisions, peaks, drill reports, discovery and ACME. */
@ExtendWith(CleanState.class)
@ExpectedLog({"^acme: ", "CERTIFICATE", "drill ", "DRILL", "ENDPOINT_"})
@Tag("lab")
class StoreUsersIT {

    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final List<String> FILES =
            List.of("state.json", "demand.bin", "drills/", "discovery/web.json", "account.json");
    private static final String CONFIG = """
            node: { name: n1, workers: 1, state-dir: "%s" }
            admin: { bind: 127.0.0.1:0 }
            acme: { directory: "https://%s/directory", accept-terms: true }
            listeners: [ { name: web, bind: 127.0.0.1:0, protocol: https, pool: web, tls: { acme: [ a.test ] } } ]
            pools:
              - { name: web, discovery: { file: web.yaml } }
              - { name: app, zones: [ { name: a, endpoints: [ "%2$s" ] }, { name: b, endpoints: [ "%3$s" ] } ] }
            """;

    /** Also stands for a CA that issues nothing. */
    @AutoClose
    private final RecordingBackend a = RecordingBackend.start(BackendScript.ok("a"));

    @AutoClose
    private final RecordingBackend b = RecordingBackend.start(BackendScript.ok("b"));

    @TempDir
    private Path directory;

    StoreUsersIT() throws IOException {}

    private AdminNode start(Path state) throws Exception {
        listEndpoint(1);
        return AdminNode.start(directory, CONFIG.formatted(state, a.address(), b.address()));
    }

    private void listEndpoint(int weight) throws IOException {
        list("{ address: '" + a.address() + "', weight: " + weight + " }");
    }

    private void list(String endpoints) throws IOException {
        String text = "endpoints: [ " + endpoints + " ]\n";
        Files.move(
                Files.writeString(directory.resolve("web.tmp"), text),
                directory.resolve("web.yaml"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    /** Gives each user something to store. ACME has its new account key. */
    private void changeEverything(AdminNode node) throws IOException {
        node.node().context().part(NodeCapacity.class).resetPeaks();
        listEndpoint(7);
        node.change("/drills/start", """
                {"plan": "{ name: evacuate, fail: [ { pool: app, zone: a } ] }", "hold": true, "force": true}""");
        await(() -> node.json("/drills/reports"), text -> text.contains("evacuate"));
        await(
                () -> node.get("/pools/web/endpoints/" + a.address()).text(),
                Pattern.compile("\"weight\" ?: ?7").asPredicate());
    }

    private static void await(Callable<?> source, Predicate<String> condition) {
        Supplier<String> text = () -> {
            try {
                return source.call().toString();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        };
        Await.until(PATIENCE, text, () -> condition.test(text.get()));
    }

    private static List<Path> files(Path state, String part) throws IOException {
        try (Stream<Path> all = Files.walk(state)) {
            return all.filter(file -> file.toString().contains(part)).toList();
        }
    }

    private static Path accountFile(Path state) throws IOException {
        try (Stream<Path> cas = Files.list(state.resolve("acme"))) {
            return cas.findFirst().orElseThrow().resolve("account.json");
        }
    }

    private static void assertEverythingIsStored(Path state) throws IOException {
        assertThat(FILES)
                .allSatisfy(part -> assertThat(files(state, part)).as(part).hasSize(1));
        assertThat(files(state, ".tmp")).isEmpty();
        assertThat(state.resolve("state.json")).content().contains("\"drill\"");
        assertThat(state.resolve("discovery/web.json")).content().contains("\"weight\":7");
    }

    @Test
    @ExpectedLog("^cannot write to .*: (Read-only file system|No space left on device)")
    void aReadOnlyAndThenFullDiskIsReportedUntilItIsBack(@TempDir Path mountPoint) throws Exception {
        try (SmallDisk disk = new SmallDisk(mountPoint, 1)) {
            disk.run("head -c 1048576 /dev/zero > filler && mount -o remount,bind,ro .");
            try (AdminNode node = start(disk.path())) {
                changeEverything(node);
                assertThat(List.of("/state/problems/0", "/acme/storeProblem", "/discovery/storeProblem"))
                        .allSatisfy(member -> assertThat(
                                        node.json("/status").at(member).asString())
                                .endsWith(disk.path() + ": Read-only file system"));
                await(() -> node.json("/drills/reports"), text -> text.contains("Read-only file system"));

                disk.run("mount -o remount,bind,rw .");
                for (String part : FILES) {
                    await(
                            () -> node.json("/status").get("problems"),
                            Pattern.compile(part + "[^ ]*: No space left on device")
                                    .asPredicate());
                }

                disk.run("rm filler");
                await(() -> node.json("/status"), text -> !text.contains("cannot write"));
            }
            assertEverythingIsStored(disk.path());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"\1{", "{\"version\":2,\"format\":2}"})
    @ExpectedLog("^state file ")
    void damagedAndNewerFilesAreSetAsideAndReported(String content, @TempDir Path state) throws Exception {
        try (AdminNode node = start(state)) {
            changeEverything(node);
        }
        for (String part : FILES) {
            Files.writeString(files(state, part).get(0), content);
        }
        try (AdminNode node = start(state)) {
            assertThat(node.json("/status").get("problems").toString()).contains(FILES);
            assertThat(node.get("/metrics").text()).contains("millrace_state_problems 5\n");
        }
        assertThat(files(state, ".rejected-"))
                .hasSameSizeAs(FILES)
                .allSatisfy(file -> assertThat(file).hasContent(content));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "only epoll hands over its sockets")
    void whatChangesDuringAnUpgradeIsStored(boolean succeeds, @TempDir Path state) throws Exception {
        String account;
        try (AdminNode old = start(state);
                InProcessUpgrade upgrade = begin(old)) {
            account = Files.readString(accountFile(state));
            changeEverything(old);
            upgrade.pause();
            if (succeeds) {
                upgrade.release();
                // The successor stores what it serves, and may read the changed source later than its predecessor.
                await(
                        () -> upgrade.successor()
                                .context()
                                .active()
                                .pools()
                                .get(0)
                                .config()
                                .zones(),
                        zones -> zones.contains("weight=7"));
                upgrade.successor().stop(Duration.ZERO);
            } else {
                upgrade.fail();
            }
        }
        assertEverythingIsStored(state);
        assertThat(accountFile(state)).hasContent(account);
    }

    @Test
    @ExpectedLog({"^cannot write to ", "^discovery of pool web: "})
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "only epoll hands over its sockets")
    void aSuccessorWritesWhatItsPredecessorCouldNot(@TempDir Path mountPoint) throws Exception {
        try (SmallDisk disk = new SmallDisk(mountPoint, 1)) {
            disk.run("head -c 1048576 /dev/zero > filler");
            try (AdminNode old = start(disk.path())) {
                changeEverything(old);
                // With the source down, the successor has only the inherited endpoints.
                Files.delete(directory.resolve("web.yaml"));
                try (InProcessUpgrade upgrade = begin(old)) {
                    upgrade.pause();
                    upgrade.release();
                    disk.run("rm filler");
                    await(() -> Files.exists(accountFile(disk.path())), "true"::equals);
                    upgrade.successor().stop(Duration.ZERO);
                }
            }
            assertEverythingIsStored(disk.path());
        }
    }

    /** Discovery pauses for seconds after it has saved so many endpoints. */
    @Test
    @NotOn(
            value = {Transport.NIO, Transport.IO_URING},
            because = "only epoll hands over its sockets")
    void endpointsThatWaitForTheEndOfAPauseAreStoredAtTheRelease(@TempDir Path state) throws Exception {
        Path file = state.resolve("discovery/web.json");
        try (AdminNode old = start(state)) {
            list(IntStream.range(0, 5_000)
                    .mapToObj(i -> "127.1." + i / 250 + "." + i % 250 + ":9")
                    .collect(Collectors.joining(", ")));
            Await.until("the large set is stored", () -> file.toFile().length() > 100_000);
            changeEverything(old);
            for (UpgradePart part : old.node().upgradeParts()) {
                part.release(message -> {});
            }
            assertEverythingIsStored(state);
        }
    }

    @Test
    @ExpectedLog({"^cannot write to ", "cluster"})
    @Tag("cluster")
    void aDeliveryNamesThePeerWhoseDiskIsFull(@TempDir Path mountPoint, @TempDir Path other) throws Exception {
        List<String> peers = List.of("127.0.0.1:" + ReservedPort.next(), "127.0.0.1:" + ReservedPort.next());
        String config = """
                node: { name: %s, workers: 1, state-dir: "%s" }
                admin: { bind: 127.0.0.1:0 }
                cluster: { bind: %s, peers: %s, overrides: shared }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: web } ]
                pools: [ { name: web, endpoints: [ 127.0.0.1:9 ] } ]
                """;
        String endpoint = "/pools/web/endpoints/127.0.0.1:9";
        try (SmallDisk disk = new SmallDisk(mountPoint, 1);
                AdminNode first = AdminNode.start(directory, config.formatted("n1", "state", peers.get(0), peers));
                AdminNode second = AdminNode.start(other, config.formatted("n2", disk.path(), peers.get(1), peers))) {
            await(
                    () -> first.node().decisions().store().shared().confirmations(List.of()),
                    text -> text.contains("n2=CONFIRMED"));
            disk.run("head -c 1048576 /dev/zero > filler 2>/dev/null || true");
            DeliveryReport full = JsonMappers.SHARED.treeToValue(
                    ((ObjectNode) first.change(endpoint, "{\"weight\": 2}").get("delivery")).put("scope", "CLUSTER"),
                    DeliveryReport.class);
            assertThat(DeliveryLines.of(full).toString()).contains("not stored by n2: ", "No space left on device");
            assertThat(second.json(endpoint).get("weight").asInt()).isEqualTo(2);

            disk.run("rm filler");
            JsonNode delivery = first.change(endpoint, "{\"weight\": 3}").get("delivery");
            assertThat(delivery.get("confirmed")).hasSize(2);
            assertThat(delivery.has("notStored")).isFalse();
        }
    }

    private static InProcessUpgrade begin(AdminNode old) throws Exception {
        return new InProcessUpgrade(old.node(), old.node().context().active().config());
    }
}
