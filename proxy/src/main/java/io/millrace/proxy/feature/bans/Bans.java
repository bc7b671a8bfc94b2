package io.millrace.proxy.feature.bans;

import io.micrometer.core.instrument.Tags;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.Registration;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.net.loop.WallClock;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.traffic.client.ConnectionFilter;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The bans of a node. Whatever changes a record, be it a call, a peer or a file, {@link #refresh} brings it to the
 * table, the workers and the store.
 *
 * <p>Threading: any thread but a worker. Limits: {@value #MAX_ACTIVE} active bans.
 */
@NullMarked
public final class Bans implements FeaturePart, UpgradePart {

    /** The rest of a bulk map is left for tombstones, and for what two sides of a partition add. */
    static final int MAX_ACTIVE = 100_000;

    private static final Logger LOG = LoggerFactory.getLogger(Bans.class);

    private static final long EXPIRY_CHECK_MILLIS = 250;

    /** A search visits every connection, so bans that come in quick succession share one. */
    private static final long SEARCH_PAUSE_MILLIS = 200;

    /** A change that applies on this node: the ban that it has set or ended. */
    record Changed(Ban ban, CompletableFuture<Delivery> delivery) {}

    private final NodeContext node;
    private final Decisions decisions;
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-bans");
    private final AtomicBoolean refreshQueued = new AtomicBoolean();
    private final BanTable table = new BanTable();
    private final BanRecords records;
    private final BanStore store;
    private final BanDelivery delivery;
    private final OldProcessBans oldProcess;

    /** Null until the node has started, because the bans that it finds then are no news, and after a handover. */
    private @Nullable BanEvents events;

    private boolean expiryScheduled;
    private boolean searchDue;
    private boolean searching;
    private boolean handedOver;

    Bans(NodeContext node) {
        this.node = node;
        decisions = node.decisions().store();
        records = new BanRecords(decisions, this::refreshSoon);
        store = new BanStore(records, node.store());
        delivery = new BanDelivery(node.decisions(), store, this::receiveFromPeer);
        oldProcess = new OldProcessBans(records, node.inheritance(), thread);
    }

    public BanTable table() {
        return table;
    }

    @Override
    public synchronized void open() {
        store.load();
        apply(records.takeChanged());
        store.inherit(node.inheritance());
        // Taken here, so that they are not sent back to the old process.
        List<RecordKey> inherited = records.takeChanged();
        apply(inherited);
        store.save(inherited);
        refresh();
    }

    @Override
    public synchronized void onStarted() {
        refresh();
        events = new BanEvents(node.health()::record, decisions::nowNanos);
    }

    /** Bans a block, or replaces its ban. {@code requested} is null for the node's default scope. */
    synchronized Changed ban(Block block, Duration lasting, Origin origin, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        OverrideScope scope = decisions.scope(requested);
        refresh();
        if (table.size() >= MAX_ACTIVE && table.get(block) == null) {
            throw new DecisionRefusedException("there are " + MAX_ACTIVE
                    + " bans, which is the limit; unban some, or put a long list into access.deny-file");
        }
        SharedRecord record = records.newRecord(block, origin.at().plus(lasting), origin);
        return new Changed(new Ban(block, record, scope), write(record, scope));
    }

    /** Ends the ban of exactly this block. Empty if there is none. */
    synchronized Optional<Changed> unban(Block block, Origin origin, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        OverrideScope scope = decisions.scope(requested);
        refresh();
        Ban ban = table.get(block);
        if (ban != null && ban.scope() == OverrideScope.CLUSTER && scope == OverrideScope.NODE) {
            throw DecisionRefusedException.appliesToCluster("the ban");
        }
        return ban == null
                ? Optional.empty()
                : Optional.of(new Changed(ban, write(records.newRecord(block, null, origin), scope)));
    }

    private CompletableFuture<Delivery> write(SharedRecord record, OverrideScope scope)
            throws DecisionRefusedException {
        if (handedOver) {
            throw new DecisionRefusedException("this process has handed over to its successor; try again");
        }
        records.merge(scope, record);
        refresh();
        return delivery.deliver(scope, record);
    }

    /** Returns false if the record would not outlast this process. */
    private synchronized boolean receiveFromPeer(SharedRecord record) {
        records.merge(OverrideScope.CLUSTER, record);
        refresh();
        return !handedOver;
    }

    /** Reads the table while nothing changes it. */
    synchronized <T> T read(Function<BanTable, T> reader) {
        refresh();
        return reader.apply(table);
    }

    private void refreshSoon() {
        if (refreshQueued.compareAndSet(false, true)) {
            after(0, () -> refreshQueued.set(false));
        }
    }

    /** Runs a step under the lock, and then a refresh. */
    private void after(long millis, Runnable step) {
        Runnable task = () -> {
            synchronized (this) {
                try {
                    step.run();
                    refresh();
                } catch (RuntimeException e) {
                    LOG.error("applying bans failed", e);
                }
            }
        };
        var _ = thread.schedule(task, millis, TimeUnit.MILLISECONDS);
    }

    private void refresh() {
        List<RecordKey> changed = records.takeChanged();
        apply(changed);
        store.save(changed);
        oldProcess.send(changed);
        if (table.size() > 0 && !expiryScheduled) {
            expiryScheduled = true;
            after(EXPIRY_CHECK_MILLIS, () -> expiryScheduled = false);
        }
        if (searchDue && !searching) {
            endConnections();
        }
    }

    private void apply(List<RecordKey> changed) {
        long nowMillis = WallClock.source().millis();
        boolean hadBans = table.size() > 0;
        changed.forEach(key -> apply(key, nowMillis));
        table.expiredAt(nowMillis).forEach(ban -> apply(ban.record().key(), nowMillis));
        if (hadBans != (table.size() > 0)) {
            node.workers().all().forEach(worker -> worker.ban(hadBans ? null : this::isBanned));
        }
    }

    private void apply(RecordKey key, long nowMillis) {
        Block block = BanRecords.block(key);
        if (block == null) {
            return;
        }
        Ban before = table.get(block);
        Ban next = records.resolve(key, block, nowMillis);
        if (Objects.equals(before, next)) {
            return;
        }
        table.set(block, next);
        searchDue |= before == null;
        if (events != null && next != null) {
            events.banned(next, before != null);
        } else if (events != null && before != null) {
            events.ended(before, records.unbanOf(before));
        }
    }

    private void endConnections() {
        searchDue = false;
        searching = true;
        var _ = ConnectionFilter.ofClients(this::isBanned)
                .disconnect(node.workers())
                .whenComplete((ended, failure) -> {
                    if (failure != null) {
                        LOG.error("cannot end the connections of banned clients", failure);
                    } else if (ended > 0) {
                        LOG.info("ended connections and flows of banned clients: {}", ended);
                    }
                    after(SEARCH_PAUSE_MILLIS, () -> searching = false);
                });
    }

    @Override
    public Map<Object, Consumer<Registration>> metrics() {
        return Map.of(
                this,
                metrics -> metrics.gauge(
                        "millrace.bans", "Banned addresses and blocks", Tags.empty(), table, BanTable::size));
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        store.sendAll(successor);
    }

    @Override
    public void pause(TransferSink successor) throws IOException {
        store.sendChanges(successor);
    }

    @Override
    public void release(TransferSink successor) throws IOException {
        synchronized (this) {
            handedOver = true;
            refresh();
            events = null;
        }
        store.sendChanges(successor);
    }

    @Override
    public boolean receive(TransferMessage message) {
        return store.receive(message);
    }

    /** Takes the successor's records. The refresh that follows ends the connections, and nobody needs their number. */
    @Override
    public Optional<Integer> endConnections(TransferMessage request) {
        return store.receive(request) ? Optional.of(0) : Optional.empty();
    }

    @Override
    public void close() {
        delivery.close();
        OnDemandThread.finish(thread);
        synchronized (this) {
            refresh();
        }
    }

    private boolean isBanned(InetAddress address) {
        return table.covers(address.getAddress());
    }
}
