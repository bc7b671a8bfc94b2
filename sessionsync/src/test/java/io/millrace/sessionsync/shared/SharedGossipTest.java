package io.millrace.sessionsync.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.shared.SharedRecord.Author;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A seeded simulation of nodes that replicate shared state over links that lose, delay and reorder messages. */
class SharedGossipTest {

    private static final int TURN_MILLIS = 5;
    private static final int TOPIC = 1;

    private static final SharedState.Listener NO_LISTENER = new SharedState.Listener() {
        @Override
        public void onRecords() {}

        @Override
        public void onReports(int topic) {}
    };

    private record Node(Member member, SharedState state, SharedGossip gossip) {}

    private record InFlight(long dueMillis, int from, int to, ByteBuffer message) {}

    private final List<Node> nodes = new ArrayList<>();
    private final PriorityQueue<InFlight> inFlight = new PriorityQueue<>(Comparator.comparingLong(InFlight::dueMillis));
    private final Random random = new Random(24);
    private BiPredicate<Integer, Integer> linked = (from, to) -> true;
    private BiPredicate<Integer, Integer> lost = (from, to) -> false;
    private int maxRecords = SharedMap.MAX_RECORDS;
    private long nowMillis = 1_000;
    private int recordMessages;

    @Test
    void aCompleteMeshSendsNothingTwiceAndConfirms() {
        start(4);
        SharedRecord drain = write(0, "a", "on");
        assertThat(confirmations(0, drain)).containsOnly(Confirmation.PENDING);

        run(50);
        assertThat(confirmations(0, drain)).hasSize(3).containsOnly(Confirmation.CONFIRMED);
        run(2_000);
        assertThat(recordMessages).isEqualTo(3);
    }

    @Test
    void recordsCrossAChainWithinASecond() {
        linked = (from, to) -> Math.abs(from - to) == 1;
        start(3);
        SharedRecord drain = write(0, "a", "on");

        run(1_000);

        assertThat(state(2).records().get(drain.key())).isEqualTo(drain);
    }

    @Test
    void aLostReportIsSentAgain() {
        start(2);
        lost = (from, to) -> true;
        state(0).reports().publish(TOPIC, new byte[] {7});
        run(50);
        lost = (from, to) -> false;

        run(1_000);

        assertThat(state(1).reports().current(TOPIC)).containsExactly(entry("n0", ByteBuffer.wrap(new byte[] {7})));
    }

    @Test
    void aPeerThatKnowsEightTopicsGetsOnlyThose() {
        start(2);
        state(0).reports().publish(TOPIC, new byte[] {1});
        state(0).reports().publish(9, new byte[] {9});
        run(100);
        assertThat(state(1).reports().current(9)).containsOnlyKeys("n0");

        Member old = new Member("old", 1);
        // A summary of the first release: its type, horizon, and no sums or sequences.
        byte[] summary = ByteBuffer.allocate(1 + 8 + 8 + 1).put((byte) 1).array();
        List<Integer> topics = new ArrayList<>();
        assertThat(nodes.get(0).gossip().onMessage(old, summary, nowMillis * 1_000_000))
                .isTrue();
        nodes.get(0).gossip().turn(List.of(old), true, nowMillis * 1_000_000, (to, message) -> {
            if (SharedCodec.decode(message) instanceof SharedMessage.Report report) {
                topics.add(report.topic());
            }
        });
        assertThat(topics).containsExactly(SharedState.APPLIED_TOPIC, TOPIC);
    }

