package io.millrace.proxy.feature.acme;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.feature.gtm.NodeGtm;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.WallClock;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link CertificateManager} on a node: a turn every second and after each event, on {@code millrace-acme}.
 *
 * <p>Threading: any thread but a worker.
 */
@NullMarked
final class AcmeRuntime implements CertificateManager.Host {
    private static final Logger LOG = LoggerFactory.getLogger(AcmeRuntime.class);
    private static final long TURN_MILLIS = 1_000;
    /** How long a starting node waits for the first reports of its peers. */
    private static final long REPORTS_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** What the last turn has left. */
    record View(List<Renewal> renewals, @Nullable String storeProblem) {}

    private final NodeContext node;
    private final StateDirectory stateDirectory;
    private final HttpChallenges http;
    private final OrderCounters counters;
    private final CertificateAlarms alarms;
    private final AcmePeers peers;
    private final AlpnCertificates alpn = new AlpnCertificates();
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-acme");
    private final ExecutorService client =
            OnDemandThread.pool("millrace-acme-client", CaRequests.MAX_RUNNING, CaRequests.MAX_RUNNING);
    private final AtomicBoolean turnQueued = new AtomicBoolean();

    private AcmeConfig config;
    private CertificateManager manager;
    private boolean active;
    private boolean closed;
    private volatile View view = new View(List.of(), null);

    /** Orders nothing before {@link #activate}. */
    AcmeRuntime(
            NodeContext node,
            StateDirectory stateDirectory,
            AcmeConfig config,
            HttpChallenges http,
            OrderCounters counters,
            CertificateAlarms alarms) {
        this.node = node;
        this.stateDirectory = stateDirectory;
        this.http = http;
        this.counters = counters;
        this.alarms = alarms;
        this.peers = node.decisions().clusterHasTls()
                ? new ClusterPeers(node.decisions().store().shared())
                : AcmePeers.NONE;
        this.config = config;
        this.manager = newManager(config);
    }

    private CertificateManager newManager(AcmeConfig next) {
        AcmeFiles files = new AcmeFiles(stateDirectory, next.directory());
        CertificateTable table = new CertificateTable(files, node.certificates()::put, now());
        return new CertificateManager(
                this, peers, next.directory(), table, authority(next), counters, new SecureRandom(), now());
    }

    private AcmeCa authority(AcmeConfig next) {
        return new AcmeClient(
                next,
                node.http(),
                name -> DnsDelegation.textOwner(
                        name, NodeGtm.active(node), node.active().config().names()));
    }

    private static long now() {
        return WallClock.source().millis();
    }

    /** Takes the settings of a configuration that has become active. */
    synchronized void activate(AcmeConfig next) {
        if (!next.directory().equals(config.directory())) {
            // The next manager would not know of a name that the same reload removes.
            manager.table().want(wantedNames(), now());
            manager.close(now());
            manager = newManager(next);
        } else if (!next.equals(config)) {
            manager.use(authority(next));
        }
        config = next;
        if (!active) {
            active = true;
            var unused = thread.scheduleWithFixedDelay(this::turn, TURN_MILLIS, TURN_MILLIS, TimeUnit.MILLISECONDS);
        }
        turn();
    }

    synchronized void turn() {
        if (closed) {
            return;
        }
        try {
            manager.turn(now());
            view = new View(manager.table().renewals(), manager.table().storeProblem());
            if (serving()) {
                alarms.follow(view, now());
            }
        } catch (RuntimeException | LinkageError bug) {
            LOG.error("acme: internal error", bug);
        }
        notifyAll();
    }

    /** Waits until this node has the certificates of its peers, so that its first clients get them. */
    synchronized void awaitPeers(Duration longest) throws InterruptedException {
        long beganNanos = NanoClock.now();
        while (manager.table().owned()) {
            long waitedNanos = NanoClock.now() - beganNanos;
            boolean mayGetSome = waitedNanos < REPORTS_WAIT_NANOS
                    && peers.anySilent()
                    && view.renewals().stream().anyMatch(each -> !each.validAt(now()));
            if (waitedNanos >= longest.toNanos() || (manager.table().needed().isEmpty() && !mayGetSome)) {
                return;
            }
            TimeUnit.NANOSECONDS.timedWait(this, REPORTS_WAIT_NANOS / 4);
            wake();
        }
    }

    /** Has a name ordered as soon as the CA allows. */
    synchronized void renew(String name) {
        manager.renew(name, now());
        turn();
    }

    View view() {
        return view;
    }

    @Override
    public String nodeName() {
        return node.decisions().store().node();
    }

    @Override
    public synchronized boolean serving() {
        return active && node.serving();
    }

    @Override
    public Set<String> wantedNames() {
        return node.certificates().wanted();
    }

    @Override
    public void answer(Set<Challenge> challenges) {
        http.answer(ofType(challenges, Challenge.Type.HTTP_01));
        try {
            node.part(NodeGtm.class)
                    .serveText(ofType(challenges, Challenge.Type.DNS_01).stream()
                            .collect(Collectors.groupingBy(
                                    Challenge::name, Collectors.mapping(Challenge::value, Collectors.toList()))));
            node.certificates().answer(alpn.of(ofType(challenges, Challenge.Type.TLS_ALPN_01)));
        } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
            LOG.error("acme: cannot answer a challenge: {}", e.toString());
        }
    }

    private static List<Challenge> ofType(Set<Challenge> challenges, Challenge.Type type) {
        return challenges.stream().filter(challenge -> challenge.type() == type).toList();
    }

    @Override
    public <T> Future<T> run(Callable<T> task) {
        FutureTask<T> result = new FutureTask<>(task);
        client.execute(() -> {
            result.run();
            wake();
        });
        return result;
    }

    @Override
    public void wake() {
        if (turnQueued.compareAndSet(false, true)) {
            thread.execute(() -> {
                turnQueued.set(false);
                turn();
            });
        }
    }

    /** The listeners keep the certificates that they have, for their last clients. */
    synchronized void close() {
        closed = true;
        manager.close(now());
        thread.shutdown();
        client.shutdownNow();
    }
}
