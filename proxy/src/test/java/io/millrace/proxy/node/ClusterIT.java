package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.Gauge;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.control.report.ClusterReport;
import io.millrace.proxy.node.admin.Reporter;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.ReservedPort;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.key.Mix;
import io.millrace.sessionsync.publish.Publisher;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whole nodes in a cluster, from their configuration on. */
@Tag("lab")
final class ClusterIT {

    private static final long TABLE = Mix.table("p", KeyKind.IPV4);

    @TempDir
    private Path folder;

    private final List<Node> nodes = new ArrayList<>();
    private int firstPort;
    private int secondPort;

    @BeforeEach
    void choosePorts() throws IOException {
        firstPort = ReservedPort.next();
        secondPort = ReservedPort.next();
    }

    @AfterEach
    void stop() {
        nodes.forEach(node -> node.stop(Duration.ZERO));
    }

    private Config config(String name, int port, String more) throws IOException {
        return config(name, port, more, "127.0.0.1:9, 127.0.0.1:10");
    }

    private Config config(String name, int port, String more, String endpoints) throws IOException {
        Path file = Files.writeString(
                folder.resolve(name + ".yaml"), """
                node: { name: %s, workers: 1 }
                listeners: [ { name: web, bind: 127.0.0.1:0, protocol: tcp, pool: p } ]
                pools: [ { name: p, affinity: { table: { on: source } }, zones: [ { name: z, endpoints: [ %s ] } ] } ]
                cluster: { bind: 127.0.0.1:%d, peers: [ 127.0.0.1:%d, 127.0.0.1:%d ], detection: fast%s }
                """.formatted(name, endpoints, port, firstPort, secondPort, more));
        return ((ConfigReader.Valid) ConfigReader.readFile(file)).config();
    }

    private Node start(String name, int port, String more) throws Exception {
        Node node = Node.start(config(name, port, more));
        nodes.add(node);
        return node;
    }

    private String tls(X509Bundle authority, String name) throws Exception {
        Certificates.writeAuthority(folder, "ca-" + name, authority);
        X509Bundle member = Certificates.serverBuilder(CertificateBuilder.Algorithm.ecp256, name)
                .addExtendedKeyUsageClientAuth()
                .buildIssuedBy(authority);
        Certificates.write(folder, name, member);
        return ", tls: { certificate: %1$s.pem, key: %1$s.key, ca: ca-%1$s.pem }".formatted(name);
    }

    private static boolean together(Node one, Node other) {
        return List.of(one, other).stream()
                .map(Node::clusterOrNull)
                .allMatch(cluster -> cluster.engine().members().size() == 2
                        && cluster.state().ready());
    }

    private static long endpoint(Node node, long key) {
        return node.clusterOrNull()
                .thread()
                .replica()
                .tableOrNull(TABLE)
                .newReader()
                .endpoint(0, key, System.nanoTime());
    }

    private static long differences(Node node) {
        Long found = cluster(node).peers().get(0).differences();
        return found == null ? Long.MAX_VALUE : found;
    }

    private static List<ClusterReport.DigestReport> digests(Node node) {
        return cluster(node).digests();
    }

    private static ClusterReport cluster(Node node) {
        return new Reporter(node, null).clusterOrNull();
    }

    /** Joining loads some hundred classes and, where nobody answers, waits to be sure: on a busy machine that takes its time. */
    private static void await(String what, BooleanSupplier condition) {
        Await.until(Duration.ofSeconds(30), () -> what, condition);
    }

    private static double gauge(Node node, String name) {
        Gauge gauge = node.meters().find(name).gauge();
        return gauge == null ? Double.NaN : gauge.value();
    }

    @Test
    void whatOneNodeLearnsTheOtherKnowsAlsoWhenTheFirstHasStopped() throws Exception {
        Node one = start("one", firstPort, "");
        await("the first is ready", () -> one.clusterOrNull().state().ready());
        Node other = start("other", secondPort, "");
        await("both are members", () -> together(one, other));
        Publisher publisher = one.clusterOrNull().thread().replica().newPublisher(16);

        assertThat(publisher.assigned(TABLE, 0, 2, 7)).isTrue();
        await("the session is told", () -> endpoint(other, 2) == 7);
        await("both find their tables the same", () -> differences(one) == 0 && differences(other) == 0);
        assertThat(digests(one)).hasSize(1).isEqualTo(digests(other));
        assertThat(gauge(other, "millrace.cluster.members")).isEqualTo(2);
        assertThat(gauge(other, "millrace.cluster.ready")).isEqualTo(1);
        assertThat(other.meters()
                        .get("millrace.sessions")
                        .tag("pool", "p")
                        .tag("keys", "ipv4")
                        .gauge()
                        .value())
                .isEqualTo(1);

        assertThat(publisher.assigned(TABLE, 0, 3, 8)).isTrue();
        one.stop(Duration.ZERO);

        await(
                "the other is alone",
                () -> other.clusterOrNull().engine().members().size() == 1);
        assertThat(endpoint(other, 2)).isEqualTo(7);
        assertThat(endpoint(other, 3)).isEqualTo(8);
    }

