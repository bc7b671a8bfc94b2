package io.millrace.proxy.feature.acme;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.StateDirectories;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Orders, renewals and replication in a {@link SimulatedCluster}. */
@ExtendWith(CleanState.class)
@ExpectedLog({"acme: ", "^state file ", "^cannot write to "})
class CertificateManagerTest {
    private static final Duration NOW = Duration.ZERO;

    @TempDir
    private Path directory;

    private SimulatedCluster cluster;
    private final StateDirectories directories = new StateDirectories();

    @AfterEach
    void finishWrites() {
        directories.close();
    }

    @BeforeEach
    void create() {
        cluster = new SimulatedCluster(directories, directory, 1);
    }

    private void start(String... nodes) {
        Stream.of(nodes).forEach(cluster::start);
    }

    private void assertAllServeTheSame() {
        assertThat(cluster.nodes.values().stream().map(node -> node.served).distinct())
                .singleElement()
                .satisfies(served -> assertThat(served).containsOnlyKeys(cluster.names));
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(file -> Files.isRegularFile(file) && !file.endsWith("lock"))
                    .sorted()
                    .toList();
        }
    }

    private Path certificateFile() throws IOException {
        return files().stream()
                .filter(file -> file.endsWith("a.test.json"))
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void nodesThatStartTogetherOrderEachNameOnceWithOneAccount(long seed) {
        cluster = new SimulatedCluster(directories, directory, seed);
        cluster.names = Set.of("a.test", "b.test", "*.c.test", "d" + seed + ".test");
        start("one", "two", "three");
        cluster.run(Duration.ofSeconds(30));
        assertThat(cluster.orders)
                .extracting(order -> order.request().name())
                .containsExactlyInAnyOrderElementsOf(cluster.names);
        assertThat(cluster.orders.stream()
                        .map(order -> order.request().account())
                        .distinct())
                .hasSize(1);
        assertAllServeTheSame();
    }

    @Test
    @Tag("acme")
    void aNodeThatJoinsGetsMoreCertificatesThanOneReportHoldsAndOrdersNone() {
        cluster.names = IntStream.range(0, 90).mapToObj(i -> "n" + i + ".test").collect(Collectors.toSet());
        start("one");
        cluster.run(Duration.ofMinutes(8));
        start("two");
        cluster.after(NOW);
        assertThat(cluster.orders).hasSize(90);
        assertAllServeTheSame();
    }

    @Test
    void renewsAtTwoThirdsOfTheLifetimeAndNamesTheOldCertificate() {
        SimulatedCluster.SimulatedNode node = cluster.start("one");
        cluster.after(NOW);
        X509Certificate first = node.served.get("a.test");
        cluster.after(Duration.ofDays(60).minusMinutes(1));
        assertThat(cluster.orders).hasSize(1);
        cluster.after(Duration.ofMinutes(1));
        assertThat(cluster.orders)
                .extracting(order -> order.request().replaces())
                .containsExactly(null, first);
        assertThat(node.served.get("a.test")).isNotEqualTo(first);
    }

    @Test
    void renewsEarlyWhenTheCaMovesItsWindow() {
        long day = Duration.ofDays(1).toMillis();
        cluster.window = new AcmeCa.Window(cluster.nowMillis + 70 * day, cluster.nowMillis + 71 * day, 0);
        start("one", "two");
        cluster.after(NOW);
        cluster.after(Duration.ofDays(65));
        assertThat(cluster.orders).hasSize(1);
        cluster.window = new AcmeCa.Window(cluster.nowMillis - day, cluster.nowMillis, 0);
        cluster.after(Duration.ofHours(6));
        cluster.run(Duration.ofMinutes(1));
        assertThat(cluster.orders)
                .as("one renewal, although the window stays in the past")
                .hasSize(2);
        assertAllServeTheSame();
    }

    @Test
    @Tag("acme")
    void aRestartLoopDuringOrdersKeepsToTheBackoff() {
        int started = 0;
        for (int seconds = 0; seconds < 3600; seconds += 6) {
            SimulatedCluster.SimulatedNode node = cluster.start("one");
            cluster.run(Duration.ofSeconds(1));
            started += node.ordering() ? 1 : 0;
            cluster.nowMillis += 5_000;
        }
        assertThat(started).isEqualTo(5);
    }

    @Test
    void retryAfterSurvivesARestartAndAnOperatorsRenewal() {
        long retryMillis = cluster.nowMillis + Duration.ofDays(2).toMillis();
        cluster.failure = node -> new OrderException("rate limited", true, retryMillis);
        start("one");
        cluster.after(NOW);
        cluster.failure = node -> null;
        SimulatedCluster.SimulatedNode node = cluster.start("one");
        cluster.after(Duration.ofDays(1));
        node.manager.table().change("a.test", renewal -> renewal.hurried("one", cluster.nowMillis));
        cluster.after(NOW);
        assertThat(cluster.orders).hasSize(1);
        assertThat(node.renewal().failing(cluster.nowMillis)).isTrue();
        cluster.after(Duration.ofDays(1));
        assertAllServeTheSame();
    }

    @Test
    void aFailingCaLeavesTheCertificateAndRaisesOneAlarmThatItsReturnEnds() {
        List<Change> events = new ArrayList<>();
        CertificateAlarms alarms = new CertificateAlarms(events::add);
        SimulatedCluster.SimulatedNode node = cluster.start("one");
        Consumer<Duration> after = jump -> {
            cluster.after(jump);
            alarms.follow(new AcmeRuntime.View(List.of(node.renewal()), null), cluster.nowMillis);
        };
        after.accept(NOW);
        X509Certificate first = node.served.get("a.test");
        cluster.failure = any -> new OrderException("cannot reach the CA", false, 0);
        Stream.of(Duration.ofDays(60), Duration.ofMinutes(10), Duration.ofMinutes(10))
                .forEach(after);
        assertThat(node.renewal().troubled(cluster.nowMillis)).isTrue();
        assertThat(events).isEmpty();
        Stream.of(Duration.ofHours(1), Duration.ofHours(1)).forEach(after);
        assertThat(node.served).containsEntry("a.test", first);
        cluster.failure = any -> null;
        after.accept(Duration.ofMinutes(15));
        assertThat(events).extracting(Change::kind).containsExactly(Kind.CERTIFICATE_FAILING, Kind.CERTIFICATE_RENEWED);
        assertThat(events.get(0).causes().toString()).contains("expires on 2030-04-01", "cannot reach the CA");
    }

    @Test
    void anotherNodeOrdersWhenTheOrderingOneDies() {
        start("one", "two", "three");
        cluster.run(Duration.ofSeconds(2));
        assertThat(cluster.nodes.values().removeIf(SimulatedCluster.SimulatedNode::ordering))
                .isTrue();
        cluster.run(Duration.ofSeconds(25));
        assertThat(cluster.nodes).hasSize(2);
        assertThat(cluster.orders).hasSize(1);
        assertAllServeTheSame();
    }

    @ParameterizedTest
    @ValueSource(strings = {"one", "two", "three"})
    void theOnlyNodeThatReachesTheCaGetsItsTurn(String connected) {
        cluster.failure = node -> node.equals(connected) ? null : new OrderException("cannot reach the CA", false, 0);
        start("one", "two", "three");
        cluster.run(Duration.ofMinutes(1));
        assertThat(cluster.orders).hasSizeLessThanOrEqualTo(4);
        assertAllServeTheSame();
    }

    @Test
    void theAccountUrlIsStoredAndShared() {
        cluster.accountUrl = "https://ca.test/account/1";
        start("one", "two");
        cluster.after(NOW);
        start("one", "two");
        cluster.nodes.get("two").side = 1;
        cluster.after(NOW);

        assertThat(cluster.orders).hasSize(1);
        assertThat(cluster.nodes.values())
                .extracting(node -> node.manager.table().account().url())
                .containsOnly(cluster.accountUrl);
    }

    @Test
    void slowValidationsOverlapAndNoneIsRepeated() {
        cluster.accountUrl = "https://ca.test/account/1";
        SimulatedCluster.SimulatedNode node = cluster.start("one");
        cluster.start("two");
        cluster.after(NOW);
        cluster.delays.addAll(Collections.nCopies(3, Duration.ofMinutes(3)));
        cluster.names = Set.of("a.test", "b.test", "c.test", "d.test", "e.test", "f.test");

        cluster.run(Duration.ofSeconds(30));
        assertThat(node.served).hasSize(3);

        for (int minute = 0; minute < 7; minute++) {
            cluster.after(Duration.ofMinutes(1));
        }
        assertThat(cluster.orders).hasSize(6);
        assertAllServeTheSame();
    }

    /** Lets an order wait for an hour, and returns the node that has it. */
    private String startSlowOrder() {
        cluster.waiting = new AcmeCa.Waiting("the order is still processing", Long.MAX_VALUE);
        cluster.after(NOW);
        return cluster.orders.get(cluster.orders.size() - 1).node();
    }

    @Test
    void aSlowOrderSurvivesARestartAndHoldsUpNoOtherName() {
        start("one");
        start("two");
        String holder = startSlowOrder();
        cluster.after(Duration.ofHours(1));
        start(holder);
        cluster.after(Duration.ofMinutes(50));
        assertThat(cluster.polls).hasSize(2);
        assertThat(cluster.nodes.values())
                .extracting(node -> node.renewal().backoff().error())
                .containsOnly("the order is still processing");

        cluster.waiting = null;
        cluster.names = Set.of("a.test", "b.test");
        cluster.after(NOW);
        assertThat(cluster.nodes.get(holder).served).containsOnlyKeys("b.test");

        cluster.after(Duration.ofMinutes(10));
        assertThat(cluster.orders).hasSize(2);
        assertThat(cluster.polls.get(3).privateKey())
                .isEqualTo(cluster.polls.get(0).privateKey());
        assertAllServeTheSame();
    }

    @Test
    void aSuccessorTakesOverAnOrderThatItKnowsOnlyFromAReport() {
        SimulatedCluster.SimulatedNode predecessor = cluster.start("one");
        cluster.run(Duration.ofSeconds(1));
        StateDirectory waiting = new StateDirectory(directory.resolve("one"));
        cluster.start("one", SimulatedCluster.CA, waiting);
        cluster.nodes.put("predecessor", predecessor);
        startSlowOrder();

        cluster.nodes.remove("predecessor");
        directories.handTo(waiting);
        cluster.waiting = null;
        cluster.after(Duration.ofHours(2));

        assertThat(cluster.orders).hasSize(1);
        assertAllServeTheSame();
    }

    @Test
    void aPeerOrdersOnceTheNodeWithTheSlowOrderMissesItsPoll() {
        start("one", "two");
        cluster.nodes.remove(startSlowOrder());
        cluster.waiting = null;

        cluster.after(Duration.ofMinutes(61));
        assertThat(cluster.orders).hasSize(1);
        cluster.after(Duration.ofMinutes(1));
        assertAllServeTheSame();
    }

    @Test
    void aStuckRenewalRaisesTheAlarmAndLosesItsKeyAfterTwoDays() throws IOException {
        SimulatedCluster.SimulatedNode node = cluster.start("one");
        cluster.after(NOW);
        cluster.nowMillis += Duration.ofDays(60).toMillis();
        startSlowOrder();
        assertThat(node.renewal().failing(cluster.nowMillis)).isFalse();
        String key = cluster.polls.get(1).privateKey();

        cluster.after(Duration.ofHours(47));
        assertThat(node.renewal().failing(cluster.nowMillis)).isTrue();
        assertThat(certificateFile()).content().contains(key);

        cluster.after(Duration.ofHours(1));
        assertThat(certificateFile()).content().doesNotContain(key).contains("gave up after");
        cluster.after(NOW);
        assertThat(cluster.orders).hasSize(3);
    }

    @Test
    void anOperatorCanReplaceAStuckOrder() {
        SimulatedCluster.SimulatedNode node = cluster.start("one");
        startSlowOrder();
        cluster.waiting = null;

        node.manager.renew("a.test", cluster.nowMillis);
        cluster.after(NOW);

        assertThat(cluster.orders).hasSize(2);
        assertAllServeTheSame();
    }

    @Test
    void aPartitionCostsOneDuplicateOrder() {
        start("one", "two", "three");
        cluster.after(NOW);
        cluster.nodes.get("three").side = 1;
        cluster.after(Duration.ofDays(61));
        cluster.nodes.get("three").side = 0;
        cluster.after(NOW);
        assertThat(cluster.orders).hasSize(3);
        assertAllServeTheSame();
    }

    @Test
    void aNodeThatReturnsWithAnExpiredCertificateTakesTheClustersOne() {
        start("one", "two");
        cluster.after(NOW);
        cluster.nodes.remove("two");
        cluster.after(Duration.ofDays(100));
        X509Certificate renewed = cluster.nodes.get("one").served.get("a.test");
        start("two");
        cluster.after(NOW);
        assertThat(cluster.orders).hasSize(2);
        assertThat(cluster.nodes.get("two").served).containsEntry("a.test", renewed);
        assertAllServeTheSame();
    }

    @Test
    void theCertificateOfAnotherCaServesUntilTheNewOneArrivesAndIsNotShared() {
        start("one", "two");
        cluster.after(NOW);
        X509Certificate first = cluster.nodes.get("one").served.get("a.test");
        SimulatedCluster.SimulatedNode moved = cluster.start("one", URI.create("https://other.test/directory"));
        cluster.run(Duration.ofSeconds(1));
        assertThat(moved.served).containsEntry("a.test", first);
        cluster.after(NOW);
        assertThat(moved.served.get("a.test")).isNotEqualTo(first);
        assertThat(cluster.nodes.get("two").served).containsEntry("a.test", first);
    }

    @Test
    void aSuccessorWaitsForTheStateDirectoryAndThenReadsItAgain() {
        SimulatedCluster.SimulatedNode predecessor = cluster.start("one");
        cluster.run(Duration.ofSeconds(1));
        StateDirectory waiting = new StateDirectory(directory.resolve("one"));
        SimulatedCluster.SimulatedNode successor = cluster.start("one", SimulatedCluster.CA, waiting);
        successor.side = 1;
        cluster.nodes.put("predecessor", predecessor);
        cluster.run(Duration.ofSeconds(30));
        assertThat(successor.served).isEmpty();
        directories.handTo(waiting);
        cluster.after(NOW);
        assertThat(cluster.orders).hasSize(1);
        assertAllServeTheSame();
    }

    @Test
    void aNodeThatCannotWriteOrdersOnlyAfterAnHourAndStoresWhenItCan() throws IOException {
        Path obstacle = obstructWrites();
        SimulatedCluster.SimulatedNode node = cluster.start("one");
        cluster.after(Duration.ofMinutes(59));
        assertThat(cluster.orders).isEmpty();
        assertThat(node.manager.table().storeProblem()).startsWith("cannot write to " + directory);
        cluster.after(Duration.ofMinutes(1));
        assertThat(node.served).hasSize(1);
        Files.delete(obstacle);
        cluster.after(NOW);
        assertThat(node.manager.table().storeProblem()).isNull();
        assertThat(files()).hasSize(2);
    }

    /** Puts a directory that is not empty where node one writes its account key. Deleting the result ends that. */
    private Path obstructWrites() throws IOException {
        Path ca = directory.resolve("one/acme/ca.test-b37908d4");
        return Files.createDirectories(ca.resolve("account.json.tmp/obstacle"));
    }

    @Test
    void anOperatorCanOrderOneNameOnANodeThatCannotWrite() throws IOException {
        cluster.names = Set.of("a.test", "b.test");
        obstructWrites();
        SimulatedCluster.SimulatedNode node = cluster.start("one");
        cluster.after(NOW);
        assertThat(cluster.orders).isEmpty();
        node.manager.renew("a.test", cluster.nowMillis);
        cluster.after(NOW);
        assertThat(node.served).hasSize(1);
    }

    @Test
    void filesThatCannotBeReadStayInPlaceAndAreUsedOnceTheyCan() throws IOException {
        SimulatedCluster.SimulatedNode first = cluster.start("one");
        cluster.after(NOW);
        List<Path> stored = files();
        for (Path file : stored) {
            Files.move(file, directory.resolve(file.getFileName()));
            Files.createSymbolicLink(file, file);
        }
        SimulatedCluster.SimulatedNode second = cluster.start("one");
        cluster.after(NOW);
        assertThat(second.manager.table().storeProblem()).startsWith("cannot read " + directory);
        assertThat(stored).hasSize(2).allMatch(Files::isSymbolicLink);
        for (Path file : stored) {
            Files.move(directory.resolve(file.getFileName()), file, StandardCopyOption.REPLACE_EXISTING);
        }
        cluster.after(NOW);
        assertThat(second.manager.table().storeProblem()).isNull();
        assertThat(second.manager.table().account())
                .isEqualTo(first.manager.table().account());
        assertThat(second.served).hasSize(1).isEqualTo(first.served);
        assertThat(cluster.orders).hasSize(1);
    }

    @Test
    void aNodeOrdersItselfIfAPeerNeverSendsTheCertificateThatItAnnounced() {
        SimulatedCluster.SimulatedNode stuck = cluster.start("one");
        cluster.after(NOW);
        stuck.stalled = true;
        SimulatedCluster.SimulatedNode joiner = cluster.start("two");
        cluster.after(NOW);
        cluster.after(Duration.ofMinutes(9));
        assertThat(cluster.orders).hasSize(1);
        cluster.after(Duration.ofMinutes(1));
        assertThat(joiner.served).hasSize(1);
    }

    @Test
    void aRemovedNameKeepsItsFileForItsReturn() {
        SimulatedCluster.SimulatedNode node = cluster.start("one");
        cluster.nowMillis = System.currentTimeMillis();
        cluster.after(NOW);
        cluster.names = Set.of();
        cluster.after(NOW);
        assertThat(node.served).isEmpty();
        cluster.names = Set.of("a.test");
        cluster.after(NOW);
        assertThat(cluster.orders).hasSize(1);
        assertAllServeTheSame();
    }

    @Test
    void storesFormatVersion1ForTheOwnerAlone() throws IOException {
        start("one");
        cluster.after(NOW);
        assertThat(files()).hasSize(2);
        for (Path file : files()) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                    .isEqualTo("rw-------");
        }
        Function<Path, String> shape =
                file -> contentOf(file.toFile()).replaceAll("(?<=[:\\[])(\"[^\"]*\"|[0-9]{2,})", "_");
        assertThat(files().stream().map(shape))
                .containsExactly("{\"version\":1,\"privateKey\":_,\"publicKey\":_,\"createdMillis\":_}", """
                {"version":1,"renewal":{"name":_,"certificate":{"fingerprint":_,"notBeforeMillis":_,"notAfterMillis":_,\
                "obtainedMillis":_,"orderedBy":_},"revision":1,"author":_,"schedule":{"renewMillis":_,"byAri":false,\
                "askMillis":_},"backoff":{"attempts":0,"open":false,"refusals":0,"nextMillis":0,"retryAfterMillis":0,\
                "error":null}},"credential":{"chain":[_],"key":_}}""");
    }

    @Test
    void aDamagedFileIsEitherUsableOrSetAsideWithoutShowingTheKey() throws IOException {
        start("one");
        cluster.after(NOW);
        Path file = certificateFile();
        String whole = Files.readString(file);
        String key = whole.replaceAll(".*\"key\":\"([^\"]*).*", "$1").substring(50, 70);
        List<String> damaged = new ArrayList<>(List.of(
                "",
                "null",
                "[]",
                whole.replace("\"version\":1", "\"version\":2"),
                whole.replace("\"backoff\"", "\"other\""),
                whole.replaceAll("\\[.*]", "[]"),
                whole.replaceAll("\\[.*]", "[null]")));
        Random random = new Random(37);
        for (int i = 0; i < 200; i++) {
            int at = random.nextInt(whole.length());
            damaged.add(whole.substring(0, at)
                    + "\"{},:0A".charAt(random.nextInt(7))
                    + whole.substring(Math.min(whole.length(), at + random.nextInt(20))));
        }
        AcmeFiles stored = new AcmeFiles(directories.open(directory.resolve("one")), SimulatedCluster.CA);
        CapturedLog log = CapturedLog.attached();
        for (String text : damaged) {
            Files.writeString(file, text);
            boolean usable = stored.state("a.test") != null;
            Path kept = files().get(1);
            assertThat(kept.equals(file)).as(text).isEqualTo(usable);
            assertThat(kept).hasContent(text);
            Files.delete(kept);
        }
        assertThat(log.lines())
                .hasSizeGreaterThan(100)
                .noneMatch(line -> line.message().contains(key));
    }
}
