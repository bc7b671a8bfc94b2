package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.feature.forwarding.FlowStore.Stored;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a {@link FlowLog} and the kernel's store in agreement. A flow is removed from other nodes only when a node has
 * seen it close. Idle timeouts and health decisions are applied by each node for itself, so a node that is cut off
 * cannot end a connection that has moved to a peer.
 *
 * <p>Threading: the flow thread.
 */
@NullMarked
final class FlowTracker {
    /** Every flow is compared with the kernel this often. It is below conntrack's shortest timeout for an open flow. */
    static final int REPAIR_SECONDS = 20;

    private static final int MAX_CLOSED = 100_000;
    private static final long MIN_CLOSED_MILLIS = 5_000;
    private static final int MAX_EXPIRED_PER_SWEEP = 20_000;

    /** A half-closed connection of {@code direct} counts as open for this long after a report. */
    private static final long BUSY_MILLIS = 3 * Policy.CLOSING_REPORT_MILLIS;

    /**
     * How long records live, and how many.
     *
     * @param oneWay whether only clients' packets are seen, so that a client's FIN usually means the end
     * @param shared whether there may be peers, which need the records of closed flows
     */
    record Limits(long lifeMillis, int maxRecords, boolean oneWay, boolean shared) {}

    /**
     * The result of a sweep.
     *
     * @param carried by endpoint, the open flows whose last packet passed this node
     * @param copies the other open flows
     * @param used the endpoints of all flows that may still send packets
     */
    record Census(Map<InetSocketAddress, Integer> carried, int copies, Set<InetSocketAddress> used) {
        static final Census NONE = new Census(Map.of(), 0, Set.of());

        int open() {
            return copies
                    + carried.values().stream().mapToInt(Integer::intValue).sum();
        }
    }

    /** Gets flows just before this node ends them. */
    interface Ending {
        void before(List<FlowKey> keys) throws IOException;
    }

    final FlowLog log;
    private final FlowLog.Budget budget;
    private final FlowStore store;
    private final Activity activity;
    private final int self;
    private final Supplier<Limits> limits;
    private final Ending ending;
    private final Queue<List<FlowKey>> toRepair = new ArrayDeque<>();
    private long omitted;

    FlowTracker(
            FlowLog.Budget budget,
            FlowStore store,
            Activity activity,
            int self,
            Supplier<Limits> limits,
            Ending ending) {
        this.log = new FlowLog(budget);
        this.budget = budget;
        this.store = store;
        this.activity = activity;
        this.self = self;
        this.limits = limits;
        this.ending = ending;
    }

    /** How many records did not fit into the log. */
    long omitted() {
        return omitted;
    }

    /** Takes over the flows of an earlier process. Whatever a peer knows of them is newer. */
    void load(long nowMillis) throws IOException {
        List<FlowKey> keys = store.list(budget.limit).stream()
                .map(stored -> stored.flow().key())
                .toList();
        for (List<FlowKey> chunk : Netlink.chunks(keys, Activity.BATCH)) {
            findWithoutReport(chunk).values().stream()
                    .filter(stored -> !stored.flow().isClosed())
                    .forEach(stored -> put(new FlowRecord(stored.flow(), 0, self, nowMillis), FlowLog.LOCAL));
        }
    }

    /**
     * Leaves out the flows with an unread report, which records them later. A close withdraws a flow's first report and
     * makes no other, so an earlier record would stay open. The flows are read last, to see a close between the steps.
     */
    private Map<FlowKey, Stored> findWithoutReport(List<FlowKey> keys) throws IOException {
        Set<FlowKey> pending = activity.pending(keys);
        return store.find(keys.stream().filter(key -> !pending.contains(key)).toList());
    }

    /** An open flow behind the report of a close is a new connection from the same port, with a report of its own. */
    private Map<FlowKey, Stored> findReported(List<Activity.Report> reports) throws IOException {
        Map<FlowKey, Stored> found = new HashMap<>(
                store.find(reports.stream().map(Activity.Report::key).toList()));
        List<FlowKey> reused = new ArrayList<>();
        for (Activity.Report report : reports) {
            Stored stored = found.get(report.key());
            if (report.ended() && stored != null && !stored.flow().isClosed() && !closing(stored.flow())) {
                found.remove(report.key());
                reused.add(report.key());
            }
        }
        found.putAll(findWithoutReport(reused));
        return found;
    }

