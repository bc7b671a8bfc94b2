package io.millrace.proxy.node.admin;

import io.millrace.healthcheck.AdminState;
import io.millrace.healthcheck.pool.AdminOverride;
import io.millrace.healthcheck.pool.AdminOverride.Scope;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Steering;
import io.millrace.proxy.control.admin.Waits;
import io.millrace.proxy.control.admin.Waits.Deadline;
import io.millrace.proxy.control.admin.Waits.Step;
import io.millrace.proxy.control.decision.ClusterCall;
import io.millrace.proxy.control.decision.ClusterCall.Replies;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.proxy.node.admin.OverrideResponses.Made;
import io.millrace.proxy.node.admin.TargetProgress.Findings;
import io.millrace.proxy.node.admin.TargetProgress.Goal;
import io.millrace.proxy.node.admin.TargetProgress.Query;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The overrides with {@code wait}. Each asks all nodes whether the change is safe, unless it is forced, then makes it,
 * and then waits for its effect on all nodes. A node that does not reply never counts as done.
 *
 * <p>Threading: the changes run as orders of the admin API, and the queries on the threads of {@link Waits}.
 */
@NullMarked
final class OverrideWaits {

    /** The connections that the kernel forwards are counted once a second. */
    private static final long FORWARDED_QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(2_500);

    private final NodeContext node;
    private final Decisions decisions;
    private final Steering steering;
    private final ExpectedNodes expected;
    private final ClusterCall<Query, Findings> call;

    OverrideWaits(NodeContext node, Steering steering, ExpectedNodes expected) {
        this.node = node;
        this.decisions = node.decisions().store();
        this.steering = steering;
        this.expected = expected;
        this.call = node.decisions()
                .calls()
                .register("endpoint-wait/1", Query.class, Findings.class, new TargetProgress(node, steering)::reply);
    }

    /** Sets an override, and waits until the target is idle. */
    Answer close(EndpointFilter target, Steering.Change body, Deadline deadline, Step<Made> change) throws Problem {
        if (body.state() != AdminState.DRAINING && body.state() != AdminState.MAINTENANCE) {
            throw new Problem(HttpResponseStatus.BAD_REQUEST, "wait (expected: state draining or maintenance)");
        }
        Wait wait = new Wait(target, body.state(), body.scope(), deadline);
        Step<Answer> order = () -> wait.after(change, Goal.IDLE, "the override stays");
        return Boolean.TRUE.equals(body.force())
                ? order.run()
                : wait.await(
                        "nothing has changed",
                        () -> new Waits.Goal(List::of, () -> {
                            Steering.refuseToEmpty(false, wait::harms);
                            return new Answer.Continued(_ -> order.run());
                        }));
    }

    /** Waits until the target passes its checks, clears its overrides, and waits until it serves. */
    Answer restore(EndpointFilter target, List<Scope> scopes, Steering.Reason body, Deadline deadline, Step<Made> clear)
            throws Problem {
        Wait wait = new Wait(target, AdminState.READY, body.scope(), deadline);
        List<AdminOverride> meant = steering.overridesOf(scopes);
        Step<Answer> order = () -> {
            if (!meant.containsAll(steering.overridesOf(scopes))) {
                throw new Problem(
                        HttpResponseStatus.CONFLICT,
                        "another override of " + target.text() + " was set during the wait; it stays");
            }
            return wait.after(clear, Goal.SERVING, "its own override is cleared");
        };
        return Boolean.TRUE.equals(body.force()) || meant.isEmpty()
                ? order.run()
                : wait.await(
                        "the override stays",
                        () -> new Waits.Goal(
                                () -> wait.pending(Goal.HEALTHY), () -> new Answer.Continued(_ -> order.run())));
    }

    /** One call. Its steps follow each other, so it needs no lock. */
    private final class Wait {
        private final long id = Seeds.next();
        private final EndpointFilter target;
        private final AdminState state;
        private final boolean allNodes;
        private final Deadline deadline;
        private @Nullable Long idleSinceNanos;

        Wait(EndpointFilter target, AdminState state, @Nullable OverrideScope scope, Deadline deadline) throws Problem {
            this.target = target;
            this.state = state;
            this.deadline = deadline;
            this.allNodes = decisions.inCluster() && scope != OverrideScope.NODE;
            if (allNodes && scope == null && decisions.defaultScope() == OverrideScope.NODE) {
                throw new Problem(
                        HttpResponseStatus.BAD_REQUEST,
                        "wait: cluster.overrides is local, so the other nodes would not follow"
                                + " (expected: scope cluster, or scope node to wait for this node alone)");
            }
        }

        Answer await(String aftermath, Step<Waits.Goal> start) throws Problem {
            return node.waits().await(deadline, target.text(), aftermath, start);
        }

        Answer after(Step<Made> change, Goal goal, String aftermath) throws Problem {
            return await(aftermath, () -> {
                Made made = change.run();
                return new Waits.Goal(
                        () -> {
                            List<String> pending = pending(goal);
                            return pending.isEmpty() && !made.delivery().isDone()
                                    ? List.of("the change is being stored")
                                    : pending;
                        },
                        () -> made.response().apply(made.delivery().join()));
            });
        }

        private Replies<Findings> ask(Goal goal) {
            Set<String> nodes = allNodes ? expected.names() : Set.of(decisions.node());
            return call.ask(nodes, new Query(goal, target, state, decisions.node(), id));
        }

        List<String> harms() {
            List<String> harms = new ArrayList<>();
            ask(Goal.HARMLESS).byNode().forEach((name, reply) -> harms.addAll(on(name, reply.obstacles())));
            if (!harms.isEmpty()) {
                ask(Goal.WITHDRAWN);
            }
            return harms;
        }

        /** An obstacle ends the wait only on this node: a peer may be about to get the change. */
        List<String> pending(Goal goal) throws Problem {
            Replies<Findings> replies = ask(goal);
            Findings own = replies.byNode().get(decisions.node());
            if (own != null && !own.obstacles().isEmpty()) {
                throw new Problem(
                        HttpResponseStatus.CONFLICT,
                        Waits.join(own.obstacles())
                                + (goal == Goal.IDLE ? ": the override has expired, or someone has changed it" : ""));
            }
            List<String> pending = new ArrayList<>();
            replies.missing().forEach((name, why) -> pending.add(name + ": " + why.text()));
            replies.byNode().forEach((name, reply) -> {
                pending.addAll(on(name, reply.obstacles()));
                pending.addAll(on(name, reply.pending()));
            });
            if (allNodes && pending.isEmpty()) {
                pending.addAll(expected.besides(replies.byNode().keySet()));
            }
            if (replies.byNode().values().stream().anyMatch(Findings::forwarded) && !isQuiet(pending.isEmpty())) {
                return pending.isEmpty() ? List.of("the kernel's connections are being counted") : pending;
            }
            return pending;
        }

        private boolean isQuiet(boolean idle) {
            long nowNanos = NanoClock.now();
            long sinceNanos = idleSinceNanos == null ? nowNanos : idleSinceNanos;
            idleSinceNanos = idle ? Long.valueOf(sinceNanos) : null;
            return idle && nowNanos - sinceNanos >= FORWARDED_QUIET_NANOS;
        }

        private List<String> on(String name, List<String> findings) {
            return allNodes
                    ? findings.stream().map(finding -> name + ": " + finding).toList()
                    : findings;
        }
    }
}
