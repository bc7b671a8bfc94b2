package io.millrace.proxy.feature.bans;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.ClusterCall;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.control.decision.NodeDecisions;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.util.HashSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sends a new record to the peers, and waits until they and this node have stored it. A peer that misses it gets it
 * from replication.
 *
 * <p>Threading: any thread but a worker. Limits: beyond {@value #MAX_WAITING} deliveries, the caller waits itself.
 */
@NullMarked
final class BanDelivery {

    private static final int MAX_WAITING = 256;
    private static final long STORE_MILLIS = 2_000;

    /** Shorter than a call between nodes may take. */
    private static final long PEER_STORE_MILLIS = 1_000;

    record Query(SharedRecord record) {}

    record Reply(boolean kept, @Nullable String storeProblem) {}

    private final Decisions decisions;
    private final BanStore store;
    private final ClusterCall<Query, Reply> call;
    private final ThreadPoolExecutor threads = OnDemandThread.pool("millrace-ban-delivery", 4, MAX_WAITING);

    /** {@code receiver} applies a peer's record, and returns whether this node will keep it. */
    BanDelivery(NodeDecisions decisions, BanStore store, Predicate<SharedRecord> receiver) {
        this.decisions = decisions.store();
        this.store = store;
        call = decisions
                .calls()
                .register(
                        "ban/1",
                        Query.class,
                        Reply.class,
                        query -> new Reply(receiver.test(query.record()), store.awaitWritten(PEER_STORE_MILLIS)));
        threads.setRejectedExecutionHandler((task, _) -> task.run());
    }

    /** The record must have been applied and saved on this node. */
    CompletableFuture<Delivery> deliver(OverrideScope scope, SharedRecord record) {
        return CompletableFuture.supplyAsync(() -> await(scope, record), threads);
    }

    private Delivery await(OverrideScope scope, SharedRecord record) {
        SortedMap<String, Confirmation> nodes = new TreeMap<>();
        SortedMap<String, String> peerProblems = new TreeMap<>();
        nodes.put(decisions.node(), Confirmation.CONFIRMED);
        if (scope == OverrideScope.CLUSTER) {
            // These would never reply, and each call would wait for them.
            decisions.shared().peersWithoutBulk().forEach(peer -> nodes.put(peer, Confirmation.UNSUPPORTED));
            Set<String> peers = new HashSet<>(call.nodes());
            peers.removeAll(nodes.keySet());
            ClusterCall.Replies<Reply> replies = call.ask(peers, new Query(record));
            replies.missing().forEach((peer, why) -> nodes.put(peer, confirmation(why)));
            replies.byNode().forEach((peer, reply) -> {
                nodes.put(peer, reply.kept() ? Confirmation.CONFIRMED : Confirmation.PENDING);
                if (reply.kept() && reply.storeProblem() != null) {
                    peerProblems.put(peer, reply.storeProblem());
                }
            });
        }
        String problem = store.awaitWritten(STORE_MILLIS);
        boolean stored = decisions.directory() != null && problem == null;
        return new Delivery(scope, decisions.inCluster(), stored, problem, nodes, peerProblems);
    }

    private static Confirmation confirmation(ClusterCall.NoReply why) {
        return switch (why) {
            case UNREACHABLE -> Confirmation.UNREACHABLE;
            case TOO_OLD -> Confirmation.UNSUPPORTED;
            case TIMEOUT, FAILED -> Confirmation.PENDING;
        };
    }

    void close() {
        threads.shutdown();
    }
}
