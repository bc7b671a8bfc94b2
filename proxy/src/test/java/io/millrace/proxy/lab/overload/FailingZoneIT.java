package io.millrace.proxy.lab.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.testing.integration.Messages.SimpleRequest;
import io.grpc.testing.integration.TestServiceGrpc;
import io.millrace.healthcheck.Health;
import io.millrace.proxy.behaviour.health.Watched;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.overload.GrpcServer.Mode;
import io.millrace.proxy.lab.overload.Period.Result;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A primary zone of real servers passes its health checks and serves nobody, beside an idle backup. The faults run at
 * the same time. Each has a node and four ports, of which the first two are the primary zone.
 */
@Tag("overload")
@Timeout(300)
@ExtendWith(OwnNetwork.class)
class FailingZoneIT {
    private static final Duration PATIENCE = Duration.ofSeconds(3);
    private static final int PER_SECOND = 6;
    private static final int UNSERVED = 0;
    private static final List<String> PAGES = List.of("news", "search", "cart", "offers", "help", "about");

    private static final Map<String, Callable<String>> FAULTS = Map.of(
            "gunicorn loses large packets", () -> gunicorn(8000, true),
            "gunicorn returns 500", () -> gunicorn(8010, false),
            "gRPC status 14, trailers only", () -> grpc(8020, Mode.FAIL_TRAILERS_ONLY),
            "gRPC status 14 after a head", () -> grpc(8030, Mode.FAIL_AFTER_HEAD));
    private static final Map<String, Future<String>> RUNS = new HashMap<>();
    private static final Background THREADS = new Background();

    @TempDir
    private static Path directory;

    private interface Fault {
        void set(boolean on) throws Exception;
    }

    static List<String> faults() {
        return FAULTS.keySet().stream().sorted().toList();
    }

    @ParameterizedTest
    @MethodSource("faults")
    void theZoneLosesItsTrafficAndGetsItBack(String fault) throws Exception {
        if (RUNS.isEmpty()) {
            Shell.HOST.run("ip link set lo mtu 1500 gso_max_segs 1");
            FAULTS.forEach((name, run) -> RUNS.put(name, THREADS.start(run)));
        }
        OwnNetwork.report(fault + ": " + RUNS.get(fault).get());
    }

    private static String gunicorn(int port, boolean inNetwork) throws Exception {
        try (Gunicorn first = Gunicorn.withSpareThreads(directory, port);
                Gunicorn second = Gunicorn.withSpareThreads(directory, port + 1);
                Gunicorn third = Gunicorn.withSpareThreads(directory, port + 2);
                Gunicorn fourth = Gunicorn.withSpareThreads(directory, port + 3);
                TestNode node = start(port, "health-check: { type: http, path: /health }");
                Clients browser = new Clients(PATIENCE)) {
            AtomicInteger sent = new AtomicInteger();
            Supplier<Integer> get = () -> {
                String page = PAGES.get(sent.getAndIncrement() % PAGES.size());
                Result result = browser.request(node.web(), "/" + page + "/large?30");
                boolean whole = result.served() && result.response().endsWith("x".repeat(9000));
                return List.of(first, second, third, fourth).stream()
                        .filter(server -> whole && result.servedBy(server))
                        .map(Gunicorn::port)
                        .findFirst()
                        .orElse(UNSERVED);
            };
            Fault errors = on -> {
                first.returnErrors(on);
                second.returnErrors(on);
            };
            return assertFailoverAndReturn(node, port, get, inNetwork ? on -> dropLargePackets(port, on) : errors);
        }
    }

    /** gunicorn writes the head separately, so that still arrives. */
    private static void dropLargePackets(int port, boolean on) throws Exception {
        String rules = """
                add table inet lab
                add chain inet lab in { type filter hook input priority 0; }
                add rule inet lab in tcp sport { %d, %d } meta length > 1400 drop
                """.formatted(port, port + 1);
        Shell.HOST.run("nft \"$1\"", on ? rules : "delete table inet lab");
    }

    @SuppressWarnings("try") // The backups only have to run.
    private static String grpc(int port, Mode failure) throws Exception {
        try (GrpcServer first = new GrpcServer(port);
                GrpcServer second = new GrpcServer(port + 1);
                GrpcServer third = new GrpcServer(port + 2);
                GrpcServer fourth = new GrpcServer(port + 3);
                TestNode node = start(port, "upstream-protocol: h2, health-check: { type: grpc }")) {
            ManagedChannel channel =
                    NettyChannelBuilder.forAddress(node.web()).usePlaintext().build();
            try {
                return assertFailoverAndReturn(node, port, () -> call(channel), on -> {
                    first.switchTo(on ? failure : Mode.SERVE);
                    second.switchTo(on ? failure : Mode.SERVE);
                });
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static int call(ManagedChannel channel) {
        try {
            return Integer.parseInt(TestServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
                    .unaryCall(SimpleRequest.getDefaultInstance())
                    .getServerId());
        } catch (StatusRuntimeException failed) {
            return UNSERVED;
        }
    }

    private static TestNode start(int port, String poolKeys) throws Exception {
        TestNode node = TestNode.start("""
                listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, http2: { enabled: on }, pool: web } ]
                pools:
                  - { name: web, overload: on, %s,
                      failover: { hold-down: 2s, ramp-step: 50%%, ramp-interval: 1s },
                      zones: [ { name: a, endpoints: [ 127.0.0.1:%d, 127.0.0.1:%d ] },
                               { name: b, role: backup, endpoints: [ 127.0.0.1:%d, 127.0.0.1:%d ] } ] }
                """.formatted(poolKeys, port, port + 1, port + 2, port + 3));
        new Watched(node).awaitHealth(Health.UP, Health.UP, Health.UP, Health.UP);
        return node;
    }

    /** The request returns the port that served it. The result is the figures for the report. */
    private static String assertFailoverAndReturn(TestNode node, int port, Supplier<Integer> request, Fault fault)
            throws Exception {
        IntPredicate primary = server -> server == port || server == port + 1;
        try (Clients clients = new Clients(PATIENCE)) {
            Await.until(
                    Duration.ofSeconds(60),
                    () -> "all traffic in the primary zone before the fault",
                    () -> percent(clients.call(PER_SECOND, 8, request), primary) == 100);

            fault.set(true);
            var early = clients.call(PER_SECOND, 15, request);
            boolean reported = !node.node().problems().problems().isEmpty();
            clients.call(PER_SECOND, 5, request);
            var settled = clients.call(PER_SECOND, 15, request);
            double served = percent(settled, server -> server != UNSERVED);
            assertThat(percent(settled, primary))
                    .as("percent served by the faulty zone")
                    .isZero();

            fault.set(false);
            long repairedNanos = System.nanoTime();
            Await.until(
                    Duration.ofMinutes(2),
                    () -> "all traffic back in the primary zone",
                    () -> percent(clients.call(PER_SECOND, 4, request), primary) == 100);
            long returnSeconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - repairedNanos);

            assertSoftly(softly -> {
                softly.assertThat(reported || percent(early, server -> server > port + 1) > 25)
                        .as("a problem or a failover within 15 s")
                        .isTrue();
                softly.assertThat(served).as("percent served from 20 s").isGreaterThanOrEqualTo(90);
            });
            return "%d %% served from 20 s; back after %d s".formatted(Math.round(served), returnSeconds);
        }
    }

    private static double percent(List<CompletableFuture<Integer>> requests, IntPredicate server) {
        return 100.0
                * (double) requests.stream()
                        .mapToInt(CompletableFuture::join)
                        .filter(server)
                        .count()
                / requests.size();
    }
}
