package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.config.PoolIdentities;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.StoredFiles;
import io.millrace.proxy.net.loop.Clocks;
import io.millrace.sessionsync.shared.SharedMap;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.Author;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import io.millrace.sessionsync.shared.SharedState;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All runtime decisions of a node: its own records and the cluster's. After every change, local or remote, it hands the
 * new {@link DecisionView} to its followers, stores it, and then confirms it to the other nodes.
 *
 * <p>Threading: any thread but a worker or the health loop. Followers run under its lock and may wait for the health
 * loop. Limits: {@value #MAX_ACTIVE} active decisions.
 */
@NullMarked
public final class Decisions {

    /** Half of the records are left for tombstones, and for what two sides of a partition add. */
    public static final int MAX_ACTIVE = SharedMap.MAX_RECORDS / 2;

    private static final Logger LOG = LoggerFactory.getLogger(Decisions.class);

    private static final long DELIVERY_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long DELIVERY_POLL_MILLIS = 5;
    private static final int MAX_LOGGED = 50;

    /** Expiry follows the wall clock, so a step of that clock is noticed within this time. */
    private static final long EXPIRY_CHECK_MILLIS = 1_000;

    /** Works out the records of a change from the current decisions. */
    public interface Planner {
        List<Edit> plan(DecisionView view) throws DecisionRefusedException;
    }

    private final String node;
    private final String clusterName;
    private final @Nullable StateDirectory directory;
    private final @Nullable StoredFiles files;
    private final SharedMap own = new SharedMap(() -> {});
    private final SharedState shared = new SharedState(new PeerChanges());
    private final ScheduledExecutorService thread;
    private final Clocks clocks;
    private final List<Consumer<DecisionView>> followers = new ArrayList<>();
    private final AtomicBoolean refreshQueued = new AtomicBoolean();
    private final CountDownLatch synced = new CountDownLatch(1);
    private final List<IntConsumer> reportListeners = new CopyOnWriteArrayList<>();
    private volatile OverrideScope defaultScope = OverrideScope.NODE;
    private volatile DecisionView view = DecisionView.EMPTY;
    private volatile CompletableFuture<Void> saved = CompletableFuture.completedFuture(null);
    private volatile SharedMap.Snapshot applied = SharedMap.Snapshot.EMPTY;
    private @Nullable Future<?> expiry;
    private @Nullable StoredState lastSaved;
    private volatile PoolIdentities pools = PoolIdentities.NONE;
    private boolean open;

    /** Reads and starts nothing yet. {@code clusterName} is null without a cluster. */
    public Decisions(
            String node,
            @Nullable String clusterName,
            @Nullable StateDirectory directory,
            ScheduledExecutorService thread,
            Clocks clocks) {
        this.thread = thread;
        this.clocks = clocks;
        this.node = node;
        this.clusterName = clusterName == null ? "" : clusterName;
        this.directory = directory;
        this.files = directory == null ? null : directory.files("decisions", StateFile.MAX_BYTES);
    }

    /** Loads and applies the stored decisions. */
    public synchronized void open() {
        StoredState stored = Objects.requireNonNullElse(load(), StoredState.empty(clusterName));
        // A directory that is not writable gets a write, whose failure is in the status from the start.
        lastSaved = directory != null && directory.writable() ? stored : null;
        open(stored);
        if (files != null) {
            files.flush();
        }
    }

    @Nullable
    StoredState load() {
        return files == null ? null : files.load(StateFile.NAME, StateFile::decode);
    }

    synchronized void open(StoredState stored) {
        if (stored.clusterName().equals(clusterName)) {
            shared.records().restore(stored.cluster());
        }
        pools = stored.pools();
        open = true;
        merge(stored);
    }

    /** Adds the records of an earlier process. */
    synchronized void merge(StoredState stored) {
        own.merge(stored.node());
        if (stored.clusterName().equals(clusterName)) {
            shared.records().merge(stored.cluster().records());
        } else if (own.merge(stored.cluster().records())) {
            LOG.warn("the stored decisions of cluster {} now apply to this node alone", stored.clusterName());
        }
        refresh();
    }

    StoredState state() {
        return new StoredState(
                clusterName, own.snapshot().records(), shared.records().snapshot(), pools);
    }

    /** The pools of this node's file. */
    PoolIdentities pools() {
        return pools;
    }

    /** Takes the pools of the next file, and moves the overrides of those that it renames. */
    synchronized void movePools(PoolIdentities next) {
        refresh();
        long nowMillis = clocks.wall().millis();
        Author author = new Author(node, "configuration", node, "the pools have changed", nowMillis);
        long version = nextVersion(nowMillis);
        OverrideRecords ofCluster = view.overrides(OverrideScope.CLUSTER, pools);
        own.merge(view.overrides(OverrideScope.NODE, pools).moveTo(next, ofCluster, version, author));
        if (inCluster()) {
            share(ofCluster.moveTo(next, ofCluster, version, author));
        }
        pools = next;
        refresh();
    }

    private void share(List<SharedRecord> records) {
        if (!records.isEmpty()) {
            shared.write(records);
        }
    }

    private long nextVersion(long nowMillis) {
        return Math.max(own.nextVersion(nowMillis), shared.records().nextVersion(nowMillis));
    }

    /** What the cluster replicates. */
    public SharedState shared() {
        return shared;
    }

    /** Waits until this node has the decisions of its peers, at most for this long, and applies them. */
    public boolean awaitSynced(long millis) throws InterruptedException {
        boolean inTime = synced.await(millis, TimeUnit.MILLISECONDS);
        refresh();
        return inTime;
    }

    /** The scope of calls that name none, and of failback holds. */
    public void defaultScope(OverrideScope scope) {
        defaultScope = inCluster() ? scope : OverrideScope.NODE;
    }

    public OverrideScope scope(@Nullable OverrideScope requested) throws DecisionRefusedException {
        if (requested == OverrideScope.CLUSTER && !inCluster()) {
            throw new DecisionRefusedException("this node has no cluster (expected: scope node)");
        }
        return requested == null ? defaultScope : requested;
    }

    public OverrideScope defaultScope() {
        return defaultScope;
    }

    public @Nullable StateDirectory directory() {
        return directory;
    }

    public long nowNanos() {
        return clocks.nowNanos();
    }

    public String node() {
        return node;
    }

    /** Empty without a cluster. */
    public String clusterName() {
        return clusterName;
    }

    public boolean inCluster() {
        return !clusterName.isEmpty();
    }

    /** Whether the hold of a DNS policy could reach another node or a later process. Otherwise it needs no record. */
    public boolean keepsHolds() {
        return directory != null || inCluster();
    }

    /** The author of decisions that this node takes by itself. */
    public Origin automatic(String reason) {
        return new Origin("failover", node, reason, clocks.wall().instant());
    }

    /** The author of a failback hold that stays on this node until a client has used the backup. */
    public Origin unused(String reason) {
        return automatic(reason + Decision.UNUSED);
    }

    /** The decisions that are applied. Takes no lock. */
    public DecisionView view() {
        return view;
    }

    public synchronized void follow(Consumer<DecisionView> follower) {
        followers.add(follower);
        follower.accept(view);
    }

    /** Adds a listener for changes in the reports of other nodes. It must not block. */
    public void onReports(ReportTopic topic, Runnable listener) {
        reportListeners.add(changed -> {
            if (changed == topic.number()) {
                listener.run();
            }
        });
    }

    /** Runs a task under the lock on the decisions thread, for callers that must not wait. */
    public void execute(Runnable task) {
        thread.execute(() -> guarded(task));
    }

    /** The same after a delay on the monotonic clock. */
    public Future<?> schedule(Runnable task, long delayNanos) {
        return thread.schedule(() -> guarded(task), delayNanos, TimeUnit.NANOSECONDS);
    }

    /** The same, unless {@code queued} shows that the task is waiting already. */
    public void executeOnce(AtomicBoolean queued, Runnable task) {
        if (queued.compareAndSet(false, true)) {
            execute(() -> {
                queued.set(false);
                task.run();
            });
        }
    }

    /** Changes a follower under the lock, and has it catch up. */
    public synchronized void refreshAfter(Runnable change) {
        change.run();
        refresh();
    }

    /** Writes and applies a change. The result completes when it is stored and confirmed, or after a short wait. */
    public synchronized CompletableFuture<Delivery> change(OverrideScope scope, Origin origin, Planner planner)
            throws DecisionRefusedException {
        refresh();
        List<Edit> edits = planner.plan(view);
        long added = edits.stream()
                .filter(edit -> edit.value() != null && view.active(edit.key()) == null)
                .count();
        if (added > 0 && view.active().size() + added > MAX_ACTIVE) {
            throw DecisionRefusedException.tooMany();
        }
        write(scope, origin, edits);
        CompletableFuture<Delivery> delivery = new CompletableFuture<>();
        List<RecordKey> keys = edits.stream().map(Edit::key).toList();
        awaitDelivery(scope, keys, saved, nowNanos() + DELIVERY_WAIT_NANOS, delivery);
        return delivery;
    }

    /** Writes and applies records, in this order, without any check. */
    public synchronized void write(OverrideScope scope, Origin origin, List<Edit> edits) {
        if (edits.isEmpty()) {
            return;
        }
        Author author = author(origin);
        long version = nextVersion(author.atMillis());
        List<SharedRecord> records = new ArrayList<>();
        for (Edit edit : edits) {
            records.add(new SharedRecord(edit.key(), version++, edit.value(), author, edit.untilMillis()));
        }
        if (scope == OverrideScope.CLUSTER) {
            shared.write(records);
        } else {
            own.merge(records);
        }
        refresh();
    }

    /** The author of a record that is written on this node. */
    public Author author(Origin origin) {
        String by = origin.by().substring(0, Math.min(origin.by().length(), SharedRecord.MAX_CHARS));
        return new Author(node, by, origin.from(), origin.reason(), origin.at().toEpochMilli());
    }

    private void awaitDelivery(
            OverrideScope scope,
            List<RecordKey> keys,
            Future<?> saving,
            long deadlineNanos,
            CompletableFuture<Delivery> result) {
        SortedMap<String, Confirmation> nodes =
                scope == OverrideScope.CLUSTER ? shared.confirmations(keys) : new TreeMap<>();
        boolean written = saving.isDone();
        if ((!written || nodes.containsValue(Confirmation.PENDING)) && nowNanos() - deadlineNanos < 0) {
            var unused = thread.schedule(
                    () -> awaitDelivery(scope, keys, saving, deadlineNanos, result),
                    DELIVERY_POLL_MILLIS,
                    TimeUnit.MILLISECONDS);
            return;
        }
        nodes.put(node, Confirmation.CONFIRMED);
        String problem = null;
        if (directory != null && files != null) {
            problem = written ? files.writeProblem() : "writing to " + directory.path() + " has not finished yet";
        }
        SortedMap<String, String> peerProblems = shared.storeProblems();
        // A peer reports anew only when it confirms a record.
        peerProblems.keySet().removeIf(peer -> keys.isEmpty() || nodes.get(peer) != Confirmation.CONFIRMED);
        result.complete(
                new Delivery(scope, inCluster(), directory != null && problem == null, problem, nodes, peerProblems));
    }

    private synchronized void refresh() {
        if (!open) {
            return;
        }
        SharedMap.Snapshot cluster = shared.records().snapshot();
        DecisionView before = view;
        if (inCluster()) {
            // A record from a clock that was ahead must not hide the cluster's records that arrive after the
            // correction.
            own.rewind(
                    before.equals(DecisionView.EMPTY) ? cluster : applied,
                    clocks.wall().millis());
        }
        DecisionView next = viewWith(cluster);
        if (overwriteOutdated(next)) {
            cluster = shared.records().snapshot();
            next = viewWith(cluster);
        }
        view = next;
        clearReplaced();
        logNews(before);
        followers.forEach(follower -> guarded(() -> follower.accept(view)));
        store(cluster);
        if (inCluster()) {
            confirmOnceSaved(cluster);
        }
        scheduleExpiry();
    }

    private DecisionView viewWith(SharedMap.Snapshot cluster) {
        return new DecisionView(
                own.snapshot().records(), cluster.records(), clocks.wall().millis());
    }

    /* The node's records may have changed since the view was made. */
    private void store(SharedMap.Snapshot cluster) {
        List<SharedRecord> ofNode = own.snapshot().records();
        // A lone node without records has nothing that a rename could move, and needs no file.
        boolean needsPools = inCluster() || !ofNode.isEmpty();
        StoredState state = new StoredState(clusterName, ofNode, cluster, needsPools ? pools : PoolIdentities.NONE);
        if (files != null && !state.equals(lastSaved)) {
            lastSaved = state;
            saved = files.save(StateFile.NAME, () -> StateFile.encode(state)).toCompletableFuture();
        }
    }

    /* An override has several keys after a rename or a move, and a call writes only one. Returns whether it wrote. */
    private boolean overwriteOutdated(DecisionView current) {
        OverrideRecords ofNode = current.overrides(OverrideScope.NODE, pools);
        OverrideRecords ofCluster = current.overrides(OverrideScope.CLUSTER, pools);
        boolean changed = own.merge(ofNode.outdated());
        changed |= own.merge(ofNode.replacedBy(ofCluster));
        List<SharedRecord> copies = ofCluster.outdated();
        share(copies);
        return changed || !copies.isEmpty();
    }

    /* Otherwise they would return when the cluster's tombstone is evicted. */
    private void clearReplaced() {
        own.merge(view.replacedOnNode().stream()
                .map(old -> new SharedRecord(old.key(), old.version() + 1, null, old.author(), SharedRecord.FOREVER))
                .toList());
    }

    private void confirmOnceSaved(SharedMap.Snapshot cluster) {
        applied = cluster;
        var unused = saved.thenRun(() -> {
            // Completions may run in any order, and an earlier state must not be confirmed after a later one.
            synchronized (shared) {
                if (cluster.equals(applied)) {
                    shared.markApplied(cluster, files == null ? null : files.writeProblem());
                }
            }
        });
    }

    /** The admin API logs the calls to this node. This logs what peers and the state file bring. */
    private void logNews(DecisionView before) {
        Set<Decision> known = new HashSet<>(before.active());
        view.active().stream()
                .filter(decision -> !known.contains(decision))
                .filter(decision -> before.equals(DecisionView.EMPTY) || !node.equals(decision.node()))
                .limit(MAX_LOGGED)
                .forEach(decision -> LOG.info(
                        "decision of node {}: {} of {} is {}, by {}",
                        decision.node(),
                        decision.key().kind(),
                        decision.key().subject(),
                        decision.value(),
                        decision.origin()));
        before.active().stream()
                .filter(decision -> decision.shared() && view.active(decision.key()) == null)
                .limit(MAX_LOGGED)
                .forEach(decision -> LOG.info(
                        "decision ended: {} of {} ({})",
                        decision.key().kind(),
                        decision.key().subject(),
                        view.cause(decision.key())));
    }

    private synchronized void scheduleExpiry() {
        if (expiry != null) {
            expiry.cancel(false);
        }
        if (view.nextExpiryMillis() != SharedRecord.FOREVER) {
            long leftMillis = view.nextExpiryMillis() - clocks.wall().millis();
            expiry = leftMillis <= EXPIRY_CHECK_MILLIS
                    ? thread.schedule(this::refresh, leftMillis, TimeUnit.MILLISECONDS)
                    : thread.schedule(this::scheduleExpiry, EXPIRY_CHECK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** Runs a task under the lock on this thread, and logs its failure. */
    public synchronized void guarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.error("applying overrides failed", e);
        }
    }

    /** Stores what has arrived until now, and releases the state directory. */
    public void close() {
        OnDemandThread.finish(thread);
        synchronized (this) {
            refresh();
            open = false;
        }
        if (directory != null) {
            directory.close();
        }
    }

    /** Called by the replication thread. */
    private final class PeerChanges implements SharedState.Listener {
        @Override
        public void onRecords() {
            if (shared.synced()) {
                synced.countDown();
            }
            executeOnce(refreshQueued, Decisions.this::refresh);
        }

        @Override
        public void onReports(int topic) {
            reportListeners.forEach(listener -> listener.accept(topic));
        }
    }
}
