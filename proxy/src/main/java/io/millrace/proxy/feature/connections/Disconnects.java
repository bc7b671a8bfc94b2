package io.millrace.proxy.feature.connections;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Scoped;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.decision.ClusterCall;
import io.millrace.proxy.control.decision.ClusterCall.NoReply;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.feature.forwarding.KernelFlows;
import io.millrace.proxy.net.loop.ConnectionIds;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Ends connections on this node or on all. Nothing is stored, so a node that misses the call keeps its connections. */
@NullMarked
final class Disconnects implements FeaturePart, UpgradePart {

    /** Within the time that a cluster call has. */
    private static final long WAIT_MILLIS = 1_000;

    private static final StateMessage<Query> TO_OLD_PROCESS = new StateMessage<>("disconnect/1", Query.class);

    /** Which connections to end. It needs a client, an endpoint, both, or an ID. */
    record Disconnect(
            @JsonPropertyDescription(Selection.CLIENT + "; may be missing") @Nullable
            String client,

            @JsonPropertyDescription(Selection.ENDPOINT + "; may be missing") @Nullable
            String endpoint,

            @JsonPropertyDescription("One connection that this node has listed; may be missing") @Nullable
            Long id,

            @JsonPropertyDescription("Reason for the log and events; may be missing") @Nullable
            String reason,

            @JsonPropertyDescription(Scoped.DESCRIPTION) @Nullable
            OverrideScope scope) {}

    /** The connections and flows that were ended. */
    record Disconnected(
            @JsonPropertyDescription("The sum over the nodes")
            int ended,

            OverrideScope scope,
            List<EndedOnNode> nodes,

            @JsonPropertyDescription("Nodes that have not confirmed it, and may still have such connections")
            List<UnconfirmedDisconnect> missing,

            @JsonPropertyDescription("Whether other nodes of the cluster keep such connections")
            boolean thisNodeOnly) {}

    /** The count of one node. */
    record EndedOnNode(String node, int ended) {}

    /** A node without a count. */
    record UnconfirmedDisconnect(String node, String reason) {}

    record Query(long id, @Nullable String client, @Nullable String endpoint, String by) {
        Selection selection() throws Problem {
            return Selection.of(id, null, client, endpoint);
        }

        /** For a query that its sender has checked. */
        Selection checkedSelection() {
            try {
                return selection();
            } catch (Problem unreadable) {
                throw new IllegalArgumentException(unreadable);
            }
        }
    }

    /** A count is null if it was not confirmed in time. */
    record Reply(@Nullable Integer ended, @Nullable Integer endedInOldProcess, boolean configured) {}

    private final NodeContext node;
    private final ClusterCall<Query, Reply> calls;
    private final LongAdder ended = new LongAdder();

    Disconnects(NodeContext node) {
        this.node = node;
        this.calls = node.decisions().calls().register("disconnect/1", Query.class, Reply.class, this::endHere);
    }

    Disconnected disconnect(Call call) throws Problem {
        Disconnect body = call.body(Disconnect.class);
        boolean byId = body.id() != null;
        if (byId == (body.client() != null || body.endpoint() != null)) {
            throw Selection.refused((byId ? "an ID with another filter" : "no filter")
                    + " (expected: a client, an endpoint, or an ID)");
        }
        long id = Objects.requireNonNullElse(body.id(), ConnectionIds.NONE);
        if (byId && (id <= ConnectionIds.NONE || body.scope() == OverrideScope.CLUSTER)) {
            throw Selection.refused("ID " + id + " (expected: one that this node has listed, without scope cluster)");
        }
        String by = Steering.origin(call, body.reason()).toString();
        Query query = new Query(id, body.client(), body.endpoint(), by);
        Selection selection = query.selection();
        Decisions decisions = node.decisions().store();
        OverrideScope scope;
        try {
            scope = byId ? OverrideScope.NODE : decisions.scope(body.scope());
        } catch (DecisionRefusedException refused) {
            throw new Problem(HttpResponseStatus.CONFLICT, refused.getMessage());
        }
        boolean local = scope == OverrideScope.NODE;
        ClusterCall.Replies<Reply> replies = calls.ask(local ? Set.of(decisions.node()) : calls.nodes(), query);
        List<EndedOnNode> nodes = new ArrayList<>();
        List<UnconfirmedDisconnect> missing = new ArrayList<>();
        replies.missing().forEach((name, why) -> missing.add(new UnconfirmedDisconnect(name, why.text())));
        replies.byNode().forEach((name, reply) -> {
            if (reply.ended() == null) {
                missing.add(new UnconfirmedDisconnect(name, NoReply.TIMEOUT.text()));
            } else {
                nodes.add(new EndedOnNode(
                        name, reply.ended() + Objects.requireNonNullElse(reply.endedInOldProcess(), 0)));
            }
            if (reply.endedInOldProcess() == null) {
                missing.add(new UnconfirmedDisconnect(name, "the old process of its upgrade did not reply"));
            }
        });
        int total = nodes.stream().mapToInt(EndedOnNode::ended).sum();
        if (total == 0
                && missing.isEmpty()
                && replies.byNode().values().stream().noneMatch(Reply::configured)) {
            throw selection.notFound();
        }
        return new Disconnected(total, scope, nodes, missing, local && !byId && decisions.inCluster());
    }

    private Reply endHere(Query query) {
        Selection selection = query.checkedSelection();
        ConnectionFilter filter = selection.filter();
        boolean byId = query.id() != ConnectionIds.NONE;
        CompletableFuture<Integer> none = CompletableFuture.completedFuture(0);
        CompletableFuture<Integer> forwarded = byId
                ? none
                : node.parts(KernelFlows.class).getFirst().end(filter.client(), selection.pool(), selection.endpoint());
        CompletableFuture<Integer> draining = node.inheritance()
                .oldProcess()
                .filter(_ -> !byId)
                .map(old -> old.endConnections(TO_OLD_PROCESS.of(query)))
                .orElse(none);
        var here = inTime(filter.disconnect(node.workers())
                .thenCombine(forwarded, (relayed, inKernel) -> record(selection, relayed + inKernel, query.by())));
        var inOldProcess = inTime(draining.thenApply(count -> record(selection, count, query.by()))
                .exceptionally(_ -> null));
        return new Reply(here.join(), inOldProcess.join(), selection.isConfigured(node.active()));
    }

    private static CompletableFuture<@Nullable Integer> inTime(CompletableFuture<Integer> count) {
        return count.copy().completeOnTimeout(null, WAIT_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public Optional<Integer> endConnections(TransferMessage request) {
        return TO_OLD_PROCESS
                .read(request)
                .map(query -> query.checkedSelection()
                        .filter()
                        .disconnect(node.workers())
                        .join());
    }

    private int record(Selection selection, int count, String by) {
        if (count > 0) {
            ended.add(count);
            node.health()
                    .record(new Change(
                            Kind.CONNECTIONS_ENDED,
                            "node:connections",
                            selection.describe(),
                            count + " open",
                            "ended",
                            List.of(Cause.seen("disconnected by " + by)),
                            Times.UNKNOWN));
        }
        return count;
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        return Map.of(
                this,
                metrics -> metrics.counter(
                        "millrace.admin.disconnected",
                        "Connections and flows that ctl disconnect has ended",
                        Tags.empty(),
                        ended,
                        LongAdder::sum));
    }
}
