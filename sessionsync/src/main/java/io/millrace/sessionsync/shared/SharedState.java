package io.millrace.sessionsync.shared;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One node's copy of the shared records and reports, and what it knows of the other nodes' copies.
 *
 * <p>Threading: any thread.
 */
@NullMarked
public final class SharedState {

    /** The report topic with the bucket sums of the records that a node has applied. */
    public static final int APPLIED_TOPIC = 0;

    /** Records beyond this many in one replication turn reach the peers by repair instead. */
    private static final int MAX_UNSENT = 1_024;

    private static final int SUMS_BYTES = Long.BYTES * SharedMap.BUCKETS;
    private static final byte SUCCESSOR = 1;
    private static final byte STOP = 2;
    private static final byte PROBLEM_VERSION = 1;
    private static final int MAX_PROBLEM_BYTES = 1_024;

    /** Receives changes. It is called under locks, on any thread, and must only wake another thread. */
    public interface Listener {
        /** {@link SharedMap#snapshot} would return something new, or the node has become {@link #synced}. */
        void onRecords();

        /** {@link NodeReports#current} may return something new for this topic. */
        void onReports(int topic);
    }

    /** Whether another node has applied a write. */
    public enum Confirmation {
        CONFIRMED,
        /** The node is reachable and has not confirmed yet. */
        PENDING,
        UNREACHABLE,
        /** The node's release is too old to apply it. */
        UNSUPPORTED
    }

    private final Listener listener;
    private final SharedMap records;
    private final SharedMap bulkRecords = SharedMap.bulk();
    private final NodeReports reports;
    private volatile Runnable onUnsent = () -> {};
    private final NodeMessages messages = new NodeMessages(() -> onUnsent.run());
    private final BlockingQueue<SharedRecord> unsent = new ArrayBlockingQueue<>(MAX_UNSENT);
    private long[] appliedSums = new long[SharedMap.BUCKETS];
    private byte announcement;
    private byte[] storeProblem = new byte[0];
    private volatile boolean synced;
    private volatile boolean caughtUp;
    private volatile List<String> peersWithoutBulk = List.of();

    public SharedState(Listener listener) {
        this(listener, SharedMap.MAX_RECORDS);
    }

    SharedState(Listener listener, int maxRecords) {
        this.listener = listener;
        this.records = new SharedMap(maxRecords, listener::onRecords);
        this.reports = new NodeReports(listener::onReports, () -> onUnsent.run());
    }

    /** Sets what wakes the replication thread when there is something to send. It must not block. */
    public void onUnsent(Runnable wake) {
        onUnsent = wake;
    }

    public SharedMap records() {
        return records;
    }

    /**
     * A second map, for kinds that are so numerous that they would crowd out the other records. A peer gets what is
     * merged into it within about a second, and does not confirm that.
     */
    public SharedMap bulkRecords() {
        return bulkRecords;
    }

    /** The names of the peers whose release has no {@link #bulkRecords}. */
    public List<String> peersWithoutBulk() {
        return peersWithoutBulk;
    }

    void peersWithoutBulk(List<String> names) {
        peersWithoutBulk = names;
    }

    public NodeMessages messages() {
        return messages;
    }

    public NodeReports reports() {
        return reports;
    }

    /** Merges records written on this node, and sends them to the peers with the next turn. */
    public void write(List<SharedRecord> written) {
        if (records.merge(written)) {
            written.forEach(unsent::offer);
            onUnsent.run();
        }
    }

    /** Whether this node has received the records of the nodes that it found at its start. */
    public boolean synced() {
        return synced;
    }

    /** Whether this node has peers, and has had the same records as each of them since it last connected to it. */
    public boolean caughtUp() {
        return caughtUp;
    }

    void caughtUp(boolean now) {
        caughtUp = now;
    }

