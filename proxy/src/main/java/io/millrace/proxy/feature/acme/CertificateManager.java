package io.millrace.proxy.feature.acme;

import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.net.tls.KeyedChain;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gets and renews a node's certificates from one CA, together with its peers. All work happens in {@link #turn}, which
 * never waits for the CA or a peer. An order has two steps: the validation of its name, and the polls of a
 * {@link PendingOrder}.
 *
 * <p>Before it orders, a node writes the attempt into the name's {@link Renewal} and gives that a moment to spread. Of
 * two nodes that did so at once, the merge keeps one attempt, and only its author goes on.
 *
 * <p>Threading: one thread at a time. Time: the wall clock, as an argument.
 */
@NullMarked
final class CertificateManager {
    private static final Logger LOG = LoggerFactory.getLogger(CertificateManager.class);
    private static final long SPREAD_MILLIS = 1_000;
    /** A node that cannot store its back-off waits this long, so that a restart loop orders nothing. */
    private static final long UNSTORED_WAIT_MILLIS = TimeUnit.HOURS.toMillis(1);

    /** How long a node waits for a certificate that a peer has announced, before it orders its own. */
    private static final long TRANSFER_WAIT_MILLIS = TimeUnit.MINUTES.toMillis(10);

    /** A shorter wait for a certificate is not reported. */
    private static final long USUAL_ISSUE_MILLIS = 10_000;

    /** The rest of the node. */
    interface Host {
        String nodeName();

        /** Whether its listeners can answer a challenge, and will for a while. */
        boolean serving();

        Set<String> wantedNames();

        /** Answers exactly these challenges from now on. */
        void answer(Set<Challenge> challenges);

        /** Runs a task that blocks on another thread, and then a turn. Cancelling the result interrupts the task. */
        <T> Future<T> run(Callable<T> task);

        /** Asks for a turn soon. Threading: any. */
        void wake();
    }

    /** A challenge of this node's order, and the signal that all nodes answer it. */
    private record Presented(Challenge challenge, CountDownLatch answered) {}

    private final Host host;
    private final AcmePeers peers;
    private final String directory;
    private final CertificateTable table;
    private final RandomGenerator random;
    private final OrderCounters counters;

    /** Since when this node has waited for each certificate that a peer has announced. */
    private final Map<String, Long> neededSinceMillis = new HashMap<>();

    private final CaRequests requests;

    /** By name. The threads of the orders write this and {@link #registered}. */
    private final Map<String, Presented> presented = new ConcurrentHashMap<>();

    private final AtomicReference<@Nullable AccountKey> registered = new AtomicReference<>();

    private AcmeCa authority;
    private final long unstoredFromMillis;

    /** The names that an operator has asked for, which need not wait for that time. */
    private final Set<String> requested = new HashSet<>();

    private long ableSinceMillis;
    private Set<Challenge> answered = Set.of();
    /** The attempt that this node has written, until its order starts. */
    private @Nullable Renewal claim;

    private long claimedMillis;

    CertificateManager(
            Host host,
            AcmePeers peers,
            URI directory,
            CertificateTable table,
            AcmeCa authority,
            OrderCounters counters,
            RandomGenerator random,
            long nowMillis) {
        this.host = host;
        this.requests = new CaRequests(host);
        this.peers = peers;
        this.directory = directory.toString();
        this.table = table;
        this.authority = authority;
        this.counters = counters;
        this.random = random;
        this.unstoredFromMillis = nowMillis + UNSTORED_WAIT_MILLIS;
        this.ableSinceMillis = nowMillis;
    }

    CertificateTable table() {
        return table;
    }

    /** Uses other settings for the same CA from the next request on. */
    void use(AcmeCa next) {
        authority = next;
    }

    /**
     * Has a name ordered as soon as the CA allows. An operator's request is no restart loop, so it needs no stored
     * back-off.
     */
    void renew(String name, long nowMillis) {
        table.change(name, renewal -> renewal.hurried(host.nodeName(), nowMillis));
        requested.add(name);
    }

    void turn(long nowMillis) {
        Map<String, PeerReport> all = peers.reports();
        Map<String, PeerReport> sameCa = new TreeMap<>(all);
        sameCa.values().removeIf(report -> !report.directory().equals(directory));
        table.want(host.wantedNames(), nowMillis);
        finishRequests(nowMillis);
        table.merge(sameCa, nowMillis);
        neededSinceMillis.keySet().retainAll(table.needed().keySet());
        table.needed().keySet().forEach(name -> neededSinceMillis.putIfAbsent(name, nowMillis));
        table.flush();
        boolean able = host.serving() && table.owned() && (mayOrderAll(nowMillis) || !requested.isEmpty());
        if (!able) {
            ableSinceMillis = nowMillis;
        }
        if (host.serving() && table.owned()) {
            table.toPoll(nowMillis)
                    .filter(each -> !requests.has(each.renewal().name()))
                    .limit(requests.freePolls())
                    .toList()
                    .forEach(each -> poll(each, nowMillis));
        }
        if (claim == null && able && requests.mayStart(mayOverlap(), nowMillis)) {
            beginNext(new OrderQueue(host.nodeName(), sameCa, ableSinceMillis), nowMillis);
        } else if (claim != null && (sameCa.isEmpty() || Math.abs(nowMillis - claimedMillis) >= SPREAD_MILLIS)) {
            order(claim, able && !awaitsPeer(claim.name(), nowMillis), nowMillis);
        }
        Map<String, Presented> own = Map.copyOf(presented);
        answerChallenges(own.values(), all.values());
        publish(able, own, sameCa.values());
    }

