package io.millrace.proxy.lab.soak;

import static io.millrace.proxy.testing.LargeConfigs.addresses;
import static io.millrace.proxy.testing.LargeConfigs.pools;
import static io.millrace.proxy.testing.LargeConfigs.repeat;
import static io.millrace.proxy.testing.LargeConfigs.routes;
import static io.millrace.proxy.testing.LargeConfigs.with;
import static io.millrace.proxy.testing.LargeConfigs.withPools;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Large configurations and many clients on a node with 512 MiB. One client stays connected through each reload. */
@Tag("soak")
@Timeout(300)
final class LargeConfigIT {
    private static final String REQUEST = "GET / HTTP/1.1\r\nHost: other\r\n\r\n";
    private static final String SMALL = with("", "", "");
    private static final String APPLIED = "\"outcome\":\"ok\"";
    private static final String TOO_LARGE = "needs a Java heap of at least";
    private static final String MAGLEV = "balance: maglev, hash: { on: source },";
    private static final String TABLE = "affinity: { table: { on: source } },";

    @TempDir
    Path directory;

    private final List<RawClient> clients = new ArrayList<>();

    @AfterEach
    void disconnect() throws Exception {
        for (RawClient client : clients) {
            client.close();
        }
    }

    private static String reload(LimitedNode node, String config) throws Exception {
        node.write(config);
        return node.admin("POST", "/reload");
    }

    @Test
    void checkPreviewAndReloadRefuseTheSameFiles() throws Exception {
        try (LimitedNode node = new LimitedNode(directory, SMALL);
                RawClient client = RawClient.connect(node.address("listener web"))) {
            assertThat(client.exchange(REQUEST).text()).isEqualTo("ok");
            for (String config : List.of(
                    withPools(20_000 - 1, 1, ""),
                    withPools(35, 1000, ""),
                    withPools(49, 1020, ""),
                    withPools(1000, 1, MAGLEV),
                    withPools(500, 1, TABLE))) {
                node.write(config);
                String verdict = node.check().replaceFirst("(?s).*(" + TOO_LARGE + " \\d+ MiB).*", "$1");
                assertThat(verdict).startsWith(TOO_LARGE);
                assertThat(node.admin("POST", "/reload/preview")).contains(verdict);
                assertThat(node.admin("POST", "/reload")).contains(verdict);
                assertThat(client.exchange(REQUEST).text()).isEqualTo("ok");
            }
            assertThat(reload(node, withPools(20_000, 1, ""))).contains("20000");
            assertThat(reload(node, withPools(50, 1000, ""))).contains("50000");
            assertThat(reload(node, with(routes(100_000), "", ""))).contains("a larger Java heap allows more");
            assertThat(client.exchange(REQUEST).text()).isEqualTo("ok");
        }
    }

    static Stream<Arguments> largest() {
        return Stream.of(
                Arguments.of(8000, 1, ""),
                Arguments.of(31, 1000, ""),
                Arguments.of(3800, 1, "tls: {},"),
                Arguments.of(820, 1, MAGLEV),
                Arguments.of(410, 1, TABLE));
    }

    @ParameterizedTest
    @MethodSource("largest")
    void theLargestFileThatPassesRunsAndCanBeChanged(int pools, int endpoints, String keys) throws Exception {
        String largest = withPools(pools, endpoints, keys);
        try (LimitedNode node = new LimitedNode(directory, SMALL);
                RawClient client = RawClient.connect(node.address("listener web"))) {
            assertThat(client.exchange(REQUEST).text()).isEqualTo("ok");
            assertThat(reload(node, withPools(pools * 21 / 20 + 1, endpoints, keys)))
                    .contains(TOO_LARGE);
            assertThat(reload(node, largest)).contains(APPLIED);
            assertThat(node.check()).isNotBlank().doesNotContain("cannot be used");
            for (String path : List.of("/metrics", "/status", "/pools", "/config")) {
                node.admin("GET", path);
            }
            node.write(largest.replace("body: ok", "body: changed"));
            for (int round = 0; round < 3; round++) {
                node.admin("POST", "/reload/preview");
            }
            assertThat(node.admin("POST", "/reload")).contains(APPLIED);

            String others = with("", "", pools("q", pools, endpoints, keys).replace(":9,", ":7,"));
            assertThat(reload(node, others)).contains(TOO_LARGE, "beside what is in use now");
            assertThat(client.exchange(REQUEST).text()).isEqualTo("changed");
            assertThat(node.admin("POST", "/rollback")).contains(APPLIED);
            assertThat(client.exchange(REQUEST).text()).isEqualTo("ok");
        }
    }