    @Test
    void bulkRecordsAndTheirTombstonesReachANodeThatWasCutOff() {
        start(2);
        List<SharedRecord> many = IntStream.range(0, 2 * SharedMap.MAX_RECORDS)
                .mapToObj(i -> record(0, "k" + i, "on"))
                .toList();
        SharedRecord drain = write(0, "drain", "on");
        state(0).bulkRecords().merge(many);
        add(SharedMap.Snapshot.EMPTY);
        while (!state(2).synced()) {
            run(TURN_MILLIS);
            assertThat(nowMillis).isLessThan(10_000);
        }
        assertThat(state(2).bulkRecords().sums())
                .isEqualTo(state(0).bulkRecords().sums());
        assertThat(state(2).records().snapshot().records()).containsExactly(drain);

        linked = (from, to) -> from != 2 && to != 2;
        SharedRecord cleared = record(0, "k7", null);
        state(0).bulkRecords().merge(List.of(cleared));
        run(2_000);
        linked = (from, to) -> true;
        run(1_000);

        assertThat(nodes)
                .allMatch(node -> cleared.equals(node.state().bulkRecords().get(cleared.key())));
    }

    @Test
    void aSlowLinkGetsWholeBucketsOfBulkRecords() {
        SharedMap full = SharedMap.bulk();
        SharedMap empty = SharedMap.bulk();
        start(1);
        full.merge(IntStream.range(0, 10_000)
                .mapToObj(i -> record(0, "k" + i, "on"))
                .toList());
        RecordRepair repair = new RecordRepair(full, SharedMessage.Records::new);

        for (int summaries = 0; !repair.matched(); summaries++) {
            assertThat(summaries).isLessThan(1_000);
            int[] room = {2};
            repair.onSummary(empty.summary(), message -> {
                if (room[0]-- > 0 && SharedCodec.decode(message) instanceof SharedMessage.Records sent) {
                    empty.merge(sent.records());
                    return true;
                }
                return false;
            });
        }

        assertThat(empty.sums()).isEqualTo(full.sums());
    }

    @Test
    void aPeerWithoutBulkRecordsGetsNoneAndIsNotAwaited() {
        add(SharedMap.Snapshot.EMPTY);
        state(0).bulkRecords().merge(List.of(record(0, "a", "on")));
        Member old = new Member("old", 1);
        SharedMessage.Summary summary =
                new SharedMessage.Summary(state(0).records().summary(), Collections.nCopies(16, 0L), null);
        List<SharedMessage> sent = new ArrayList<>();

        nodes.get(0).gossip().onMessage(old, SharedCodec.encode(summary), 0);
        nodes.get(0).gossip().turn(List.of(old), true, 0, (to, message) -> sent.add(SharedCodec.decode(message)));

        assertThat(sent).hasOnlyElementsOfType(SharedMessage.Summary.class);
        assertThat(state(0).synced()).isTrue();
        assertThat(state(0).peersWithoutBulk()).containsExactly("old");
    }

    @Test
    void recordsCrossAStarAndOneWayLoss() {
        linked = (from, to) -> from == 0 || to == 0 || from + to == 3;
        lost = (from, to) -> from == 1 && to == 2;
        start(5);
        SharedRecord drain = write(1, "a", "on");

        run(1_000);

        assertThat(nodes).allMatch(node -> drain.equals(node.state().records().get(drain.key())));
    }

    @Test
    void randomWritesConvergeAfterLossAndPartitions() {
        start(4);
        for (int round = 0; round < 20; round++) {
            int side = random.nextInt(16);
            linked = (from, to) -> (side >> from & 1) == (side >> to & 1);
            lost = (from, to) -> random.nextInt(4) == 0;
            for (int i = 0; i < 10; i++) {
                write(random.nextInt(4), "k" + random.nextInt(12), random.nextBoolean() ? null : "v" + i);
                run(random.nextInt(40));
            }
            linked = (from, to) -> true;
            lost = (from, to) -> false;
            run(1_000);
            assertThat(nodes.stream()
                            .map(node -> node.state().records().snapshot().records())
                            .distinct())
                    .as("round %d", round)
                    .hasSize(1);
        }
    }

