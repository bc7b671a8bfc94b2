package io.millrace.sessionsync.shared;

import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.shared.SharedMessage.BulkRecords;
import io.millrace.sessionsync.shared.SharedMessage.Records;
import io.millrace.sessionsync.shared.SharedMessage.Report;
import io.millrace.sessionsync.shared.SharedMessage.Summary;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Replicates a {@link SharedState} between peers.
 *
 * <p>A node sends its own writes and reports to its peers at once. Peers also exchange summaries, twice a second, and
 * more often while they differ. The records that a peer lacks in two summaries in a row are sent to it, whoever wrote
 * them. That one rule repairs losses and partitions and serves a joining node. Without loss the writer's own message
 * arrives first, so nothing is sent twice.
 *
 * <p>Bulk records travel only by that rule, and only to peers whose summaries describe them.
 *
 * <p>Threading: the replication thread. Limits: those of {@link RecordRepair}.
 */
@NullMarked
public final class SharedGossip {

    private static final long SUMMARY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long QUICK_SUMMARY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long RESEND_REPORT_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    /** Sends one message to a peer, or drops it. */
    public interface Sender {
        void send(Member to, byte[] message);

        /** The same for a message that must not delay others. Returns false if there is no room for it now. */
        default boolean offerBulk(Member to, byte[] message) {
            send(to, message);
            return true;
        }
    }

    /** The exchange with one peer. */
    private static final class Link {
        final long[] sentSequences = new long[NodeReports.TOPICS];
        final long[] reportSentNanos = new long[NodeReports.TOPICS];

        /** Received and not answered yet. */
        @Nullable
        Summary summary;

        boolean speaks;
        /** How many topics the peer knows. */
        int topics;

        boolean summaryDue = true;
        long summarySentNanos;

        final RecordRepair records;
        final RecordRepair bulk;
        boolean lacksBulk;

        Link(SharedState state, long nowNanos) {
            summarySentNanos = nowNanos - SUMMARY_NANOS;
            records = new RecordRepair(state.records(), Records::new);
            bulk = new RecordRepair(state.bulkRecords(), BulkRecords::new);
        }

        boolean matched() {
            return records.matched() && (lacksBulk || bulk.matched());
        }
    }

    private final SharedState state;
    private final Map<Member, Link> links = new LinkedHashMap<>();

    public SharedGossip(SharedState state) {
        this.state = state;
    }

    /** Takes a message from a peer. Returns false if it is malformed or of an unknown type. */
    public boolean onMessage(Member from, byte[] bytes, long nowNanos) {
        SharedMessage message = SharedCodec.decode(bytes);
        if (message instanceof Records records) {
            state.records().merge(records.records());
        } else if (message instanceof BulkRecords records) {
            state.bulkRecords().merge(records.records());
        } else if (message instanceof Report report) {
            state.reports().onReport(from, report, nowNanos);
        } else if (message instanceof SharedMessage.Direct direct) {
            state.messages().deliver(from.name(), direct);
        } else if (message instanceof Summary summary) {
            state.reports().onSummary(from, nowNanos);
            link(from, nowNanos).summary = summary;
        }
        return message != null;
    }

    /**
     * Sends what is due.
     *
     * @param joined whether this node has found its cluster, or has stopped looking for it
     */
    public void turn(Collection<Member> peers, boolean joined, long nowNanos, Sender sender) {
        links.keySet().retainAll(peers);
        state.reports().onPeers(peers, nowNanos);
        List<byte[]> written = SharedCodec.encode(state.takeUnsent(), Records::new);
        List<Report> reports = state.reports().own();
        for (Member peer : peers) {
            Link link = link(peer, nowNanos);
            if (link.speaks) {
                written.forEach(message -> sender.send(peer, message));
                link.summaryDue |= !written.isEmpty();
            }
            Summary summary = link.summary;
            link.summary = null;
            if (summary != null) {
                repairRecords(peer, link, summary, sender);
            }
            if (link.speaks) {
                sendReports(peer, link, reports, summary, nowNanos, sender);
            }
            sendSummary(peer, link, nowNanos, sender);
        }
        for (NodeMessages.Addressed each : state.messages().takeUnsent()) {
            peers.stream()
                    .filter(peer -> peer.name().equals(each.node()))
                    .forEach(peer -> sender.send(peer, SharedCodec.encode(each.message())));
        }
        boolean hasRecordsOfAll = links.values().stream().allMatch(Link::matched);
        state.peersWithoutBulk(links.entrySet().stream()
                .filter(peer -> peer.getValue().lacksBulk)
                .map(peer -> peer.getKey().name())
                .toList());
        if (joined && !state.synced() && hasRecordsOfAll) {
            state.markSynced();
        }
        state.caughtUp(!links.isEmpty() && hasRecordsOfAll);
    }

    /** Whether a summary is due sooner than usual. */
    public boolean busy() {
        return links.values().stream().anyMatch(link -> link.summaryDue);
    }

    /** Whether a node is being upgraded, so that a short absence is no failure. */
    public boolean awaitsSuccessor(String node) {
        return state.reports().awaitsSuccessor(node);
    }

    private Link link(Member peer, long nowNanos) {
        return links.computeIfAbsent(peer, added -> new Link(state, nowNanos));
    }

    private static void repairRecords(Member peer, Link link, Summary summary, Sender sender) {
        link.speaks = true;
        link.topics = summary.received().size();
        link.summaryDue |= link.records.onSummary(summary.records(), message -> {
            sender.send(peer, message);
            return true;
        });
        link.lacksBulk = summary.bulk() == null;
        if (summary.bulk() != null) {
            link.summaryDue |= link.bulk.onSummary(summary.bulk(), message -> sender.offerBulk(peer, message));
        }
    }

    private static void sendReports(
            Member peer, Link link, List<Report> reports, @Nullable Summary summary, long nowNanos, Sender sender) {
        for (Report report : reports) {
            int topic = report.topic();
            if (topic >= link.topics) {
                continue;
            }
            boolean lost = summary != null
                    && summary.received().get(topic) < report.sequence()
                    && nowNanos - link.reportSentNanos[topic] >= RESEND_REPORT_NANOS;
            if (lost || link.sentSequences[topic] != report.sequence()) {
                link.sentSequences[topic] = report.sequence();
                link.reportSentNanos[topic] = nowNanos;
                sender.send(peer, SharedCodec.encode(report));
            }
        }
    }

    private void sendSummary(Member peer, Link link, long nowNanos, Sender sender) {
        if (nowNanos - link.summarySentNanos >= (link.summaryDue ? QUICK_SUMMARY_NANOS : SUMMARY_NANOS)) {
            link.summaryDue = false;
            link.summarySentNanos = nowNanos;
            Summary summary = new Summary(
                    state.records().summary(),
                    state.reports().received(peer, nowNanos),
                    state.bulkRecords().summary());
            sender.send(peer, SharedCodec.encode(summary));
        }
    }
}
