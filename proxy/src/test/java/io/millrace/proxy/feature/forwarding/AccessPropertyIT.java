package io.millrace.proxy.feature.forwarding;

import static io.millrace.healthcheck.tier.Mode.NORMAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.millrace.healthcheck.pool.Routing;
import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.bans.BanTable;
import io.millrace.proxy.feature.forwarding.AccessProbes.Pair;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * An access list and its endpoints are one value. After every write to a real kernel, a new flow reaches an endpoint
 * only if a single configuration has that endpoint and allows the client.
 *
 * <p>A seed orders reloads, health results, the steps of both forwarding threads, failed writes and killed processes.
 * The system properties {@code millrace.test.seed} and {@code millrace.test.seeds} choose the seeds.
 */
@Tag("forwarding")
@Timeout(1200)
@ExtendWith(OwnNetwork.class)
class AccessPropertyIT {
    private static final int ROUNDS = 12;
    private static final int STEPS = 8;

    @Test
    void noDeniedClientReachesAnEndpointAfterAnyWrite() throws Exception {
        int first = Integer.getInteger("millrace.test.seed", 0);
        assertAll(IntStream.range(first, first + Integer.getInteger("millrace.test.seeds", 16))
                .mapToObj(seed -> () -> {
                    try (ForwardingLab lab = new ForwardingLab(null);
                            Run run = new Run(lab, seed)) {
                        lab.addSources();
                        lab.hosts.get(0).call(run);
                    }
                }));
    }

    /** Runs on the node's machine, in place of the {@link Forwarder}. */
    private static final class Run implements Callable<Void>, AutoCloseable {
        private static final int GET_GENERATION = 0xa10;

        private final ExecutorService clientThread = Executors.newSingleThreadExecutor();
        private final Netlink observer = new Netlink();
        private final Netlink flows = new WatchedNetlink(() -> this.process.steer());
        private final Netlink decisions = new WatchedNetlink(() -> {});
        private final List<String> history = new ArrayList<>();
        private final ForwardingLab lab;
        private final int seed;
        private final SplittableRandom random;
        private final Service service;
        private final AccessProbes probes;

        /** By the latest configuration that was fully applied, or by any later one. */
        private final Set<Pair> permitted = new HashSet<>();

        private final Set<Pair> permittedByLatest = new HashSet<>();

        /** By every configuration. Otherwise, a few reloads would permit everything. */
        private final Set<Pair> forbidden;

        private Forwarder.Wanted wanted;
        private boolean retired;
        private ForwardedService process;
        private long generation;
        private boolean disturbed;
        private boolean failing;

        Run(ForwardingLab lab, int seed) throws Exception {
            this.lab = lab;
            this.seed = seed;
            random = new SplittableRandom(seed);
            service = (seed % 8 < 4 ? ForwardingLab.TCP : ForwardingLab.UDP).get(seed % 4);
            forbidden = random.nextBoolean() ? Set.of(new Pair(0, 'b')) : Set.of(new Pair(0, 'b'), new Pair(1, 'a'));
            // The thread starts here, in the clients' namespace.
            probes = clientThread.submit(() -> new AccessProbes(service)).get();
        }

        @Override
        public Void call() throws IOException {
            for (int round = 0; round < ROUNDS; round++) {
                reload();
                if (round % 3 == 0) {
                    history.add("reboot");
                    Installation.remove(service, observer);
                    restart();
                }
                disturbed = true;
                for (int step = 0; step < STEPS; step++) {
                    step();
                }
                disturbed = false;
                settle();
            }
            return null;
        }

        private void step() {
            switch (random.nextInt(12)) {
                case 0, 1, 7 -> reload();
                case 2 -> decide(someOf(wanted.pool().endpoints().size()));
                case 3 -> restart();
                case 4 -> {
                    history.add("steer");
                    process.steer();
                    process.fill();
                }
                case 5 -> {
                    history.add("poll");
                    process.install();
                }
                case 6 -> {
                    history.add("remove the listener");
                    retired = true;
                }
                default -> reconcile();
            }
            if (failing && random.nextBoolean()) {
                reload();
                restart();
            }
            failing = false;
        }

        private void reconcile() {
            history.add("reconcile");
            process.configure(retired ? null : wanted.binding());
            process.install();
        }

        private void restart() {
            history.add("restart");
            process = new ForwardedService(
                    service,
                    () -> retired ? null : wanted,
                    new ForwardedService.Host(flows, decisions, new FlowLog.Budget(1000), 1, 1, false, new BanTable()));
            process.configure(retired ? null : wanted.binding());
        }

        private void reload() {
            retired = false;
            List<EchoBackend> backends =
                    random.nextInt(5) == 0 ? lab.backends : List.of(lab.backends.get(random.nextInt(2)));
            int[] clients = IntStream.range(0, AccessProbes.CLIENTS)
                    .filter(client ->
                            backends.stream().noneMatch(each -> forbidden.contains(new Pair(client, each.name))))
                    .filter(client -> random.nextInt(5) > 0)
                    .toArray();
            permittedByLatest.clear();
            for (int client : clients) {
                backends.forEach(backend -> permittedByLatest.add(new Pair(client, backend.name)));
            }
            permitted.addAll(permittedByLatest);
            Config config = config(clients, backends);
            wanted = new Forwarder.Wanted(
                    ForwardingConfig.bindings(config).get(0),
                    Pools.none(1, 0).next(config.pools(), null, Map.of()).named("p"));
            history.add("reload: " + IntStream.of(clients).boxed().toList() + " to "
                    + backends.stream().map(backend -> backend.name).toList());
            switch (random.nextInt(4)) {
                case 0 -> {
                    BitSet pending = new BitSet();
                    pending.set(0, backends.size());
                    wanted.pool()
                            .route(new Routing(
                                    NORMAL,
                                    List.of(),
                                    new BitSet(),
                                    pending,
                                    new BitSet(),
                                    new BitSet(),
                                    new BitSet()));
                }
                case 1 -> decide(new int[0]);
                default -> decide(IntStream.range(0, backends.size()).toArray());
            }
        }

