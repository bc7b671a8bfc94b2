package io.millrace.sessionsync.replicate;

import io.millrace.sessionsync.cluster.Cluster;
import io.millrace.sessionsync.cluster.ClusterListener;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.key.Mix;
import io.millrace.sessionsync.publish.Publisher;
import io.millrace.sessionsync.shared.SharedState;
import io.millrace.sessionsync.table.Pace;
import io.millrace.sessionsync.table.SessionTable;
import io.millrace.sessionsync.table.TableShape;
import io.millrace.sessionsync.wire.FrameReader;
import io.millrace.sessionsync.wire.Refusal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * One node's part in the replication of sessions.
 *
 * <p>Threading: one thread calls {@link #turn} every few milliseconds and all else here, but for {@link #newPublisher},
 * {@link #tableOrNull} and {@link #state}, which any thread may call.
 * <br>Time: steady nanoseconds and wall milliseconds come in.
 * <br>Limits: peers that went are remembered, {@value #MOST_REMEMBERED} at most, so that one that was only out of reach goes on
 * where it stopped; every queue, log and request is bounded where it is.
 */
public final class Replica implements ClusterListener {

    private static final int MOST_REMEMBERED = 64;
    private static final int MOST_A_TURN = 1 << 14;

    /** It stays awake for this many turns after a session, so that event loops seldom pay for waking it. */
    private static final int AWAKE_TURNS = 50;

    private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Settings settings;
    private final Pace onceReady;
    private final Store store;
    private final Post post;
    private final Streams streams;
    private final Comparison comparison;
    private final Joining joining;
    private final FrameReader reader;
    private final Dispatch dispatch;
    private final SharedChannel shared;
    private final Random random;
    private final List<Publisher> publishers = new CopyOnWriteArrayList<>();
    private final Map<String, Peer> peers = new LinkedHashMap<>();
    private final Map<String, Peer> remembered = new LinkedHashMap<>();
    private SessionTransfer transfer;
    private long framesRefused;
    private long comparisons;
    private long comparisonsFailed;
    private boolean comparing;
    private long compareAtNanos;
    private boolean postponed;
    private long postponedUntilNanos;
    private boolean started;
    private volatile ReplicaState state;
    private volatile boolean cutOff;
    private volatile boolean settled;
    private volatile Runnable wake = () -> {};
    private int awakeTurns;
    private boolean idle;

    /**
     * A node that has not been told of the cluster yet.
     *
     * @param onControl is told of every control record that is new
     * @param onceReady the pace of work for peers from when the node is ready; until then it has no clients to give way to
     */
    public Replica(Settings settings, Cluster cluster, Consumer<ControlRecord> onControl, Pace onceReady) {
        Pace pace = () -> {
            if (state.ready()) {
                onceReady.giveWay();
            }
        };
        this.settings = settings;
        this.onceReady = onceReady;
        this.random = new Random(settings.seed());
        this.store = new Store(settings, onControl, pace);
        this.reader = new FrameReader(pace);
        this.post = new Post(cluster, settings.self().incarnation(), pace);
        this.streams = new Streams(store, post, pace);
        this.comparison = new Comparison(store, post, Mix.of(settings.self().incarnation()));
        this.joining = new Joining(settings, store, random);
        this.shared = new SharedChannel(post);
        this.dispatch = new Dispatch(
                settings.self().incarnation(), store, new Donor(store, post, pace, this::whole), comparison, shared);
        this.state = observed();
    }

    /** A node that has nobody to tell. */
    public static Replica alone(Settings settings) {
        return new Replica(settings, (to, lane, frame) -> false, control -> {}, Pace.UNBROKEN);
    }

    /** Replicates this state too, from the next turn on. Any thread, once. */
    public void share(SharedState sharedState) {
        sharedState.onUnsent(() -> wake.run());
        shared.attach(sharedState);
        wake.run();
    }

    /** Sets what other threads call when they leave work for the next turn. It must not block. */
    public void onWork(Runnable wakeUp) {
        wake = wakeUp;
    }

    /**
     * Sets whether this node has lost its own network. What it assigns meanwhile, and until it is {@link #settled} again,
     * gives way to the assignments of the others. Any thread.
     */
    public void cutOff(boolean now) {
        if (cutOff != now) {
            cutOff = now;
            wake.run();
        }
    }

    /** Whether this node has peers, and no comparison of its tables with theirs is due or under way. Any thread. */
    public boolean settled() {
        return settled;
    }

    /** A ring for one more event loop, of so many sessions, a power of two. */
    public Publisher newPublisher(int capacity) {
        Publisher publisher = new Publisher(capacity, () -> wake.run());
        publishers.add(publisher);
        return publisher;
    }

    /**
     * The tables from now on. One that was there before keeps its sessions, also where its lifetimes or its size are others; it is
     * another object then.
     */
    public void tables(List<TableShape> shapes, long nowNanos, long wallMillis) {
        store.at(nowNanos, wallMillis);
        if (store.tables(shapes)) {
            comparison.stop();
            joining.compareAgain();
            peers.values().forEach(Peer::onTables);
        }
    }

    /** The table of a name, {@code null} when there is none: to look up in from other threads, through a reader of its own. */
    public SessionTable tableOrNull(long name) {
        return store.tableOrNull(name);
    }

    /** The number of sessions in all tables, with those that are just ending. Any thread. */
    public long sessions() {
        return store.tables().stream().mapToLong(SessionTable::size).sum();
    }

    /** The latest control record about a subject, {@code null} when nothing was said. */
    public ControlRecord controlOrNull(int kind, int scope, long subject) {
        return store.control().recordOrNull(kind, scope, subject);
    }

    /** The sum over all control records, equal on nodes that know the same. */
    public long controlRoot() {
        return store.control().root();
    }

    /** What an operator is shown, as of the last turn. */
    public ReplicaState state() {
        return state;
    }

    /** Says something to all nodes: of kind {@link ControlRecord#VOID} or {@link ControlRecord#KEY}. */
    public void say(int kind, int scope, long subject, long value, long nowNanos, long wallMillis) {
        store.at(nowNanos, wallMillis);
        store.say(kind, scope, subject, value);
    }

    /** What copies the tables to or from another process. It sees all that the event loops have published until now. */
    public SessionTransfer transfer(long nowNanos, long wallMillis) {
        store.at(nowNanos, wallMillis);
        publishers.forEach(publisher -> publisher.drain(store, MOST_A_TURN));
        if (transfer == null) {
            transfer = new SessionTransfer(store);
        }
        return transfer;
    }

    /** Ends a {@link #transfer}, so that the next one begins with all sessions. */
    public void endTransfer() {
        transfer = null;
        store.alsoLogTo(null);
    }

    @Override
    public boolean awaitsSuccessor(String name) {
        return shared.awaitsSuccessor(name);
    }

    /** Assigns a key of a table to an endpoint, as an event loop does through its {@link Publisher}. */
    public void assign(long table, long hi, long lo, long endpoint, long nowNanos, long wallMillis) {
        store.at(nowNanos, wallMillis);
        store.onAssigned(table, hi, lo, endpoint);
    }

    @Override
    public void onMembers(Collection<Member> others, long nowNanos) {
        Set<String> names = new HashSet<>();
        for (Member member : others) {
            if (!member.name().equals(settings.self().name()) && names.add(member.name())) {
                onMember(member, nowNanos);
            }
        }
        for (Peer peer : new ArrayList<>(peers.values())) {
            if (!names.contains(peer.member().name())) {
                onGone(peer);
            }
        }
        names.add(settings.self().name());
        streams.owners(new Owners(names, Owners.ALL));
        joining.onMembers(peers.values());
    }

    @Override
    public void onPathChanged(Member member) {
        Peer peer = peers.get(member.name());
        if (peer != null) {
            peer.resend();
        }
    }

    @Override
    public void onFrame(Member from, byte[] bytes, int offset, int length, long nowNanos, long wallMillis) {
        Peer peer = peers.get(from.name());
        if (peer == null || !peer.member().equals(from)) {
            framesRefused++;
            return;
        }
        store.at(nowNanos, wallMillis);
        dispatch.of(peer);
        if (reader.read(bytes, offset, length, dispatch) != Refusal.NONE) {
            framesRefused++;
        }
    }

    /** Takes what event loops published, tells the peers, goes on with what is under way. */
    public void turn(long nowNanos, long wallMillis) {
        store.at(nowNanos, wallMillis);
        onceReady.onTurn();
        if (cutOff && store.settled()) {
            store.unsettle();
        }
        boolean wantsUses = store.recordsUses() && !cutOff;
        awakeTurns = Math.max(0, awakeTurns - 1);
        for (Publisher publisher : publishers) {
            publisher.wantUses(wantsUses);
            awakeTurns = publisher.drain(store, MOST_A_TURN) > 0 ? AWAKE_TURNS : awakeTurns;
        }
        store.sweep();
        streams.onTurn();
        boolean exchanges = false;
        for (Peer peer : peers.values()) {
            streams.tell(peer, nowNanos);
            peer.puller().turn(nowNanos);
            exchanges |= peer.outbound(Store.DELTA).lag() > 0 || !peer.puller().idle();
        }
        compare(nowNanos);
        shared.turn(peers, joining.ready(), nowNanos);
        settled = !peers.isEmpty() && whole();
        idle = awakeTurns == 0 && !exchanges && !comparing && joining.ready() && !shared.busy();
        state = observed();
    }

    /** Whether nothing is under way, so that it can turn less often until a frame comes or {@link #onWork} is called. */
    public boolean idle() {
        return idle;
    }

    private void compare(long nowNanos) {
        comparison.turn(nowNanos);
        if (comparing && comparison.state() != Comparison.State.RUNNING) {
            boolean done = comparison.state() == Comparison.State.DONE;
            comparisons += done ? 1 : 0;
            comparisonsFailed += done ? 0 : 1;
            if (comparison.state() != Comparison.State.FAILED) {
                comparison.peerOrNull().onCompared(comparison.lacked());
            }
            if (!store.settled() && worthAnother(nowNanos)) {
                comparison.peerOrNull().compareDue(true);
            }
        }
        joining.turn(peers.values(), comparison, nowNanos);
        if (joining.ready()) {
            post.ready();
            settle(nowNanos);
            startComparison(nowNanos);
        }
        comparing = comparison.state() == Comparison.State.RUNNING;
    }

    /* A clock that was wrong when its machine started is set right soon, or for long not. */
    private boolean worthAnother(long nowNanos) {
        return comparison.state() == Comparison.State.FAILED
                || comparison.state() == Comparison.State.CLOCKS_APART && joining.isNew(nowNanos);
    }

    private boolean whole() {
        return store.settled()
                && comparison.state() != Comparison.State.RUNNING
                && peers.values().stream().noneMatch(Peer::compareDue);
    }

    /* What this node assigned until now gave way to whatever the others had. One that is new and alone may only not have found them. */
    private void settle(long nowNanos) {
        if (!store.settled()
                && !cutOff
                && !(peers.isEmpty() && joining.isNew(nowNanos))
                && comparison.state() != Comparison.State.RUNNING
                && peers.values().stream().noneMatch(Peer::compareDue)) {
            store.settle();
        }
    }

    /* One that is due at once, else any that is not spared every now and then: half to one and a half times as often as set. */
    private void startComparison(long nowNanos) {
        if (!started) {
            started = true;
            compareAtNanos = nowNanos + pause();
        }
        if (!comparison.mayStart(nowNanos)) {
            return;
        }
        List<Peer> due = peers.values().stream().filter(Peer::compareDue).toList();
        boolean anyway = nowNanos - compareAtNanos >= 0;
        if (peers.isEmpty() || due.isEmpty() && !anyway) {
            postponed = false;
            return;
        }
        List<Peer> from = caughtUp(due.isEmpty() ? peers.values() : due, nowNanos);
        if (from.isEmpty()) {
            return;
        }
        // Only a comparison shows that a clock is right again, so every second one is with such a peer.
        if (comparison.state() != Comparison.State.CLOCKS_APART && from.stream().anyMatch(Peer::clockAhead)) {
            from = from.stream().filter(Peer::clockAhead).toList();
        }
        Peer with = from.get(random.nextInt(from.size()));
        if (!with.spared(nowNanos)) {
            comparison.start(with, nowNanos);
        }
        if (anyway) {
            compareAtNanos = nowNanos + pause();
        }
    }

    /*
     * What one of both is about to be told, by whomever, would be taken for a difference, and whole buckets be pulled for it. So it is told
     * first. Who tells this node much tells it the others as well, and not all of them take it in as quickly.
     */
    private List<Peer> caughtUp(Collection<Peer> candidates, long nowNanos) {
        boolean quiet = peers.values().stream().noneMatch(peer -> peer.toldMuchLately(nowNanos));
        List<Peer> ready = candidates.stream()
                .filter(peer -> quiet && !peer.catchingUp(nowNanos))
                .toList();
        if (!ready.isEmpty()) {
            postponed = false;
            return ready;
        }
        if (!postponed) {
            postponed = true;
            postponedUntilNanos = nowNanos + CATCH_UP_NANOS;
        }
        if (nowNanos - postponedUntilNanos < 0) {
            return ready;
        }
        return List.copyOf(candidates);
    }

    private long pause() {
        return (long) (settings.compareEveryNanos() * (0.5 + random.nextDouble()));
    }

    private void onMember(Member member, long nowNanos) {
        Peer known = peers.get(member.name());
        if (known != null && known.member().equals(member)) {
            return;
        }
        if (known != null) {
            onLost(known);
        }
        store.onPeerBack(member.name());
        Peer before = remembered.remove(member.name());
        if (before != null && before.member().equals(member)) {
            before.onBack();
            peers.put(member.name(), before);
        } else {
            Peer peer = new Peer(member, store, post);
            peer.compareDue(!store.settled());
            peers.put(member.name(), peer);
        }
    }

    private void onGone(Peer peer) {
        peers.remove(peer.member().name());
        store.onPeerLost(peer.member().name());
        onLost(peer);
        remembered.put(peer.member().name(), peer);
        if (remembered.size() > MOST_REMEMBERED) {
            remembered.remove(remembered.keySet().iterator().next());
        }
    }

    /* What it told only some of the others, these find out from each other. */
    private void onLost(Peer peer) {
        comparison.onGone(peer);
        joining.compareAgain();
        peers.values().forEach(Peer::onLoss);
    }

    private ReplicaState observed() {
        List<ReplicaState.PeerState> seen = new ArrayList<>(peers.size());
        for (Peer peer : peers.values()) {
            Outbound delta = peer.outbound(Store.DELTA);
            seen.add(new ReplicaState.PeerState(
                    peer.member().name(),
                    peer.ready(),
                    delta.lag(),
                    delta.resends(),
                    peer.differencesOrNull(),
                    peer.clockAhead()));
        }
        return new ReplicaState(
                joining.ready(),
                joining.reason(),
                seen,
                store.merged(),
                store.refused(),
                store.ahead(),
                store.skipped(),
                framesRefused + shared.refused(),
                dispatch.repeated(),
                reader.skipped(),
                post.refused(),
                streams.overruns(),
                comparisons,
                comparisonsFailed);
    }
}
