package io.millrace.proxy.feature.acme;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.compat.Baselines;
import io.millrace.proxy.compat.ReleasedJson;
import io.millrace.proxy.feature.acme.SimulatedCluster.SimulatedNode;
import io.millrace.proxy.testing.StateDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** The ACME files of each release. The simulation has its own clock, so their certificates never expire here. */
class StoredAcmeTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String ACME = "acme";
    private static final String OPEN_ORDER = "acme-order";
    private static final String ACCOUNT_URL = "https://ca.test/account/1";
    private static final String NODE = "n1";
    private static final Set<String> ISSUED = Set.of("a.test", "*.b.test");
    private static final Set<String> WANTED = Set.of("a.test", "*.b.test", "refused.test");

    @TempDir
    private Path directory;

    private final StateDirectories directories = new StateDirectories();

    @AfterEach
    void finishWrites() {
        directories.close();
    }

    static List<Path> releases() throws IOException {
        return Baselines.ofEveryRelease(ACME);
    }

    /** The CA issues two certificates, suggests their renewal on day 40, and refuses a third until day 2. */
    @BeforeAll
    static void recordIfAsked(@TempDir Path scratch) throws IOException {
        if (!Baselines.RECORDING) {
            return;
        }
        StateDirectories directories = new StateDirectories();
        SimulatedCluster cluster = new SimulatedCluster(directories, scratch, 1);
        long start = cluster.nowMillis;
        long day = TimeUnit.DAYS.toMillis(1);
        cluster.names = ISSUED;
        cluster.window = new AcmeCa.Window(start + 40 * day, start + 41 * day, 0);
        cluster.start(NODE);
        cluster.run(Duration.ofMinutes(1));
        cluster.names = WANTED;
        cluster.failure = node -> new OrderException("too many orders", true, start + 2 * day);
        cluster.run(Duration.ofMinutes(1));
        directories.close();
        Baselines.copy(scratch.resolve(NODE).resolve(ACME), Baselines.recorded(ACME));
    }

    static List<Path> openOrders() throws IOException {
        return Baselines.ofEveryRelease(OPEN_ORDER);
    }

    /** The CA has validated a name, but has not issued its certificate. */
    @BeforeAll
    static void recordOpenOrderIfAsked(@TempDir Path scratch) throws IOException {
        if (!Baselines.RECORDING) {
            return;
        }
        StateDirectories directories = new StateDirectories();
        SimulatedCluster cluster = new SimulatedCluster(directories, scratch, 1);
        cluster.accountUrl = ACCOUNT_URL;
        cluster.waiting = new AcmeCa.Waiting("the order is still processing", 0);
        cluster.start(NODE);
        cluster.run(Duration.ofMinutes(1));
        directories.close();
        Baselines.copy(scratch.resolve(NODE).resolve(ACME), Baselines.recorded(OPEN_ORDER));
    }

    @ParameterizedTest
    @MethodSource("openOrders")
    void aNodeCompletesAnOpenOrder(Path released) throws IOException {
        assertThat(copyOf(released).account().url()).isEqualTo(ACCOUNT_URL);
        SimulatedCluster cluster = new SimulatedCluster(directories, directory, 2);
        cluster.nowMillis += TimeUnit.MINUTES.toMillis(2);
        SimulatedNode node = cluster.start(NODE);
        cluster.run(Duration.ofMinutes(1));
        assertThat(cluster.orders).isEmpty();
        assertThat(cluster.polls).extracting(PendingOrder::url).containsExactly("https://ca.test/order/1");
        assertThat(node.served).containsOnlyKeys("a.test");
    }

    @ParameterizedTest
    @MethodSource("openOrders")
    void anOpenOrderThatIsReadAndSavedAgainLosesNothing(Path released) throws IOException {
        assertSavedAgain(released, Set.of("a.test"));
    }

    @ParameterizedTest
    @MethodSource("releases")
    void aNodeKeepsTheCertificatesTheAccountAndTheSchedule(Path released) throws IOException {
        AccountKey account = copyOf(released).account();
        SimulatedCluster cluster = new SimulatedCluster(directories, directory, 2);
        cluster.names = WANTED;
        cluster.nowMillis += TimeUnit.DAYS.toMillis(1);
        SimulatedNode node = cluster.start(NODE);

        cluster.run(Duration.ofMinutes(1));
        assertThat(node.served).containsOnlyKeys(ISSUED);
        assertThat(cluster.orders).isEmpty();

        cluster.after(Duration.ofDays(38));
        assertThat(cluster.orders).extracting(order -> order.request().name()).containsExactly("refused.test");

        cluster.after(Duration.ofDays(2));
        assertThat(cluster.orders)
                .allMatch(order -> order.request().account().equals(account))
                .extracting(order -> order.request().name())
                .containsExactlyInAnyOrderElementsOf(WANTED);
    }

    @ParameterizedTest
    @MethodSource("releases")
    void aFileThatIsReadAndSavedAgainLosesNothing(Path released) throws IOException {
        assertSavedAgain(released, WANTED);
    }

    private void assertSavedAgain(Path released, Set<String> names) throws IOException {
        AcmeFiles source = copyOf(released);
        AcmeFiles target = new AcmeFiles(directories.open(directory), SimulatedCluster.CA);
        target.save(source.account());
        for (String name : names) {
            target.save(source.state(name));
        }

        target.store().flush();
        try (Stream<Path> files = Files.walk(released)) {
            assertThat(files.filter(Files::isRegularFile))
                    .hasSize(1 + names.size())
                    .allSatisfy(file -> {
                        Path saved = directory.resolve(ACME).resolve(released.relativize(file));
                        ReleasedJson.assertContains(read(saved), read(file), file.toString());
                    });
        }
    }

    private AcmeFiles copyOf(Path released) throws IOException {
        Path state = Files.createDirectory(directory.resolve(NODE));
        Baselines.copy(released, state.resolve(ACME));
        return new AcmeFiles(directories.open(state), SimulatedCluster.CA);
    }

    private static JsonNode read(Path file) throws IOException {
        return JSON.readTree(file.toFile());
    }
}
