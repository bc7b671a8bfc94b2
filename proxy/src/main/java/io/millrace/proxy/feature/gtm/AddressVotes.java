package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.answer.AddressHealth;
import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.manager.VerdictRule;
import io.millrace.gtm.model.AddressId;
import io.millrace.healthcheck.Health;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.NodeConditions;
import io.millrace.proxy.control.decision.PeerPresence;
import io.millrace.proxy.control.decision.ReportTopic;
import io.millrace.sessionsync.shared.NodeReports;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges the traffic manager's check results with the other nodes, and has it decide by their votes. Votes are
 * reports, so they are not stored and end when their node falls silent.
 *
 * <p>Threading: any thread. The work is done on the decisions thread, once for any number of changes.
 */
@NullMarked
public final class AddressVotes {

    private static final ReportTopic ROLL_TOPIC = new ReportTopic(1);
    private static final ReportTopic VOTES_TOPIC = new ReportTopic(2);

    private final Decisions decisions;
    private final PeerPresence presence;
    private final NodeReports reports;
    private final AtomicBoolean publishQueued = new AtomicBoolean();
    private final AtomicBoolean countQueued = new AtomicBoolean();
    private volatile @Nullable TrafficManager manager;
    private volatile DownQuorum quorum = DownQuorum.MAJORITY;
    private volatile Map<String, Ballot> ballots = Map.of();

    private Set<String> returned = Set.of();

    public AddressVotes(Decisions decisions, NodeConditions peers) {
        this.decisions = decisions;
        this.presence = peers.presence();
        this.reports = decisions.shared().reports();
        decisions.onReports(ROLL_TOPIC, () -> decisions.executeOnce(countQueued, this::count));
        decisions.onReports(VOTES_TOPIC, () -> decisions.executeOnce(countQueued, this::count));
    }

    /** Takes part in the vote for this manager from now on; null for none. Call it before the manager's commit. */
    public void attach(@Nullable TrafficManager next, DownQuorum nextQuorum) {
        if (!decisions.inCluster()) {
            manager = next;
            return;
        }
        if (next != null && !next.equals(manager)) {
            next.listen(events -> decisions.executeOnce(publishQueued, this::publish));
        }
        manager = next;
        quorum = nextQuorum;
        decisions.guarded(this::count);
        decisions.executeOnce(publishQueued, this::publish);
    }

    /** The vote of each node that has a result for this address, including this node. Empty without a cluster. */
    public SortedMap<String, Health> votes(AddressId address) {
        SortedMap<String, Health> votes = new TreeMap<>();
        AddressHealth local = localResults().get(address);
        if (local != null && decisions.inCluster()) {
            long hash = Ballot.hash(address);
            ballots.forEach((node, ballot) -> votes.put(node, ballot.vote(hash)));
            votes.put(decisions.node(), local.health());
            votes.values().removeIf(Health.UNKNOWN::equals);
        }
        return votes;
    }

    private Map<AddressId, AddressHealth> localResults() {
        TrafficManager attached = manager;
        return attached == null ? Map.of() : attached.status().localResults();
    }

    private void publish() {
        Map<AddressId, Health> results = new HashMap<>();
        localResults().forEach((address, result) -> results.put(address, result.health()));
        Ballot ballot = Ballot.of(results);
        ROLL_TOPIC.publish(reports, ballot.rollReport());
        VOTES_TOPIC.publish(reports, ballot.votesReport());
    }

    private void count() {
        TrafficManager attached = manager;
        if (attached == null) {
            return;
        }
        noteReturns(attached);
        Map<String, ByteBuffer> rolls = ROLL_TOPIC.current(reports);
        Map<String, Ballot> next = new HashMap<>();
        VOTES_TOPIC.current(reports).forEach((node, votes) -> {
            ByteBuffer roll = rolls.get(node);
            Ballot ballot = roll == null ? null : Ballot.decode(roll, votes);
            // The two reports of a reload arrive one after the other. Until then the node's last ballot counts.
            ballot = ballot == null ? ballots.get(node) : ballot;
            if (ballot != null) {
                next.put(node, returned.contains(node) ? ballot.withoutFailures() : ballot);
            }
        });
        ballots = Map.copyOf(next);
        attached.useVerdictRule(next.isEmpty() ? VerdictRule.LOCAL : new VoteCount(quorum, ballots));
    }

    /* Both sides of a partition saw the other's addresses down. Neither counts such votes until they can have been renewed. */
    private void noteReturns(TrafficManager attached) {
        presence.update();
        Set<String> before = returned;
        returned = presence.returned();
        if (!before.containsAll(returned)) {
            attached.probeDownAddresses();
            var unused = decisions.schedule(this::count, PeerPresence.RETURN_NANOS);
        }
    }
}
