package io.millrace.proxy.feature.acme;

import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.net.tls.KeyedChain;
import io.millrace.proxy.testing.StateDirectories;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Nodes with real managers, files and encoded reports, around a CA that is a fake, on a clock that is moved by hand.
 */
final class SimulatedCluster {
    static final URI CA = URI.create("https://ca.test/directory");

    private static final long TURN_MILLIS = 250;
    private static final long REQUEST_MILLIS = 1_000;

    /** One request for a certificate. */
    record SeenOrder(String node, long atMillis, AcmeCa.OrderRequest request) {}

    final List<SeenOrder> orders = new ArrayList<>();
    final Map<String, SimulatedNode> nodes = new TreeMap<>();
    long nowMillis = Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();
    Duration lifetime = Duration.ofDays(90);
    Set<String> names = Set.of("a.test");
    /** The failure of a node's order; null for success. */
    Function<String, @Nullable OrderException> failure = node -> null;

    AcmeCa.@Nullable Window window;

    /** What the CA returns to a node that has no account URL. */
    @Nullable
    String accountUrl;

    /** The result of every poll; null to issue. */
    AcmeCa.@Nullable Waiting waiting;

    final List<PendingOrder> polls = new ArrayList<>();

    /** How long the next requests take, before the usual time applies again. */
    final Queue<Duration> delays = new ArrayDeque<>();

    private final StateDirectories directories;
    private final Path directory;
    private final Random random;

    SimulatedCluster(StateDirectories directories, Path directory, long seed) {
        this.directories = directories;
        this.directory = directory;
        this.random = new Random(seed);
    }

    /** Starts a node with what it has stored. A process of that name dies without closing. */
    SimulatedNode start(String name) {
        return start(name, CA);
    }

    SimulatedNode start(String name, URI ca) {
        return start(name, ca, directories.open(directory.resolve(name)));
    }

    SimulatedNode start(String name, URI ca, StateDirectory state) {
        SimulatedNode node = new SimulatedNode(name, ca, state);
        nodes.put(name, node);
        return node;
    }

    void run(Duration time) {
        for (long end = nowMillis + time.toMillis(); nowMillis < end; nowMillis += TURN_MILLIS) {
            List<SimulatedNode> order = new ArrayList<>(nodes.values());
            Collections.shuffle(order, random);
            order.stream().filter(node -> !node.stalled).forEach(SimulatedNode::turn);
            // Reports arrive with the next turn, so nodes can act at the same time.
            order.forEach(node -> node.delivered = node.published);
        }
    }

    /** Jumps ahead, then runs long enough for an order and its replication. */
    void after(Duration jump) {
        nowMillis += jump.toMillis();
        run(Duration.ofSeconds(10));
    }

    KeyedChain issue(String name) {
        try {
            X509Bundle bundle = Certificates.serverBuilder(CertificateBuilder.Algorithm.ecp256, name)
                    .notBefore(Instant.ofEpochMilli(nowMillis))
                    .notAfter(Instant.ofEpochMilli(nowMillis).plus(lifetime))
                    .buildIssuedBy(Certificates.authority());
            return new KeyedChain(
                    List.of(bundle.getCertificate()), bundle.getKeyPair().getPrivate());
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** One process. */
    final class SimulatedNode implements CertificateManager.Host, AcmePeers, AcmeCa {
        final Map<String, X509Certificate> served = new HashMap<>();
        final CertificateManager manager;
        /** Nodes hear each other only on the same side. */
        int side;

        /** Whether it does nothing, while its last report stays. */
        boolean stalled;

        private final String name;
        private @Nullable PeerReport published;
        private @Nullable PeerReport delivered;
        /** With the times at which they end. */
        private final Map<FutureTask<?>, Long> tasks = new LinkedHashMap<>();

        private SimulatedNode(String name, URI ca, StateDirectory state) {
            this.name = name;
            CertificateTable table = new CertificateTable(
                    new AcmeFiles(state, ca),
                    (site, certificate) ->
                            served.compute(site, (unused, old) -> certificate == null ? null : certificate.leaf()),
                    nowMillis);
            manager = new CertificateManager(this, this, ca, table, this, new OrderCounters(), random, nowMillis);
        }

        Renewal renewal() {
            return manager.table().get("a.test").renewal();
        }

        boolean ordering() {
            return !tasks.isEmpty();
        }

        private void turn() {
            tasks.forEach((task, endMillis) -> {
                if (nowMillis >= endMillis) {
                    task.run();
                }
            });
            tasks.keySet().removeIf(FutureTask::isDone);
            manager.turn(nowMillis);
        }

        @Override
        public String nodeName() {
            return name;
        }

        @Override
        public boolean serving() {
            return true;
        }

        @Override
        public Set<String> wantedNames() {
            return names;
        }

        @Override
        public void answer(Set<Challenge> challenges) {}

        @Override
        public <T> Future<T> run(Callable<T> work) {
            FutureTask<T> next = new FutureTask<>(work);
            tasks.put(
                    next,
                    nowMillis
                            + (delays.isEmpty()
                                    ? REQUEST_MILLIS
                                    : delays.remove().toMillis()));
            return next;
        }

        @Override
        public void wake() {}

        @Override
        public Map<String, PeerReport> reports() {
            Map<String, PeerReport> reports = new TreeMap<>();
            nodes.forEach((other, node) -> {
                if (!other.equals(name) && node.side == side && node.delivered != null) {
                    reports.put(other, node.delivered);
                }
            });
            return reports;
        }

        @Override
        public void publish(@Nullable PeerReport report) {
            try {
                if (!Objects.equals(report, published)) {
                    published = report == null ? null : PeerReport.decode(ByteBuffer.wrap(report.encode()));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public String order(OrderRequest request, Consumer<AccountKey> registered, Consumer<Challenge> present)
                throws OrderException {
            orders.add(new SeenOrder(name, nowMillis, request));
            if (accountUrl != null && request.account().url() == null) {
                registered.accept(request.account().withUrl(accountUrl));
            }
            OrderException failed = failure.apply(name);
            if (failed != null) {
                throw failed;
            }
            return "https://ca.test/order/" + orders.size();
        }

        @Override
        public Progress poll(String site, AccountKey account, PendingOrder order) {
            polls.add(order);
            return waiting == null ? new Done(issue(site)) : waiting;
        }

        @Override
        public @Nullable Window renewalWindow(AccountKey account, X509Certificate certificate) {
            return window;
        }
    }
}