    /** Records what the kernel has reported, and passes it to {@code listener}. Returns whether more may be waiting. */
    boolean observe(long nowMillis, long wallMillis, Consumer<FlowRecord> listener) throws IOException {
        List<Activity.Report> reports = activity.take();
        Map<FlowKey, Stored> found = findReported(reports);
        for (Activity.Report report : reports) {
            Stored stored = found.get(report.key());
            FlowRecord known = log.get(report.key());
            boolean closed = stored == null || stored.flow().isClosed();
            // A missing entry alone proves nothing: it may have expired here while a peer carried the flow.
            if (closed && !report.ended() && (stored == null || known == null)) {
                continue;
            }
            long version = wallMillis - report.ageMillis();
            long seen = nowMillis - report.ageMillis();
            FlowRecord record = new FlowRecord(
                    stored == null || closed ? Flow.closed(report.key()) : stored.flow(),
                    known == null ? version : Math.max(version, known.version() + 1),
                    self,
                    known == null ? seen : Math.max(seen, known.seenMillis()),
                    stored != null && closing(stored.flow()) && report.kind() == Activity.Kind.USED);
            put(record, FlowLog.LOCAL);
            listener.accept(record);
        }
        return reports.size() >= Activity.BATCH;
    }

    /** Applies those of the records that are newer than this node's. If the kernel refuses them, a repair tries again. */
    void merge(List<FlowRecord> records, long source, long nowMillis) throws IOException {
        List<FlowKey> changed = new ArrayList<>();
        List<FlowKey> moved = new ArrayList<>();
        for (FlowRecord record : records) {
            FlowRecord known = log.get(record.key());
            if ((known == null || record.newerThan(known)) && put(record, source)) {
                Flow before = known == null ? Flow.closed(record.key()) : known.flow();
                if (!before.equals(record.flow()) || closing(record.flow())) {
                    changed.add(record.key());
                }
                if (known != null && known.carrier() == self && record.carrier() != self) {
                    moved.add(record.key());
                }
            }
        }
        write(changed, nowMillis);
        activity.watch(moved);
    }

    private boolean put(FlowRecord record, long source) {
        boolean fits =
                (log.size() < limits.get().maxRecords() || log.get(record.key()) != null) && log.put(record, source);
        omitted += fits || record.flow().isClosed() ? 0 : 1;
        return fits;
    }

    /** Writes all flows into a table that was recreated. */
    void restore(long nowMillis) throws IOException {
        for (List<FlowKey> chunk : Netlink.chunks(keys(record -> true), Activity.BATCH)) {
            write(chunk, nowMillis);
        }
    }

    /** Compares the next part of the flows with the kernel, and renews or replaces entries. Called once a second. */
    void repair(long nowMillis) throws IOException {
        if (toRepair.isEmpty()) {
            List<FlowKey> all = keys(record -> true);
            toRepair.addAll(Netlink.chunks(all, Math.max(100, all.size() / REPAIR_SECONDS + 1)));
        }
        if (!toRepair.isEmpty()) {
            write(
                    toRepair.remove().stream()
                            .filter(key -> {
                                FlowRecord record = log.get(key);
                                return record != null && !record.flow().isClosed();
                            })
                            .toList(),
                    nowMillis);
        }
    }

    private void write(List<FlowKey> keys, long nowMillis) throws IOException {
        Map<FlowKey, Stored> found = store.find(keys);
        List<Stored> wrong = new ArrayList<>();
        List<Stored> missing = new ArrayList<>();
        List<Stored> expiring = new ArrayList<>();
        for (FlowKey key : keys) {
            FlowRecord record = Objects.requireNonNull(log.get(key));
            Stored stored = found.get(key);
            if (stored != null && missedClose(record, stored.flow())) {
                Flow flow = stored.flow().isClosed() ? Flow.closed(key) : stored.flow();
                put(new FlowRecord(flow, record.version() + 1, self, nowMillis), FlowLog.LOCAL);
                continue;
            }
            long left = record.flow().isClosed() ? 0 : deadline(record) - nowMillis;
            Stored wanted = new Stored(record.flow(), closing(record.flow()) ? left : left + Policy.SLACK_MILLIS);
            if (stored != null && stored.flow().equals(record.flow())) {
                if (stored.millis() + 1_000 < Math.min(left, left / 2 + Policy.SLACK_MILLIS)) {
                    expiring.add(wanted);
                }
                continue;
            }
            if (stored != null && (left > 0 || !stored.flow().isClosed())) {
                wrong.add(stored);
            }
            if (left > 0) {
                missing.add(wanted);
            }
        }
        // With a report waiting, the kernel knows better: the flow has just closed, or its port was reused.
        Set<FlowKey> pending = activity.pending(
                wrong.stream().map(stored -> stored.flow().key()).toList());
        wrong.removeIf(stored -> pending.contains(stored.flow().key()));
        missing.removeIf(stored -> pending.contains(stored.flow().key()));
        Predicate<Stored> closed = stored ->
                Objects.requireNonNull(log.get(stored.flow().key())).flow().isClosed();
        store.finish(wrong.stream().filter(closed).toList());
        store.remove(wrong.stream().filter(closed.negate()).toList());
        store.renew(expiring);
        store.add(missing);
    }