    @Test
    void aJoiningNodeIsSyncedOnlyOnceItHasAllRecords() {
        start(2);
        for (int i = 0; i < 2_000; i++) {
            state(0).records().merge(List.of(record(0, "k" + i, "on".repeat(50))));
        }
        add(SharedMap.Snapshot.EMPTY);

        for (int i = 0; i < 200 && !state(2).synced(); i++) {
            run(TURN_MILLIS);
        }

        assertThat(state(2).synced()).isTrue();
        assertThat(state(2).records().snapshot().records()).hasSize(2_000);
    }

    @Test
    void aPeerWhoseSummaryIsLostIsAwaited() {
        lost = (from, to) -> from == 1;
        start(2);
        SharedRecord drain = write(0, "a", "on");
        run(5_000);

        assertThat(state(0).synced()).isFalse();
        assertThat(confirmations(0, drain)).containsExactly(Confirmation.PENDING);
        assertThat(recordMessages).isZero();
    }

    @Test
    void aSilentNodeLosesItsReportsOnAllNodes() {
        start(3);
        state(2).reports().publish(TOPIC, new byte[] {1});
        run(100);
        assertThat(state(0).reports().current(TOPIC)).containsOnlyKeys("n2");

        lost = (from, to) -> from == 2;
        run(3_100);

        assertThat(state(0).reports().current(TOPIC)).isEmpty();
        assertThat(state(1).reports().current(TOPIC)).isEmpty();
        assertThat(state(0).confirmations(List.of()))
                .containsExactly(entry("n1", Confirmation.CONFIRMED), entry("n2", Confirmation.UNREACHABLE));
    }

    @Test
    void aNodeThatMissedAnEvictedTombstoneDoesNotBringTheRecordBack() {
        maxRecords = 16;
        start(2);
        SharedRecord kept = write(0, "kept", "on");
        SharedRecord cleared = write(0, "cleared", "on");
        run(1_000);
        SharedMap.Snapshot stored = state(1).records().snapshot();
        nodes.remove(1);
        inFlight.clear();
        write(0, "cleared", null);
        for (int i = 0; i < 40; i++) {
            run(TURN_MILLIS);
            write(0, "churn" + i, null);
        }
        assertThat(state(0).records().get(cleared.key())).isNull();

        add(stored);
        run(1_000);

        assertThat(nodes).allSatisfy(node -> {
            assertThat(node.state().records().get(cleared.key())).isNull();
            assertThat(node.state().records().get(kept.key())).isEqualTo(kept);
        });
    }

    @Test
    void peersKeepTheReportsOfAnUpgradedNodeUntilItsSuccessorReports() {
        startAndLeaveForSuccessor();
        assertThat(state(0).reports().current(TOPIC)).containsExactly(entry("n1", ByteBuffer.wrap(new byte[] {1})));
        assertThat(state(0).confirmations(List.of())).containsExactly(entry("n1", Confirmation.CONFIRMED));

        linked = (from, to) -> true;
        add(SharedMap.Snapshot.EMPTY);
        state(1).reports().publish(TOPIC, new byte[] {2});
        for (int i = 0; i < 200; i++) {
            run(TURN_MILLIS);
            assertThat(state(0).reports().current(TOPIC)).containsOnlyKeys("n1");
        }

        assertThat(state(0).reports().current(TOPIC)).containsExactly(entry("n1", ByteBuffer.wrap(new byte[] {2})));
        linked = (from, to) -> false;
        run(TURN_MILLIS);
        assertThat(state(0).confirmations(List.of())).containsExactly(entry("n1", Confirmation.UNREACHABLE));
    }

    @Test
    void aSuccessorThatNeverJoinsIsMissedAfterTenSeconds() {
        startAndLeaveForSuccessor();
        assertThat(nodes.get(0).gossip().awaitsSuccessor("n1")).isTrue();

        run(6_100);

        assertThat(nodes.get(0).gossip().awaitsSuccessor("n1")).isFalse();
        assertThat(state(0).reports().current(TOPIC)).isEmpty();
        assertThat(state(0).confirmations(List.of())).containsExactly(entry("n1", Confirmation.UNREACHABLE));
    }

