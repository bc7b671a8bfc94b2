package io.millrace.sessionsync.shared;

import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.shared.SharedMessage.Report;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What each node currently reports on a few topics. A report replaces the node's previous one on that topic, is not
 * stored, and counts only while the node is heard.
 *
 * <p>An upgrade leaves a gap between two processes of a node. Both sides bridge it: the peers keep the node's last reports, and its
 * successor starts with the peers' reports.
 *
 * <p>Threading: any thread. Limits: {@value #MAX_NODES} nodes, {@value #TOPICS} topics, {@value #MAX_BYTES} bytes each.
 */
@NullMarked
public final class NodeReports {

    /** Topics are numbered from 0, which {@link SharedState} uses itself. */
    public static final int TOPICS = 16;

    /** The longest report, which fits into one frame. */
    public static final int MAX_BYTES = 240_000;

    private static final int MAX_NODES = 256;
    private static final long SILENT_AFTER_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** A node that is cut off stays listed as silent for this long. */
    private static final long FORGET_AFTER_NANOS = TimeUnit.DAYS.toNanos(1);

    /** How long reports outlive the process that sent or received them. */
    private static final long BRIDGE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Whether a node takes part. */
    enum Presence {
        REPORTING,
        SILENT,
        /** A peer whose first summary has not arrived. */
        JOINING
    }

    private static final class Reporter {
        final Member member;
        final @Nullable Report[] reports = new Report[TOPICS];
        Presence presence = Presence.JOINING;
        boolean speaks;
        long heardNanos;
        boolean successorComing;
        boolean stopped;

        /** Until when reports with sequence 0, which are carried over an upgrade, count; null if there are none. */
        @Nullable
        Long bridgedUntilNanos;

        boolean inGap() {
            return bridgedUntilNanos != null && !speaks;
        }

        Reporter(Member member, long nowNanos) {
            this.member = member;
            this.heardNanos = nowNanos;
        }
    }

    private final IntConsumer onChange;
    private final Runnable onUnsent;
    private final @Nullable Report[] own = new Report[TOPICS];
    private final Map<String, Reporter> others = new HashMap<>();

    /** Whether this process has inherited reports and cannot hear its peers yet. */
    private boolean beforeJoin;

    NodeReports(IntConsumer onChange, Runnable onUnsent) {
        this.onUnsent = onUnsent;
        this.onChange = onChange;
    }

    /** Replaces this node's report on a topic. An unchanged report is not sent again. */
    public synchronized void publish(int topic, byte[] content) {
        if (content.length > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "report of " + content.length + " bytes (expected: at most " + MAX_BYTES + ")");
        }
        ByteBuffer next = ByteBuffer.wrap(content.clone());
        Report last = own[topic];
        if (last == null || !last.content().equals(next)) {
            own[topic] = new Report(topic, sequence(last) + 1, next);
            onUnsent.run();
        }
    }

    /** The reports of the other nodes that are not silent, by node name. */
    public synchronized SortedMap<String, ByteBuffer> current(int topic) {
        SortedMap<String, ByteBuffer> current = new TreeMap<>();
        others.forEach((name, reporter) -> {
            Report report = reporter.reports[topic];
            if (reporter.presence == Presence.REPORTING && report != null) {
                current.put(name, report.content().asReadOnlyBuffer());
            }
        });
        return current;
    }

    /** Whether {@link #current} has a report of every other node that is not silent. */
    public synchronized boolean isComplete(int topic) {
        return others.values().stream()
                .allMatch(reporter -> reporter.presence != Presence.REPORTING || reporter.reports[topic] != null);
    }

    /** The other nodes that were seen lately, by name. */
    synchronized Map<String, Presence> presence() {
        Map<String, Presence> presence = new HashMap<>();
        others.forEach((name, reporter) -> presence.put(name, reporter.presence));
        return presence;
    }

    /** The other nodes whose last process has announced that it serves no more clients. */
    public synchronized Set<String> stopped() {
        return others.entrySet().stream()
                .filter(each -> each.getValue().stopped)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** Notices which nodes have come, gone or fallen silent. */
    synchronized void onPeers(Collection<Member> peers, long nowNanos) {
        for (Member peer : peers) {
            Reporter reporter = reporter(peer, nowNanos);
            if (!reporter.speaks && !reporter.inGap()) {
                reporter.presence = Presence.JOINING;
                reporter.heardNanos = nowNanos;
            }
        }
        others.values().removeIf(reporter -> nowNanos - reporter.heardNanos > FORGET_AFTER_NANOS);
        for (Reporter reporter : others.values()) {
            if (reporter.bridgedUntilNanos != null && !beforeJoin && nowNanos - reporter.bridgedUntilNanos >= 0) {
                endBridge(reporter);
            }
            if (reporter.successorComing && !peers.contains(reporter.member)) {
                bridge(reporter, reporter.reports, nowNanos);
            }
            boolean gone = nowNanos - reporter.heardNanos > SILENT_AFTER_NANOS || !peers.contains(reporter.member);
            if (gone && !reporter.inGap()) {
                setPresence(reporter, Presence.SILENT);
            }
        }
    }

    synchronized boolean awaitsSuccessor(String node) {
        Reporter reporter = others.get(node);
        return reporter != null && (reporter.successorComing || reporter.inGap());
    }

    private static void bridge(Reporter reporter, @Nullable Report[] reports, long nowNanos) {
        for (int topic = 0; topic < TOPICS; topic++) {
            Report report = reports[topic];
            reporter.reports[topic] = report == null ? null : new Report(topic, 0, report.content());
        }
        reporter.presence = Presence.REPORTING;
        reporter.successorComing = false;
        reporter.speaks = false;
        reporter.bridgedUntilNanos = nowNanos + BRIDGE_NANOS;
    }

    private void endBridge(Reporter reporter) {
        reporter.bridgedUntilNanos = null;
        for (int topic = 0; topic < TOPICS; topic++) {
            if (reporter.reports[topic] != null && sequence(reporter.reports[topic]) == 0) {
                reporter.reports[topic] = null;
                onChange.accept(topic);
            }
        }
    }

    /**
     * Starts from what the predecessor of this process had of one peer. It counts until shortly after {@link #onJoining}.
     *
     * @param reports by topic
     */
    public synchronized void inherit(String node, Map<Integer, ByteBuffer> reports, long nowNanos) {
        @Nullable Report[] all = new Report[TOPICS];
        reports.forEach((topic, content) -> all[topic] = new Report(topic, 0, content));
        bridge(reporter(new Member(node, 0), nowNanos), all, nowNanos);
        beforeJoin = true;
        IntStream.range(0, TOPICS).forEach(onChange);
    }

    /** The predecessor has left the cluster, and this process begins to join it. */
    public synchronized void onJoining(long nowNanos) {
        beforeJoin = false;
        others.values().stream()
                .filter(Reporter::inGap)
                .forEach(reporter -> reporter.bridgedUntilNanos = nowNanos + BRIDGE_NANOS);
    }

    synchronized void onSummary(Member from, long nowNanos) {
        Reporter reporter = reporter(from, nowNanos);
        reporter.speaks = true;
        reporter.heardNanos = nowNanos;
        setPresence(reporter, Presence.REPORTING);
    }

    synchronized void onReport(Member from, Report report, long nowNanos) {
        Reporter reporter = reporter(from, nowNanos);
        if (report.sequence() > sequence(reporter.reports[report.topic()])) {
            reporter.reports[report.topic()] = report;
            if (report.topic() == SharedState.APPLIED_TOPIC) {
                reporter.successorComing = SharedState.announcesSuccessor(report.content());
                reporter.stopped = SharedState.announcesStop(report.content());
            }
            onChange.accept(report.topic());
        }
    }

    /** A restarted node begins without reports, an upgraded one with those of its predecessor. */
    private Reporter reporter(Member member, long nowNanos) {
        Reporter known = others.get(member.name());
        if (known != null && known.member.equals(member)) {
            return known;
        }
        Reporter added = new Reporter(member, nowNanos);
        if (known != null && (known.successorComing || known.inGap())) {
            bridge(added, known.reports, nowNanos);
        } else if (known != null) {
            setPresence(known, Presence.SILENT);
        } else if (others.size() == MAX_NODES) {
            others.values().stream()
                    .max(Comparator.comparingLong(reporter -> nowNanos - reporter.heardNanos))
                    .ifPresent(oldest -> others.remove(oldest.member.name()));
        }
        others.put(member.name(), added);
        return added;
    }

    private void setPresence(Reporter reporter, Presence next) {
        if (reporter.presence != next) {
            reporter.presence = next;
            if (next == Presence.SILENT) {
                // They would be out of date when the node is heard again. It then sends them anew.
                Arrays.fill(reporter.reports, null);
                reporter.successorComing = false;
            }
            IntStream.range(0, TOPICS).forEach(onChange);
        }
    }

    /** For each topic, the sequence of the latest report that came from a peer; 0 for none. */
    synchronized List<Long> received(Member peer, long nowNanos) {
        return Arrays.stream(reporter(peer, nowNanos).reports)
                .map(NodeReports::sequence)
                .toList();
    }

    /** This node's own reports. */
    synchronized List<Report> own() {
        return Arrays.stream(own).filter(Objects::nonNull).toList();
    }

    private static long sequence(@Nullable Report report) {
        return report == null ? 0 : report.sequence();
    }
}
