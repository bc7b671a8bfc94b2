package io.millrace.sessionsync.shared;

import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.shared.SharedMessage.Records;
import io.millrace.sessionsync.shared.SharedMessage.Report;
import io.millrace.sessionsync.shared.SharedMessage.Summary;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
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
 * <p>Threading: the replication thread. Limits: about {@value #REPAIR_BYTES} bytes of records in reply to a summary.
 */
@NullMarked
public final class SharedGossip {

    private static final long SUMMARY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long QUICK_SUMMARY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long RESEND_REPORT_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

    private static final int REPAIR_BYTES = 1 << 17;

    /** Sends one message to a peer, or drops it. */
    public interface Sender {
        void send(Member to, byte[] message);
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

        /** Buckets that differed in its previous summary. All at first, so that a joining node need not wait. */
        long differed = -1;

        /** Buckets that have been equal at some time. */
        long matched;

        int nextBucket;

        Link(long nowNanos) {
            summarySentNanos = nowNanos - SUMMARY_NANOS;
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
        List<byte[]> written = encode(state.takeUnsent());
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
        boolean hasRecordsOfAll = links.values().stream().allMatch(link -> link.matched == -1);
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
        return links.computeIfAbsent(peer, added -> new Link(nowNanos));
    }

    private void repairRecords(Member peer, Link link, Summary summary, Sender sender) {
        long[] sums = summary.sums().stream().mapToLong(Long::longValue).toArray();
        long differing = state.records().compare(summary.horizon(), sums);
        long due = differing & link.differed;
        // The summary after the last difference lets the peer see that it has caught up.
        link.summaryDue |= differing != 0 || link.differed != 0;
        link.speaks = true;
        link.topics = summary.received().size();
        link.matched |= ~differing;
        link.differed = differing;
        if (due == 0) {
            return;
        }
        Map<Integer, List<SharedRecord>> byBucket = new HashMap<>();
        for (SharedRecord record : state.records().inBuckets(due)) {
            byBucket.computeIfAbsent(SharedMap.bucket(record.key()), bucket -> new ArrayList<>())
                    .add(record);
        }
        int bytes = 0;
        for (int i = 0; i < SharedMap.BUCKETS && bytes < REPAIR_BYTES; i++) {
            for (byte[] message : encode(byBucket.getOrDefault(link.nextBucket, List.of()))) {
                sender.send(peer, message);
                bytes += message.length;
            }
            link.nextBucket = (link.nextBucket + 1) % SharedMap.BUCKETS;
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
            List<Long> sums = Arrays.stream(state.records().sums()).boxed().toList();
            Summary summary =
                    new Summary(state.records().horizon(), sums, state.reports().received(peer, nowNanos));
            sender.send(peer, SharedCodec.encode(summary));
        }
    }

    private static List<byte[]> encode(List<SharedRecord> records) {
        List<byte[]> messages = new ArrayList<>();
        for (int from = 0; from < records.size(); from += SharedCodec.MAX_RECORDS) {
            int to = Math.min(records.size(), from + SharedCodec.MAX_RECORDS);
            messages.add(SharedCodec.encode(new Records(records.subList(from, to))));
        }
        return messages;
    }
}
