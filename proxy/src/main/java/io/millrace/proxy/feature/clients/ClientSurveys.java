package io.millrace.proxy.feature.clients;

import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.schema.Durations;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.SparseEvents;
import io.millrace.proxy.control.decision.ClusterCall;
import io.millrace.proxy.feature.clients.NodeCounts.Finish;
import io.millrace.proxy.feature.clients.NodeCounts.Reply;
import io.millrace.proxy.feature.clients.NodeCounts.Start;
import io.millrace.proxy.feature.clients.TopClients.UncountedNode;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.traffic.tap.ClientTable;
import io.millrace.proxy.traffic.tap.ClientTraffic.Order;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The calls of {@code GET /clients}: each starts a count on all nodes, and later adds up their results.
 *
 * <p>Threading: the admin loop starts a call, and its own thread does the rest.
 */
@NullMarked
final class ClientSurveys implements FeaturePart {

    private static final Logger LOG = LoggerFactory.getLogger(ClientSurveys.class);
    private static final int DEFAULT_LIMIT = 20;
    private static final int MAX_LIMIT = 100;

    /** Covers the waits for silent peers of all calls, which share one thread. */
    private static final Duration GRACE = Duration.ofSeconds(15);

    /** Also for a caller that leaves: the start and the end of a count each visit all connections. */
    private static final long MIN_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final NodeContext node;
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-clients");
    private final Semaphore free = new Semaphore(NodeCounts.MAX_COUNTS);
    private final NodeCounts counts;
    private final SparseEvents events;
    private final ClusterCall<Start, Reply> starts;
    private final ClusterCall<Finish, Reply> finishes;

    ClientSurveys(NodeContext node) {
        this.node = node;
        events = new SparseEvents(change -> node.health().record(change));
        counts = new NodeCounts(node::workers, thread);
        starts = node.decisions().calls().register("clients-start/1", Start.class, Reply.class, counts::start);
        finishes = node.decisions().calls().register("clients-finish/1", Finish.class, Reply.class, counts::finish);
    }

    Answer start(Call call) throws Problem {
        Survey survey = new Survey(call);
        if (!free.tryAcquire()) {
            throw new Problem(HttpResponseStatus.SERVICE_UNAVAILABLE, NodeCounts.BUSY);
        }
        survey.after(0, survey::start);
        return new Answer.Waiting(survey.response);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A failed step completes the response.
    private final class Survey {
        final CompletableFuture<Answer> response = new CompletableFuture<>();
        private final long id = Seeds.next();
        private final SortedMap<String, String> missing = new TreeMap<>();
        private final Duration duration;
        private final Order by;
        private final int limit;
        private final boolean thisNodeOnly;
        private final String caller;
        private Set<String> counting = Set.of();
        private long startNanos;
        private boolean ended;

        Survey(Call call) throws Problem {
            Duration asked =
                    Durations.parseOrNull(call.query().containsKey("for") ? call.text("for") : "10s", "1s", "1m");
            if (asked == null) {
                throw new Problem(HttpResponseStatus.BAD_REQUEST, "for (expected: a duration 1s..1m such as 10s)");
            }
            duration = asked;
            by = call.word("by", Order.class, Order.REQUESTS);
            limit = call.number("limit", DEFAULT_LIMIT, MAX_LIMIT);
            thisNodeOnly = call.word("scope", OverrideScope.class, OverrideScope.CLUSTER) != OverrideScope.CLUSTER;
            caller = call.caller().toString();
        }

        void after(long delayNanos, Runnable step) {
            Runnable guarded = () -> {
                try {
                    step.run();
                } catch (RuntimeException bug) {
                    LOG.error("a count of clients has failed", bug);
                    tryEnd();
                    refuse("the count has failed; see the node's log");
                }
            };
            thread.schedule(guarded, delayNanos, TimeUnit.NANOSECONDS);
        }

        void start() {
            startNanos = NanoClock.now();
            Set<String> nodes = thisNodeOnly ? Set.of(node.decisions().store().node()) : starts.nodes();
            Start query = new Start(id, by, duration.plus(GRACE).toMillis(), caller);
            counting = succeeded(starts.ask(nodes, query)).keySet();
            after(counting.isEmpty() ? 0 : startNanos + duration.toNanos() - NanoClock.now(), this::finish);
            // The connection completes the response when its client leaves.
            response.thenRun(() -> after(startNanos + MIN_NANOS - NanoClock.now(), this::finish));
        }

        /** The replies without a problem. The other nodes become {@link #missing}. */
        private SortedMap<String, Reply> succeeded(ClusterCall.Replies<Reply> replies) {
            replies.missing().forEach((name, why) -> missing.put(name, why.text()));
            replies.byNode().forEach((name, reply) -> {
                if (reply.problem() != null) {
                    missing.put(name, reply.problem());
                }
            });
            replies.byNode().keySet().removeAll(missing.keySet());
            return replies.byNode();
        }

        private boolean tryEnd() {
            if (ended) {
                return false;
            }
            ended = true;
            free.release();
            return true;
        }

        private void finish() {
            if (!tryEnd()) {
                return;
            }
            double seconds = Math.round((NanoClock.now() - startNanos) / 1e8) / 10.0;
            SortedMap<String, Reply> replies = succeeded(finishes.ask(counting, new Finish(id)));
            if (!node.serving()) {
                refuse("the node is starting, stopping or was upgraded; count again");
            } else if (replies.isEmpty()) {
                refuse("node " + missing.firstKey() + ": "
                        + missing.firstEntry().getValue());
            } else {
                events.accept(new Change(
                        Kind.CLIENTS_COUNTED,
                        "node:admin",
                        String.join(", ", replies.keySet()),
                        "counting",
                        "counted",
                        List.of(Cause.seen("for " + seconds + " s, by " + caller)),
                        Times.UNKNOWN));
                response.complete(Answer.json(report(replies, seconds)));
            }
        }

        private void refuse(String why) {
            response.complete(Answer.of(new Problem(HttpResponseStatus.SERVICE_UNAVAILABLE, why)));
        }

        private TopClients report(SortedMap<String, Reply> replies, double seconds) {
            ClientTable sum = new ClientTable(by);
            replies.values().forEach(reply -> sum.merge(Objects.requireNonNull(reply.top())));
            ClientTable.Top top = sum.top(limit);
            return new TopClients(
                    by,
                    seconds,
                    top.total(),
                    top.clients().stream().filter(client -> by.of(client) > 0).toList(),
                    top.undercount(),
                    List.copyOf(replies.keySet()),
                    missing.entrySet().stream()
                            .map(each -> new UncountedNode(each.getKey(), each.getValue()))
                            .toList(),
                    node.active().forwardingNoteOrNull(listener -> true));
        }
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        return Map.of(
                this,
                metrics -> metrics.gauge(
                        "millrace.clients.counts.active",
                        "Running counts of ctl clients",
                        Tags.empty(),
                        counts,
                        NodeCounts::size));
    }

    @Override
    public void close() {
        thread.shutdown();
    }
}