    /** Tells the peers which records are in effect here, and why this node could not store them; null if it could. */
    public synchronized void markApplied(SharedMap.Snapshot applied, @Nullable String problem) {
        storeProblem = (problem == null ? "" : problem).getBytes(StandardCharsets.UTF_8);
        long[] sums = new long[SharedMap.BUCKETS];
        applied.records().forEach(record -> sums[records.bucket(record.key())] += record.fingerprint());
        appliedSums = sums;
        publishApplied();
    }

    /** Announces that another process will take this node's place, or withdraws that. Peers then bridge a short absence. */
    public synchronized void announceSuccessor(boolean coming) {
        announcement = coming ? SUCCESSOR : 0;
        publishApplied();
    }

    /** Announces that this node has served its last client, unless a successor is announced. */
    public synchronized void announceStop() {
        if (announcement != SUCCESSOR) {
            announcement = STOP;
            publishApplied();
        }
    }

    /* After the sums: one byte for the announcement, then a version and the store problem. Older releases ignore them. */
    private void publishApplied() {
        int problemBytes = Math.min(storeProblem.length, MAX_PROBLEM_BYTES);
        ByteBuffer content =
                ByteBuffer.allocate(SUMS_BYTES + (problemBytes > 0 ? 2 + problemBytes : announcement != 0 ? 1 : 0));
        content.asLongBuffer().put(appliedSums);
        if (announcement != 0) {
            content.put(SUMS_BYTES, announcement);
        }
        if (problemBytes > 0) {
            content.put(SUMS_BYTES + 1, PROBLEM_VERSION).put(SUMS_BYTES + 2, storeProblem, 0, problemBytes);
        }
        reports.publish(APPLIED_TOPIC, content.array());
    }

    static boolean announcesSuccessor(ByteBuffer applied) {
        return announcement(applied) == SUCCESSOR;
    }

    static boolean announcesStop(ByteBuffer applied) {
        return announcement(applied) == STOP;
    }

    private static byte announcement(ByteBuffer applied) {
        return applied.remaining() > SUMS_BYTES ? applied.get(applied.position() + SUMS_BYTES) : 0;
    }

    /** For each other node seen lately, whether it has applied the records that this node has for these keys. */
    public SortedMap<String, Confirmation> confirmations(Collection<SharedRecord.RecordKey> keys) {
        long[] sums = records.sums();
        Map<String, ByteBuffer> applied = reports.current(APPLIED_TOPIC);
        SortedMap<String, Confirmation> result = new TreeMap<>();
        reports.presence()
                .forEach((node, presence) -> result.put(
                        node,
                        switch (presence) {
                            case SILENT -> Confirmation.UNREACHABLE;
                            case JOINING -> Confirmation.PENDING;
                            case REPORTING ->
                                agrees(applied.get(node), sums, keys) ? Confirmation.CONFIRMED : Confirmation.PENDING;
                        }));
        return result;
    }

    /** Why other nodes could not store the records that they last applied, by node name. */
    public SortedMap<String, String> storeProblems() {
        SortedMap<String, String> problems = new TreeMap<>();
        reports.current(APPLIED_TOPIC).forEach((node, applied) -> {
            int length = Math.min(applied.remaining() - SUMS_BYTES - 2, MAX_PROBLEM_BYTES);
            if (length > 0 && applied.get(SUMS_BYTES + 1) == PROBLEM_VERSION) {
                problems.put(
                        node,
                        StandardCharsets.UTF_8
                                .decode(applied.slice(SUMS_BYTES + 2, length))
                                .toString());
            }
        });
        return problems;
    }

    private boolean agrees(@Nullable ByteBuffer applied, long[] sums, Collection<SharedRecord.RecordKey> keys) {
        return applied != null
                && applied.remaining() >= Long.BYTES * sums.length
                && keys.stream()
                        .map(records::bucket)
                        .allMatch(bucket -> applied.getLong(Long.BYTES * bucket) == sums[bucket]);
    }

    List<SharedRecord> takeUnsent() {
        List<SharedRecord> taken = new ArrayList<>();
        unsent.drainTo(taken);
        return taken;
    }

    void markSynced() {
        synced = true;
        listener.onRecords();
    }
}