    @Test
    void anEndpointThatIsTakenOutLosesItsSessionsOnAllNodes() throws Exception {
        Node one = start("one", firstPort, "");
        Node other = start("other", secondPort, "");
        await("both are members", () -> together(one, other));
        Publisher publisher = one.clusterOrNull().thread().replica().newPublisher(16);
        long leaves = Mix.endpoint("p", "127.0.0.1:9");
        long stays = Mix.endpoint("p", "127.0.0.1:10");
        publisher.assigned(TABLE, 0, 2, leaves);
        publisher.assigned(TABLE, 0, 3, stays);
        await("the sessions are told", () -> endpoint(other, 2) == leaves && endpoint(other, 3) == stays);

        one.reload(config("one", firstPort, "", "127.0.0.1:10"));

        await("one session is void", () -> endpoint(one, 2) == 0 && endpoint(other, 2) == 0);
        assertThat(endpoint(other, 3)).isEqualTo(stays);
    }

    @Test
    void takesNoClientBeforeItHasTheSessionsOfTheOthers() throws Exception {
        Node one = start("one", firstPort, "");
        Publisher publisher = one.clusterOrNull().thread().replica().newPublisher(1 << 14);
        for (int key = 1; key <= 10_000; key++) {
            publisher.assigned(TABLE, 0, key, 7);
        }
        await("the sessions are known", () -> endpoint(one, 10_000) == 7);

        Node other = start("other", secondPort, "");

        assertThat(other.clusterOrNull().state().ready()).isTrue();
        assertThat(other.clusterOrNull().thread().replica().sessions()).isEqualTo(10_000);
    }

    @Test
    void otherCertificatesAreInForceAfterAReloadOrWhenTheFilesHaveChanged() throws Exception {
        X509Bundle authority = Certificates.newAuthority("first");
        X509Bundle next = Certificates.newAuthority("next");
        Node one = start("one", firstPort, tls(authority, "one"));
        await("the first is ready", () -> one.clusterOrNull().state().ready());

        Config moved = config("one", firstPort, tls(authority, "moved"));
        Files.writeString(folder.resolve("ca-moved.pem"), "nonsense");
        assertThatThrownBy(() -> one.reload(moved))
                .isInstanceOf(NodeReloadException.class)
                .hasMessageContaining("ca-moved.pem");
        tls(authority, "moved");
        one.reload(moved);

        Files.writeString(folder.resolve("ca-moved.pem"), "nonsense");
        one.reload(moved);
        assertThat(reread(one, "failed")).isEqualTo(1);
        tls(next, "moved");
        await("the files are read again", () -> reread(one, "ok") == 1);

        Node other = start("other", secondPort, tls(next, "other"));
        await("both are members", () -> together(one, other));
        assertThat(other.clusterOrNull().secret())
                .as("by which the clients of both are known")
                .isEqualTo(one.clusterOrNull().secret());
    }

    private static double reread(Node node, String result) {
        return node.meters()
                .get("millrace.tls.reread")
                .tag("result", result)
                .functionCounter()
                .count();
    }

    @Test
    void aReloadForWhichThereCanBeNoTablesChangesNothing() throws Exception {
        Node node = start("one", firstPort, "");
        Config next = config("one", firstPort, "", "127.0.0.1:10");
        int free = ReservedPort.next();
        Path file = folder.resolve("one.yaml");
        Files.writeString(file, Files.readString(file).replace("bind: 127.0.0.1:0", "bind: 127.0.0.1:" + free));
        Config moved = ((ConfigReader.Valid) ConfigReader.readFile(file)).config();
        node.clusterOrNull().thread().close();

        assertThatThrownBy(() -> node.reload(next))
                .isInstanceOf(NodeReloadException.class)
                .hasMessageContaining("tables of sessions");
        assertThatThrownBy(() -> node.reload(moved)).isInstanceOf(NodeReloadException.class);

        assertThat(node.inForce().config().pools().get(0))
                .isNotEqualTo(next.pools().get(0));
        assertThat(node.addresses("web")).hasSize(1).noneMatch(bound -> bound.getPort() == free);
        new ServerSocket(free, 1, InetAddress.getLoopbackAddress()).close();
    }

    @Test
    void aCertificateForOneEndOnlyIsRefused() throws Exception {
        X509Bundle authority = Certificates.newAuthority("ours");
        String more = tls(authority, "one");
        Certificates.write(folder, "one", Certificates.client(authority, "CN=one"));

        assertThatThrownBy(() -> start("one", firstPort, more))
                .isInstanceOf(NodeStartException.class)
                .hasMessageContaining("for one end of a connection only");
    }

    @Test
    void aNodeWhoseClusterAddressIsTakenDoesNotStart() throws Exception {
        try (ServerSocket taken = new ServerSocket(firstPort, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(() -> start("one", taken.getLocalPort(), ""))
                    .isInstanceOf(NodeStartException.class)
                    .hasMessageContaining("cannot bind");
        }
    }

    @Test
    void aNodeWithoutAClusterHasNone() throws Exception {
        Config alone = ((ConfigReader.Valid) ConfigReader.read("alone.yaml", """
                        listeners: [ { name: web, bind: 127.0.0.1:0, protocol: tcp, pool: p } ]
                        pools: [ { name: p, zones: [ { name: z, endpoints: [ 127.0.0.1:9 ] } ] } ]
                        """)).config();
        Node node = Node.start(alone);
        nodes.add(node);
        assertThat(node.clusterOrNull()).isNull();
        assertThat(gauge(node, "millrace.cluster.members")).isNaN();
    }
}