    @Test
    void aNodeThatWithdrewItsAnnouncementIsMissedAtOnce() {
        start(2);
        state(1).announceSuccessor(true);
        run(100);
        state(1).announceSuccessor(false);
        run(100);

        linked = (from, to) -> false;
        run(TURN_MILLIS);

        assertThat(state(0).confirmations(List.of())).containsExactly(entry("n1", Confirmation.UNREACHABLE));
    }

    @Test
    void aSuccessorGoesByInheritedReportsUntilTenSecondsAfterItBeginsToJoin() {
        start(1);
        ByteBuffer report = ByteBuffer.wrap(new byte[] {3});
        state(0).reports().inherit("peer", Map.of(TOPIC, report), nowMillis * 1_000_000);
        run(11_000);
        state(0).reports().onJoining(nowMillis * 1_000_000);
        run(9_000);
        assertThat(state(0).reports().current(TOPIC)).containsExactly(entry("peer", report));

        run(1_100);

        assertThat(state(0).reports().current(TOPIC)).isEmpty();
    }

    /** Node n1 announces a successor and is gone for four seconds. */
    private void startAndLeaveForSuccessor() {
        start(2);
        state(1).reports().publish(TOPIC, new byte[] {1});
        state(1).announceSuccessor(true);
        run(100);
        nodes.remove(1);
        inFlight.clear();
        linked = (from, to) -> false;
        run(4_000);
    }

    private void start(int count) {
        for (int i = 0; i < count; i++) {
            add(SharedMap.Snapshot.EMPTY);
        }
        run(1_500);
    }

    private void add(SharedMap.Snapshot stored) {
        Member member = new Member("n" + nodes.size(), random.nextLong());
        SharedState state = new SharedState(NO_LISTENER, maxRecords);
        state.records().restore(stored);
        nodes.add(new Node(member, state, new SharedGossip(state)));
    }

    private SharedState state(int node) {
        return nodes.get(node).state();
    }

    private List<Confirmation> confirmations(int node, SharedRecord record) {
        return List.copyOf(state(node).confirmations(List.of(record.key())).values());
    }

    private SharedRecord record(int node, String subject, String value) {
        return new SharedRecord(
                new RecordKey("test", subject),
                state(node).records().nextVersion(nowMillis),
                value,
                new Author("n" + node, "ann", "", "", nowMillis),
                SharedRecord.FOREVER);
    }

    private SharedRecord write(int node, String subject, String value) {
        SharedRecord record = record(node, subject, value);
        state(node).write(List.of(record));
        return record;
    }

    private void run(int millis) {
        for (long end = nowMillis + millis; nowMillis < end; nowMillis += TURN_MILLIS) {
            while (!inFlight.isEmpty() && inFlight.peek().dueMillis() <= nowMillis) {
                InFlight next = inFlight.remove();
                Member from = nodes.get(next.from()).member();
                assertThat(nodes.get(next.to())
                                .gossip()
                                .onMessage(from, next.message().array(), nowMillis * 1_000_000))
                        .isTrue();
            }
            for (int i = 0; i < nodes.size(); i++) {
                turn(i);
            }
        }
    }

    private void turn(int from) {
        List<Member> all = nodes.stream().map(Node::member).toList();
        List<Member> peers = all.stream()
                .filter(member -> all.indexOf(member) != from && linked.test(from, all.indexOf(member)))
                .toList();
        state(from).markApplied(state(from).records().snapshot(), null);
        nodes.get(from).gossip().turn(peers, true, nowMillis * 1_000_000, (to, message) -> {
            recordMessages += SharedCodec.decode(message) instanceof SharedMessage.Records ? 1 : 0;
            if (!lost.test(from, all.indexOf(to))) {
                inFlight.add(
                        new InFlight(nowMillis + random.nextInt(10), from, all.indexOf(to), ByteBuffer.wrap(message)));
            }
        });
    }
}
