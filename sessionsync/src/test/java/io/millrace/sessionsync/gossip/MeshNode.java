package io.millrace.sessionsync.gossip;

import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.publish.Publisher;
import io.millrace.sessionsync.replicate.Replica;
import io.millrace.sessionsync.replicate.Settings;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedState;
import io.millrace.sessionsync.table.Pace;
import io.millrace.sessionsync.table.TableShape;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** One process of a {@link MeshSimulation}. It has no periodic comparison, which would hide what relaying loses. */
final class MeshNode implements Network {

    /** That of {@code detection: lan}. */
    private static final GossipTiming TIMING = new GossipTiming(100, 1_450, 250, 1_000);

    private static final long HOUR_NANOS = TimeUnit.HOURS.toNanos(1);

    final int index;
    final int seed;
    final Member member;
    final Router router;
    final Replica replica;
    final Map<Member, Long> arrivals = new HashMap<>();
    boolean frozen;
    int turns;
    private final MeshSimulation simulation;
    private final Publisher publisher;
    private final SharedState shared = new SharedState(new SharedState.Listener() {
        @Override
        public void onRecords() {}

        @Override
        public void onReports(int topic) {}
    });
    private final List<Runnable> unread = new ArrayList<>();
    private List<Member> contacts = List.of();
    private boolean woken;
    private long sleepsUntilNanos;

    MeshNode(MeshSimulation simulation, int index, int seed, long incarnation) {
        this.simulation = simulation;
        this.index = index;
        this.seed = seed;
        member = new Member("n" + index, incarnation);
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1 + index);
        router = new Router(member, address, this, TIMING, peers -> {});
        List<TableShape> tables = List.of(new TableShape(1, KeyKind.IPV4, 600_000, 0, 1_000, 4));
        replica = new Replica(
                new Settings(member, tables, 1_024, HOUR_NANOS, HOUR_NANOS, incarnation),
                router,
                record -> {},
                Pace.UNBROKEN);
        router.deliverTo(replica);
        replica.onWork(() -> woken = true);
        replica.share(shared);
        publisher = replica.newPublisher(64);
    }

    /** Sleeps for as long as the replica and the router allow. */
    void turn() {
        if (!frozen && (woken || !unread.isEmpty() || simulation.nowNanos() >= sleepsUntilNanos)) {
            woken = false;
            turns++;
            unread.forEach(Runnable::run);
            unread.clear();
            router.turn(simulation.nowNanos());
            replica.turn(simulation.nowNanos(), simulation.wallMillis());
            sleepsUntilNanos = simulation.nowNanos() + (replica.idle() ? router.planSleep() : 0);
        }
    }

    void receive(Member from, byte[] bytes) {
        addContact(from);
        unread.add(() -> router.onFrame(from, bytes, 0, bytes.length, simulation.nowNanos(), simulation.wallMillis()));
    }

    /** Creates a session and a shared record. */
    void write(long key) {
        publisher.assigned(1, 0, key, 7);
        SharedRecord.Author author = new SharedRecord.Author(member.name(), "test", "", "", simulation.wallMillis());
        shared.write(List.of(new SharedRecord(recordKey(key), 1, "on", author, SharedRecord.FOREVER)));
    }

    boolean has(long key) {
        return replica.tableOrNull(1).newReader().endpoint(0, key, simulation.nowNanos()) == 7
                && shared.records().get(recordKey(key)) != null;
    }

    private static SharedRecord.RecordKey recordKey(long key) {
        return new SharedRecord.RecordKey("test", Long.toString(key));
    }

    /** For example {@code n1 DIRECT}, or {@code n2 RELAYED n1}. */
    List<String> links() {
        return router.routes().peers().stream()
                .map(peer -> (peer.name() + " " + peer.link() + " " + String.join(" ", peer.via())).strip())
                .toList();
    }

    void addContact(Member other) {
        if (!contacts.contains(other)) {
            contacts = Stream.concat(contacts.stream(), Stream.of(other)).toList();
            woken = true;
        }
    }

    @Override
    public List<Member> contacts() {
        return contacts;
    }

    @Override
    public void connect(Member other, InetSocketAddress address) {
        addContact(other);
    }

    @Override
    public boolean send(Member to, Lane lane, byte[] frame) {
        simulation.send(this, to, frame);
        return true;
    }

    @Override
    public String toString() {
        return member.name() + " " + links() + " " + replica.state().reason();
    }
}