    /** Whether this node's kernel has seen a close that the record lacks. Reports are limited in number and rate. */
    private boolean missedClose(FlowRecord record, Flow stored) {
        return record.carrier() == self
                && !record.flow().isClosed()
                && (stored.isClosed() || (closing(stored) && !stored.equals(record.flow())));
    }

    /** Ends the idle flows, drops old records, and counts the rest. */
    Census sweep(long nowMillis) throws IOException {
        List<FlowRecord> closed = new ArrayList<>();
        List<FlowRecord> finished = new ArrayList<>();
        List<FlowKey> idle = new ArrayList<>();
        Map<InetSocketAddress, int[]> counts = new HashMap<>();
        log.forEach(record -> {
            if (record.flow().isClosed()) {
                closed.add(record);
                return;
            }
            int[] carriedAndCopies = counts.computeIfAbsent(record.flow().endpoint(), unused -> new int[2]);
            if (nowMillis < deadline(record)) {
                boolean open =
                        !closing(record.flow()) || (record.afterFin() && nowMillis - record.seenMillis() < BUSY_MILLIS);
                carriedAndCopies[record.carrier() == self ? 0 : 1] += open ? 1 : 0;
            } else if (closing(record.flow())) {
                finished.add(record);
            } else if (idle.size() < MAX_EXPIRED_PER_SWEEP) {
                idle.add(record.key());
            }
        });
        forget(closed, nowMillis);
        // The version stays, so only a peer that has missed the FIN takes this record.
        finished.forEach(record -> put(
                new FlowRecord(Flow.closed(record.key()), record.version(), record.carrier(), record.seenMillis()),
                FlowLog.LOCAL));
        if (budget.nearlyUsed()) {
            // Nearly all of these have ended, so they make room for open flows too.
            keys(record -> closing(record.flow())
                            && !record.afterFin()
                            && nowMillis - record.seenMillis() >= MIN_CLOSED_MILLIS)
                    .forEach(log::remove);
        }
        idle.removeAll(activity.pending(idle));
        end(idle);
        Map<InetSocketAddress, Integer> carried = new HashMap<>();
        counts.forEach((endpoint, count) -> carried.put(endpoint, count[0]));
        return new Census(
                carried, counts.values().stream().mapToInt(count -> count[1]).sum(), counts.keySet());
    }

    /** A record of a closed flow is of use until every copy has expired. Open flows come first when room is short. */
    private void forget(List<FlowRecord> newestFirst, long nowMillis) {
        boolean shared = limits.get().shared();
        for (int i = newestFirst.size() - 1; i >= 0; i--) {
            FlowRecord record = newestFirst.get(i);
            boolean surplus = i >= MAX_CLOSED || budget.nearlyUsed();
            long until = surplus ? record.seenMillis() + MIN_CLOSED_MILLIS : deadline(record) + Policy.SLACK_MILLIS;
            if (!shared || nowMillis >= until) {
                log.remove(record.key());
            }
        }
    }

    /** Ends flows on this node only, and returns their number. */
    int end(Predicate<FlowRecord> chosen) throws IOException {
        List<FlowKey> keys = keys(chosen);
        end(keys);
        return keys.size();
    }

    private void end(List<FlowKey> keys) throws IOException {
        for (List<FlowKey> chunk : Netlink.chunks(keys, Activity.BATCH)) {
            // An entry with another endpoint belongs to a new connection from the same port.
            List<Stored> found = store.find(chunk).values().stream()
                    .filter(stored -> {
                        FlowRecord record = log.get(stored.flow().key());
                        return record != null
                                && record.flow().endpoint().equals(stored.flow().endpoint());
                    })
                    .toList();
            try {
                ending.before(found.stream().map(stored -> stored.flow().key()).toList());
            } finally {
                store.remove(found);
                chunk.forEach(log::remove);
            }
        }
    }

    private List<FlowKey> keys(Predicate<FlowRecord> chosen) {
        List<FlowKey> keys = new ArrayList<>();
        log.forEach(record -> {
            if (!record.flow().isClosed() && chosen.test(record)) {
                keys.add(record.key());
            }
        });
        return keys;
    }

    private boolean closing(Flow flow) {
        return flow.ended() == Flow.CLIENT_FIN && limits.get().oneWay();
    }

    private long deadline(FlowRecord record) {
        return record.seenMillis()
                + (closing(record.flow()) ? Policy.CLOSING_MILLIS : limits.get().lifeMillis());
    }
}