        private Config config(int[] clients, List<EchoBackend> backends) {
            List<String> allow = new ArrayList<>(List.of("192.0.2.1"));
            for (int client : clients) {
                allow.add("'" + ForwardingLab.source(service, client, 0).getHostString() + "'");
            }
            var result = ConfigReader.read("lab.yaml", """
                    listeners: [ { name: l, %s bind: '%s', protocol: %s, forwarding: %s, pool: p } ]
                    pools: [ { name: p, %s endpoints: %s } ]
                    """.formatted(
                            clients.length == AccessProbes.CLIENTS ? "" : "access: { allow: " + allow + " },",
                            IpLiteral.textWithPort(service.address()),
                            service.protocol(),
                            service.mode().word(),
                            sticky() ? "affinity: { table: { on: source } }," : "",
                            backends.stream()
                                    .map(backend -> "'" + backend.machine.address(service.ipv4()) + ":7000'")
                                    .toList()));
            assertThat(result).isInstanceOf(ConfigReader.Valid.class);
            return ((ConfigReader.Valid) result).config();
        }

        private boolean sticky() {
            return seed % 16 >= 8;
        }

        private int[] someOf(int count) {
            return IntStream.range(0, count).filter(i -> random.nextBoolean()).toArray();
        }

        private void decide(int[] healthy) {
            history.add("healthy: " + IntStream.of(healthy).boxed().toList());
            var lane = new Routing.Lane(
                    0, 1, healthy, IntStream.of(healthy).map(i -> 1).toArray());
            wanted.pool().route(new Routing(NORMAL, healthy.length == 0 ? List.of() : List.of(lane)));
        }

        /** Without faults, only the latest configuration applies, and all of its clients are served. */
        private void settle() {
            retired = false;
            decide(IntStream.range(0, wanted.pool().endpoints().size()).toArray());
            reconcile();
            reconcile();
            probe();
            asClient(() -> {
                probes.close();
                return true;
            });
            permitted.retainAll(permittedByLatest);
            Set<Pair> unserved = new HashSet<>(permitted);
            Await.until(Duration.ofSeconds(30), () -> unserved + " in " + this, () -> {
                probe().forEach(served -> unserved.removeIf(pair -> pair.client() == served.client()));
                return unserved.isEmpty();
            });
            history.clear();
            history.add("settled: " + permitted);
        }

        private Set<Pair> probe() {
            Set<Pair> reached = asClient(() -> {
                probes.send();
                return probes.responses();
            });
            assertThat(reached).as("%s", this).isSubsetOf(permitted);
            return reached;
        }

        private <T> T asClient(Callable<T> task) {
            return assertDoesNotThrow(() -> clientThread.submit(task).get());
        }

        /** Each transaction raises the generation. A netlink request follows each run of nft, so those are seen too. */
        private void probeIfWritten(Runnable otherThread) throws IOException {
            long before = generation;
            observer.call(out -> out.message(GET_GENERATION, 0, service), reply -> {
                generation = reply.get(1).number();
                return true;
            });
            if (generation != before) {
                probe();
                int fault = disturbed ? random.nextInt(20) : -1;
                if (fault == 0) {
                    history.add("during that step:");
                    reload();
                    otherThread.run();
                } else if (fault == 1 || fault == 2) {
                    history.add("netlink fails for the rest of that step");
                    failing = true;
                }
            }
        }

        private final class WatchedNetlink extends Netlink {
            /** What the steering thread can do meanwhile. It is locked out while a decision is written. */
            private final Runnable otherThread;

            WatchedNetlink(Runnable otherThread) {
                this.otherThread = otherThread;
            }

            @Override
            synchronized void call(Consumer<NetlinkRequest> writer, Predicate<Attributes> reader) throws IOException {
                beforeRequest();
                super.call(writer, reader);
                probeIfWritten(otherThread);
            }

            @Override
            synchronized <T> List<T> each(
                    List<T> items, BiConsumer<NetlinkRequest, T> writer, int expected, Consumer<Attributes> reader)
                    throws IOException {
                beforeRequest();
                return super.each(items, writer, expected, reader);
            }

            private void beforeRequest() throws IOException {
                probeIfWritten(otherThread);
                if (failing) {
                    throw new KernelException(ENOMEM);
                }
            }
        }

        @Override
        public String toString() {
            return "seed " + seed + ", " + ForwardingLab.name(service) + "\n" + String.join("\n", history);
        }

        @Override
        public void close() throws IOException {
            clientThread.shutdownNow();
            probes.close();
            flows.close();
            decisions.close();
            observer.close();
        }
    }
}