    /** Orders that overlap need a registered account. */
    private boolean mayOverlap() {
        return table.account().url() != null;
    }

    private boolean mayOrderAll(long nowMillis) {
        return table.storeProblem() == null || nowMillis >= unstoredFromMillis;
    }

    private boolean awaitsPeer(String name, long nowMillis) {
        Long sinceMillis = neededSinceMillis.get(name);
        return sinceMillis != null && nowMillis - sinceMillis < TRANSFER_WAIT_MILLIS;
    }

    private void beginNext(OrderQueue queue, long nowMillis) {
        List<Renewal> renewals = table.renewals().stream()
                .filter(each ->
                        !requests.has(each.name()) && table.get(each.name()).order() == null)
                .filter(each -> !awaitsPeer(each.name(), nowMillis))
                .filter(each -> mayOrderAll(nowMillis) || requested.contains(each.name()))
                .toList();
        Renewal due = queue.next(renewals.stream(), each -> each.dueMillis(nowMillis), nowMillis);
        if (due != null) {
            table.change(due.name(), renewal -> renewal.begun(host.nodeName(), nowMillis));
            table.flush();
            claim = table.get(due.name()).renewal();
            claimedMillis = nowMillis;
            host.wake();
            return;
        }
        Renewal unasked = queue.next(renewals.stream(), each -> each.askMillis(nowMillis), nowMillis);
        if (unasked != null) {
            askForWindow(table.get(unasked.name()), nowMillis);
        }
    }

    private void order(Renewal claimed, boolean able, long beganMillis) {
        claim = null;
        String name = claimed.name();
        NameState state = table.get(name);
        if (!able || !state.renewal().equals(claimed)) {
            host.wake();
            return;
        }
        requested.remove(name);
        LOG.info("acme: ordering a certificate for {}", name);
        KeyedChain old = state.certificate();
        AcmeCa.OrderRequest order = new AcmeCa.OrderRequest(
                name,
                table.account(),
                old == null ? null : old.leaf(),
                claimed.backoff().refusals() - 1);
        AcmeCa ca = authority;
        requests.start(
                name,
                CaRequests.Kind.ORDER,
                beganMillis,
                () -> {
                    String url = ca.order(order, registered::set, challenge -> present(name, challenge));
                    return nowMillis -> onValidated(claimed, url, nowMillis);
                },
                failure -> nowMillis -> onFailed(claimed, failure, nowMillis));
    }

    private void onValidated(Renewal claimed, String url, long nowMillis) {
        NameState state = table.get(claimed.name());
        if (state.renewal().hasCertificateOf(claimed)) {
            keep(state, PendingOrder.withNewKey(url, state.renewal().backoff().attempts(), nowMillis), null);
        }
    }

    private void keep(NameState state, PendingOrder order, @Nullable String reason) {
        table.put(state.with(state.renewal().awaiting(order, reason, host.nodeName()))
                .withOrder(order));
    }

    private void poll(NameState state, long beganMillis) {
        String name = state.renewal().name();
        PendingOrder order = Objects.requireNonNull(state.order());
        AccountKey account = table.account();
        AcmeCa ca = authority;
        requests.start(
                name,
                CaRequests.Kind.POLL,
                beganMillis,
                () -> {
                    AcmeCa.Progress progress = ca.poll(name, account, order);
                    if (progress instanceof AcmeCa.Done done) {
                        Credential credential = Credential.of(done.certificate());
                        return nowMillis -> onIssued(name, credential, done.certificate(), nowMillis);
                    }
                    return nowMillis -> onWaiting(name, order, (AcmeCa.Waiting) progress, nowMillis);
                },
                failure -> nowMillis -> onFailed(state.renewal(), failure, nowMillis));
    }

    private void onWaiting(String name, PendingOrder order, AcmeCa.Waiting waiting, long nowMillis) {
        NameState state = table.get(name);
        if (!order.equals(state.order())) {
            return;
        }
        long ageMillis = Math.abs(nowMillis - order.createdMillis());
        if (ageMillis >= state.renewal().longestOrderMillis()) {
            String why =
                    "gave up after " + TimeUnit.MILLISECONDS.toMinutes(ageMillis) + " minutes: " + waiting.reason();
            onFailed(state.renewal(), new OrderException(why, true, 0), nowMillis);
            return;
        }
        PendingOrder next = order.postponed(waiting.retryAfterMillis(), nowMillis);
        keep(state, next, next.pollMillis() - next.createdMillis() < USUAL_ISSUE_MILLIS ? null : waiting.reason());
        String shown = table.get(name).renewal().backoff().error();
        if (!Objects.equals(shown, state.renewal().backoff().error())) {
            LOG.info("acme: waiting for the certificate for {}: {}", name, shown);
        }
    }