    @Test
    void namedFilesCountWithTheirRealSize() throws Exception {
        Certificates.PemFiles files = Certificates.write(directory, "server", Certificates.ecdsa("localhost"));
        // A CRL or a bundle of CAs is small in the configuration, and large on the heap.
        String ca = Files.readString(files.chain());
        Files.writeString(directory.resolve("ca.pem"), repeat(3000, each -> distinct(ca, each)));
        try (LimitedNode node = new LimitedNode(directory, SMALL);
                RawClient client = RawClient.connect(node.address("listener web"))) {
            assertThat(client.exchange(REQUEST).text()).isEqualTo("ok");
            node.write(withPools(200, 1, "tls: { ca: ca.pem },"));
            assertThat(node.check()).contains(TOO_LARGE);
            assertThat(node.admin("POST", "/reload")).contains(TOO_LARGE);
            assertThat(client.exchange(REQUEST).text()).isEqualTo("ok");
        }
    }

    /** The first certificate with other last bytes of its signature, so that no cache shares it. */
    private static String distinct(String pem, int number) {
        byte[] der = Base64.getMimeDecoder().decode(pem.split("-----", -1)[2]);
        ByteBuffer.wrap(der).putShort(der.length - 2, (short) number);
        return "-----BEGIN CERTIFICATE-----\n" + Base64.getMimeEncoder().encodeToString(der)
                + "\n-----END CERTIFICATE-----\n";
    }

    @Test
    void discoveryAddsOnlyTheEndpointsThatFit() throws Exception {
        String pools = repeat(5, pool -> "  - { name: d%d, discovery: { file: d%d.yaml } }\n".formatted(pool, pool));
        for (int pool = 0; pool < 5; pool++) {
            Files.writeString(directory.resolve("d" + pool + ".yaml"), "endpoints: [ 127.0.0.1:9 ]");
        }
        try (LimitedNode node = new LimitedNode(directory, with("", "", pools));
                RawClient client = RawClient.connect(node.address("listener web"))) {
            assertThat(client.exchange(REQUEST).text()).isEqualTo("ok");
            for (int pool = 0; pool < 5; pool++) {
                Files.writeString(
                        directory.resolve("d" + pool + ".yaml"), "endpoints: [ " + addresses(pool * 9999, 9999) + "]");
            }
            node.awaitStatus("endpoints from discovery or DNS are left out");
            node.admin("GET", "/metrics");
            assertThat(client.exchange(REQUEST).text()).isEqualTo("ok");
        }
    }

    @Test
    void keepsTenThousandIdleHttpsClients() throws Exception {
        Certificates.PemFiles files = Certificates.write(directory, "server", Certificates.ecdsa("localhost"));
        String config = with("", """
                  - name: secure
                    protocol: https
                    bind: 127.0.0.1:0
                    timeouts: { client-idle: 10m }
                    tls: { certificates: [ { certificate: "%s", key: "%s" } ] }
                    routes: [ { respond: { status: 200, body: ok } } ]
                """.formatted(files.chain(), files.key()), "");
        try (LimitedNode node = new LimitedNode(directory, config + "limits: { connections: 11000 }\n")) {
            InetSocketAddress secure = node.address("listener secure");
            while (clients.size() < 10_000) {
                clients.add(RawClient.over(TlsClients.connect(secure, "localhost")));
                assertThat(clients.getLast().exchange(REQUEST).text()).isEqualTo("ok");
            }
            for (RawClient client : clients) {
                assertThat(client.exchange(REQUEST).text()).isEqualTo("ok");
            }
            assertThat(node.admin("GET", "/status")).doesNotContain("memory budget");
        }
    }

    @Test
    void theBudgetLeavesDirectMemoryToTheCache() throws Exception {
        String budget = "(?s).*\nmillrace_memory_budget_limit_bytes (\\S+).*";
        try (LimitedNode node = new LimitedNode(directory, SMALL)) {
            assertThat(reload(node, with("      - { match: { path: /c }, pool: base, cache: on }\n", "", "")))
                    .contains(APPLIED);
            assertThat(Double.parseDouble(node.admin("GET", "/metrics").replaceFirst(budget, "$1")))
                    .isLessThanOrEqualTo(64 << 20);
        }
    }

    @Test
    void aFullBudgetIsAProblem() throws Exception {
        try (LimitedNode node =
                new LimitedNode(directory, SMALL.replace("workers: 2", "workers: 1, memory-budget: 1MiB"))) {
            InetSocketAddress web = node.address("listener web");
            while (clients.size() < 1000) {
                clients.add(RawClient.connect(web));
            }
            node.awaitStatus("the memory budget of 1 MiB is full");
        }
    }
}
