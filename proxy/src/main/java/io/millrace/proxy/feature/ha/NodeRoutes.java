package io.millrace.proxy.feature.ha;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.control.admin.Scoped;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.admin.Waits;
import io.millrace.proxy.control.decision.ClusterCall.NoReply;
import io.millrace.proxy.control.decision.ClusterCall.Replies;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.ha.DrainProgress.Phase;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@code POST /nodes/{node}}, which drains or restores a node of the cluster. */
@NullMarked
final class NodeRoutes {

    private static final Logger LOG = LoggerFactory.getLogger(NodeRoutes.class);

    /** A request to drain a node, or to undo that. */
    record NodeChange(
            @JsonPropertyDescription("draining; ready clears the override") @Nullable
            String state,

            @JsonPropertyDescription("Reason for /ready, the log and events; may be missing") @Nullable
            String reason,

            @JsonPropertyDescription("Clear the override after this time, such as 30m; never if missing") @Nullable
            String expires,

            @JsonPropertyDescription("true drains a node that is unreachable or has no ready peer, which else gets 422")
            @Nullable
            Boolean force,

            @JsonProperty("wait")
            @JsonPropertyDescription("Respond once the node is drained and idle, or ready; 504 after this time")
            @Nullable
            String waitFor,

            @JsonPropertyDescription("In a cluster, only cluster; may be missing") @Nullable
            OverrideScope scope)
            implements Scoped {}

    /** A node after a change. */
    record ChangedNode(
            @JsonPropertyDescription("Missing if it did not reply") @Nullable
            NodeState node,

            @JsonPropertyDescription("Why it did not reply") List<String> warnings) {}

    private final NodeContext node;

    NodeRoutes(NodeContext node) {
        this.node = node;
    }

    Route route() {
        return Route.post(
                        "/nodes/{node}",
                        "Drain a node, so that its virtual addresses move, or undo that",
                        NodeChange.class,
                        ChangedNode.class,
                        this::change)
                .thatWaits();
    }

    private NodeHa ha() {
        return node.part(NodeHa.class);
    }

    private Answer change(Call call) throws Problem {
        NodeChange change = call.body(NodeChange.class);
        boolean drain = "draining".equalsIgnoreCase(change.state());
        check(change, drain);
        Duration lasting = Steering.lastingOrNull(change.expires());
        Waits.Deadline deadline = Waits.Deadline.of(change.waitFor());
        Origin origin = Steering.origin(call, change.reason());
        String name = call.named("node");
        // A drain outlives its node's membership, and must still be clearable.
        if (!ha().states().nodes().contains(name) && (drain || ha().drains().of(name) == null)) {
            throw new Problem(
                    HttpResponseStatus.NOT_FOUND,
                    "no such node (expected: "
                            + Words.list(List.copyOf(new TreeSet<>(ha().states().nodes()))) + ")");
        }
        Instant until = lasting == null ? null : origin.at().plus(lasting);
        Waits.Step<CompletableFuture<Delivery>> apply =
                () -> drain ? drain(name, Boolean.TRUE.equals(change.force()), origin, until) : restore(name, origin);
        if (deadline == null) {
            return respond(name, apply.run());
        }
        return node.waits().await(deadline, "node " + name, drain ? "the drain stays" : "the drain has ended", () -> {
            CompletableFuture<Delivery> delivery = apply.run();
            return new Waits.Goal(() -> pending(name, drain, delivery), () -> respond(name, delivery));
        });
    }

    private void check(NodeChange change, boolean drain) throws Problem {
        if (!drain && !"ready".equalsIgnoreCase(change.state())) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "state (expected: draining or ready)");
        }
        if (!drain && change.expires() != null) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "expires (expected: none when an override is cleared)");
        }
        if (change.scope() == OverrideScope.NODE && node.decisions().inCluster()) {
            throw new Problem(
                    HttpResponseStatus.BAD_REQUEST, "scope: all nodes must know of a node's drain (expected: cluster)");
        }
    }

    private Replies<NodeState> ask(String name) {
        return ha().states().ask(Set.of(name), new NodeHa.Query());
    }

    private static String describe(String name, NoReply why) {
        return "node " + name + ": " + why.text();
    }

    private CompletableFuture<Delivery> drain(String name, boolean force, Origin origin, @Nullable Instant until)
            throws Problem {
        Replies<NodeState> replies = ask(name);
        NoReply silence = replies.missing().get(name);
        if (silence == NoReply.TOO_OLD) {
            throw new Problem(HttpResponseStatus.CONFLICT, describe(name, silence));
        }
        NodeState state = replies.byNode().get(name);
        boolean alone = state != null && !state.hasSuccessor();
        if (!force && (silence != null || alone)) {
            throw new Problem(
                    HttpResponseStatus.UNPROCESSABLE_ENTITY,
                    silence != null
                            ? describe(name, silence)
                            : "no peer is ready to take over from node " + name + " (expected: an undrained node of"
                                    + " its cluster with the same virtual addresses and working backends)");
        }
        // A force that was not needed must not switch off the protection against a later failure of the peer.
        CompletableFuture<Delivery> delivery = Scoped.make(() -> ha().drains().drain(name, alone, origin, until));
        LOG.info("admin: node {} is draining{}, by {}", name, until == null ? "" : ", until " + until, origin);
        return delivery;
    }

    private CompletableFuture<Delivery> restore(String name, Origin origin) throws Problem {
        CompletableFuture<Delivery> delivery = Scoped.make(() -> ha().drains().clear(name, origin));
        LOG.info("admin: node {} is as configured, by {}", name, origin);
        return delivery;
    }

    private List<String> pending(String name, boolean drain, CompletableFuture<Delivery> delivery) throws Problem {
        delivery.join();
        if (drain != (ha().drains().of(name) != null)) {
            throw new Problem(
                    HttpResponseStatus.CONFLICT,
                    "node " + name + " was " + (drain ? "restored" : "drained") + " meanwhile: "
                            + ha().drains().cause(name));
        }
        Replies<NodeState> replies = ask(name);
        NodeState state = replies.byNode().get(name);
        if (state == null) {
            return warnings(replies);
        }
        String pending;
        if (drain == (state.state() == Phase.IN_SERVICE)) {
            pending = "it does not have the change yet";
        } else if (drain) {
            pending = state.pending();
        } else if (!state.ready()) {
            pending = "it is not ready; see ctl status there";
        } else {
            // They would refuse their own drain, which is a script's next step.
            List<String> unaware = ha().unawareOfReady(name);
            pending = unaware.isEmpty() ? null : "it is not yet ready in the view of " + Words.list(unaware);
        }
        return pending == null ? List.of() : List.of("node " + name + ": " + pending);
    }

    private Answer respond(String name, CompletableFuture<Delivery> delivery) {
        delivery.join();
        Replies<NodeState> replies = ask(name);
        return Scoped.respond(delivery, new ChangedNode(replies.byNode().get(name), warnings(replies)));
    }

    private static List<String> warnings(Replies<NodeState> replies) {
        return replies.missing().entrySet().stream()
                .map(each -> describe(each.getKey(), each.getValue()))
                .toList();
    }
}