    private void onIssued(String name, Credential credential, KeyedChain certificate, long nowMillis) {
        counters.issued().increment();
        table.put(new NameState(
                table.get(name).renewal().renewed(certificate.leaf(), host.nodeName(), nowMillis),
                credential,
                certificate,
                null));
        LOG.info(
                "acme: got a certificate for {}; it expires on {}",
                name,
                certificate.leaf().getNotAfter().toInstant());
    }

    private void onFailed(Renewal claimed, OrderException failure, long nowMillis) {
        counters.failed().increment();
        // A peer may have renewed it meanwhile.
        if (table.get(claimed.name()).renewal().hasCertificateOf(claimed)) {
            table.change(claimed.name(), renewal -> renewal.failed(failure, host.nodeName(), nowMillis));
            Renewal failed = table.get(claimed.name()).renewal();
            LOG.warn(
                    "acme: no certificate for {}: {}; the next attempt is at {}",
                    claimed.name(),
                    failed.backoff().error(),
                    Words.instant(Instant.ofEpochMilli(failed.dueMillis(nowMillis))));
        }
    }

    private void askForWindow(NameState state, long beganMillis) {
        Renewal asked = state.renewal();
        X509Certificate leaf = Objects.requireNonNull(state.certificate()).leaf();
        AccountKey account = table.account();
        AcmeCa ca = authority;
        requests.start(
                asked.name(),
                CaRequests.Kind.WINDOW,
                beganMillis,
                () -> {
                    AcmeCa.Window window = ca.renewalWindow(account, leaf);
                    return nowMillis -> onWindow(asked, window, nowMillis);
                },
                failure -> {
                    LOG.debug("acme: no renewal information for {}: {}", asked.name(), failure.getMessage());
                    return nowMillis -> onWindow(asked, null, nowMillis);
                });
    }

    private void onWindow(Renewal asked, AcmeCa.@Nullable Window window, long nowMillis) {
        if (table.get(asked.name()).renewal().equals(asked)) {
            table.change(
                    asked.name(), renewal -> renewal.advised(window, random.nextDouble(), host.nodeName(), nowMillis));
        }
    }

    private void finishRequests(long nowMillis) {
        requests.finish(nowMillis);
        presented.keySet().removeIf(name -> !requests.has(name));
        AccountKey account = registered.getAndSet(null);
        if (account != null) {
            table.onRegistered(account);
        }
    }

    /** Runs on the thread of the order. A peer that does not confirm in time is probably out of the CA's reach too. */
    private void present(String name, Challenge challenge) {
        CountDownLatch everywhere = new CountDownLatch(1);
        presented.put(name, new Presented(challenge, everywhere));
        host.wake();
        try {
            if (!everywhere.await(20, TimeUnit.SECONDS)) {
                LOG.warn("acme: not all nodes have confirmed the challenge for {}", challenge.name());
            }
        } catch (InterruptedException cancelled) {
            Thread.currentThread().interrupt();
        }
    }

    private void answerChallenges(Collection<Presented> own, Collection<PeerReport> reports) {
        Set<Challenge> challenges = Stream.concat(
                        own.stream().map(Presented::challenge), reports.stream().flatMap(PeerReport::challenges))
                .collect(Collectors.toSet());
        if (!challenges.equals(answered)) {
            answered = challenges;
            host.answer(challenges);
        }
        for (Presented each : own) {
            if (reports.stream()
                    .allMatch(report ->
                            report.answering().contains(each.challenge().token()))) {
                each.answered().countDown();
            }
        }
    }

    private void publish(boolean able, Map<String, Presented> own, Collection<PeerReport> sameCa) {
        List<String> ordering = new ArrayList<>(requests.names(CaRequests.Kind.ORDER));
        if (claim != null) {
            ordering.add(claim.name());
        }
        ordering.addAll(requests.names(CaRequests.Kind.POLL));
        peers.publish(new PeerReport(
                directory,
                table.account(),
                able,
                table.renewals(),
                answered.stream().map(Challenge::token).collect(Collectors.toSet()),
                Set.copyOf(table.needed().values()),
                table.give(sameCa.stream()
                        .flatMap(report -> report.needs().stream())
                        .collect(Collectors.toSet())),
                new PeerReport.Orders(
                        Set.copyOf(ordering),
                        own.values().stream().map(Presented::challenge).collect(Collectors.toSet()))));
    }

    /** Stores what finished requests have brought, abandons those that run, and leaves the work to the peers. */
    void close(long nowMillis) {
        finishRequests(nowMillis);
        table.flush();
        requests.cancel();
        host.answer(Set.of());
        peers.publish(null);
    }
}
