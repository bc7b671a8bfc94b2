package io.millrace.proxy.node.admin;

import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.outlier.Traffic;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.ReportTopic;
import io.millrace.proxy.control.report.TargetReport;
import io.millrace.proxy.control.store.VersionedJson;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks all nodes what some endpoints have in flight and how their health checks end, and replies to such queries.
 * Nodes exchange nothing until one asks, so a count is never older than its query.
 *
 * <p>Threading: any thread that may wait. Limits: {@value #MAX_MESSAGES} messages wait to be handled. Further ones
 * are dropped, and the next round repeats their queries.
 */
@NullMarked
final class TargetSurvey {

    private static final Logger LOG = LoggerFactory.getLogger(TargetSurvey.class);

    private static final ReportTopic TOPIC = new ReportTopic(15);
    private static final int MAX_MESSAGES = 256;
    private static final Executor HANDLER = OnDemandThread.sharedPool("millrace-admin-survey", 1, MAX_MESSAGES);
    private static final int MAX_NAMES = 20;
    private static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** A node that has not replied within this time is reported as unknown. */
    private static final long REPLY_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** The endpoints to report on; null matches all. {@code health} also asks for their check results. */
    record Query(
            @Nullable String pool,
            @Nullable String zone,
            @Nullable String endpoint,
            boolean health) {}

    /** A query, or the reply to the query with the same id. */
    record Message(long id, @Nullable Query query, @Nullable TargetReport reply) {
        static final VersionedJson<Message> FORMAT = new VersionedJson<>(1, Message.class);
    }

    private final NodeContext node;
    private final Decisions decisions;
    private final Map<Long, BlockingQueue<TargetReport>> inboxes = new ConcurrentHashMap<>();

    /** Starts at the clock, so that a reply to an earlier process matches no query. */
    private final AtomicLong ids = new AtomicLong(NanoClock.now());

    TargetSurvey(NodeContext node) {
        this.node = node;
        this.decisions = node.decisions().store();
        decisions.shared().messages().listen(TOPIC.number(), this::onMessage);
    }

    /** One report for each node, by name. A node is asked again until its checks have finished, or time is up. */
    List<TargetReport> ask(Query query, long deadlineNanos) throws InterruptedException {
        Map<String, TargetReport> reports = new TreeMap<>();
        Set<String> awaited = new HashSet<>(Set.of(decisions.node()));
        decisions.shared().confirmations(List.of()).forEach((peer, confirmation) -> {
            reports.put(peer, TargetReport.unknown(peer));
            if (confirmation != Confirmation.UNREACHABLE) {
                awaited.add(peer);
            }
        });
        long id = ids.incrementAndGet();
        long silentNanos = NanoClock.now() + REPLY_NANOS;
        BlockingQueue<TargetReport> inbox = new LinkedBlockingQueue<>(MAX_MESSAGES);
        inboxes.put(id, inbox);
        try {
            do {
                for (String name : awaited) {
                    if (name.equals(decisions.node())) {
                        inbox.offer(report(query));
                    } else {
                        send(name, new Message(id, query, null));
                    }
                }
                long roundEndNanos = NanoClock.now() + ROUND_NANOS;
                while (!awaited.isEmpty()) {
                    TargetReport reply = inbox.poll(roundEndNanos - NanoClock.now(), TimeUnit.NANOSECONDS);
                    if (reply == null) {
                        break;
                    }
                    if (awaited.contains(reply.node())) {
                        reports.put(reply.node(), reply);
                        if (reply.checking().isEmpty()) {
                            awaited.remove(reply.node());
                        }
                    }
                }
                if (NanoClock.now() - silentNanos >= 0) {
                    awaited.removeIf(name -> TargetReport.unknown(name).equals(reports.get(name)));
                }
            } while (!awaited.isEmpty() && NanoClock.now() - deadlineNanos < 0);
        } finally {
            inboxes.remove(id);
        }
        return List.copyOf(reports.values());
    }

    private TargetReport report(Query query) {
        String name = query.pool() == null ? null : node.decisions().overrides().localName(query.pool());
        List<Pool> pools = node.active().pools().stream()
                .filter(pool -> matches(name, pool.name()))
                .toList();
        if (name != null && pools.isEmpty()) {
            // It may serve the same endpoints under a name that no rename links to this one.
            return TargetReport.unknown(decisions.node());
        }
        List<Endpoint> endpoints = pools.stream()
                .flatMap(pool -> pool.endpoints().stream())
                .filter(each -> matches(query.zone(), each.identity().zone())
                        && matches(query.endpoint(), each.identity().hostAndPort()))
                .toList();
        long inFlight = endpoints.stream().mapToLong(Endpoint::inFlight).sum();
        Map<Traffic, Health> health = query.health()
                ? node.health()
                        .settledHealth(endpoints.stream().map(Endpoint::traffic).toList())
                : Map.of();
        return new TargetReport(
                decisions.node(),
                inFlight,
                names(endpoints, health, Health.DOWN),
                names(endpoints, health, Health.UNKNOWN));
    }

    private static boolean matches(@Nullable String wanted, String name) {
        return wanted == null || wanted.equals(name);
    }

    private static List<String> names(List<Endpoint> endpoints, Map<Traffic, Health> health, Health wanted) {
        return endpoints.stream()
                .filter(each -> health.get(each.traffic()) == wanted)
                .limit(MAX_NAMES)
                .map(each -> each.identity().pool() + "/" + each.identity().hostAndPort())
                .toList();
    }

    private void send(String peer, Message message) {
        decisions.shared().messages().send(peer, TOPIC.number(), Message.FORMAT.write(message));
    }

    /** Called by the replication thread, which must not wait for the health loop. */
    private void onMessage(String peer, byte[] content) {
        try {
            Message message = Message.FORMAT.read(content);
            HANDLER.execute(() -> handle(peer, message));
        } catch (IOException | RejectedExecutionException dropped) {
            LOG.debug("dropped a message of node {}: {}", peer, dropped.getMessage());
        }
    }

    private void handle(String peer, Message message) {
        BlockingQueue<TargetReport> inbox = inboxes.get(message.id());
        if (message.query() != null) {
            send(peer, new Message(message.id(), null, report(message.query())));
        } else if (message.reply() != null && inbox != null) {
            inbox.offer(message.reply());
        }
    }
}
