package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Three nodes with fake kernels, on a network that loses, repeats and reorders messages. */
class FlowReplicationTest {
    private static final long LIFE_MILLIS = 400_000;

    private record Letter(Site from, String to, ByteBuffer bytes) {}

    private long now = 1_000_000;
    private Random random = new Random(1);
    private final List<Letter> letters = new ArrayList<>();
    private final List<Site> sites = List.of(new Site(0), new Site(1), new Site(2));
    private final Site a = sites.get(0);
    private final Site b = sites.get(1);

    private final class Site implements FlowExchange.Peers {
        final int number;
        final FakeKernel kernel = new FakeKernel(() -> now);
        FlowTracker tracker;
        FlowExchange exchange;
        Map<Long, FlowExchange.Shared> logs;
        byte[] report = {};
        boolean running;
        boolean connected = true;
        int budget = 10_000;

        Site(int number) {
            this.number = number;
            start();
        }

        void start() {
            tracker = new FlowTracker(
                    new FlowLog.Budget(budget),
                    kernel,
                    kernel,
                    number,
                    () -> new FlowTracker.Limits(LIFE_MILLIS, budget, false, true),
                    keys -> {});
            exchange = new FlowExchange(this);
            logs = Map.of(
                    7L,
                    new FlowExchange.Shared(
                            ForwardingLab.NAT4,
                            tracker.log,
                            random.nextLong(),
                            (records, source) -> assertDoesNotThrow(() -> tracker.merge(records, source, now))));
            assertDoesNotThrow(() -> tracker.load(now));
            running = true;
        }

        Stream<Site> reachable() {
            return sites.stream()
                    .filter(other -> other.number != number && connected && other.connected && other.running);
        }

        @Override
        public void publish(byte[] next) {
            report = next;
        }

        @Override
        public Map<String, ByteBuffer> reports() {
            return reachable()
                    .collect(Collectors.toMap(other -> "lb-" + other.number, other -> ByteBuffer.wrap(other.report)));
        }

        @Override
        public void send(String peer, byte[] message) {
            letters.add(new Letter(this, peer, ByteBuffer.wrap(message)));
        }
    }

    private void run(long millis) throws IOException {
        for (long end = now + millis; now < end; ) {
            now += 100;
            for (Site site : sites.stream().filter(each -> each.running).toList()) {
                site.tracker.observe(now, now + 300L * site.number, record -> {});
                if (now % 1_000 == 0) {
                    site.tracker.sweep(now);
                    site.tracker.repair(now);
                }
                site.exchange.turn(site.logs, now);
            }
            List<Letter> due = new ArrayList<>(letters);
            letters.removeIf(letter -> random.nextInt(5) > 0);
            Collections.shuffle(due, random);
            for (Letter letter : due) {
                letter.from()
                        .reachable()
                        .filter(to -> letter.to().equals("lb-" + to.number) && random.nextInt(10) > 0)
                        .forEach(to -> to.exchange.receive(
                                "lb-" + letter.from().number, letter.bytes().array(), to.logs, now));
            }
        }
    }

    private Flow open(Site site, int port) {
        Flow flow = new Flow(
                FlowKey.of(new byte[] {10, 1, 1, 1}, port),
                Flow.endpoint(new byte[] {10, 2, 2, (byte) random.nextInt(3)}, 80),
                port,
                Flow.OPEN);
        site.kernel.packet(flow, LIFE_MILLIS + Policy.SLACK_MILLIS);
        return flow;
    }

    private void assertAllHave(Collection<Flow> flows) {
        sites.forEach(site -> assertThat(site.kernel.flows())
                .as("kernel %d", site.number)
                .containsExactlyInAnyOrderElementsOf(flows));
    }

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("millrace.test.seeds", 20));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void afterAnyFailureEveryKernelHasExactlyTheOpenFlows(int seed) throws IOException {
        random = new Random(seed);
        Map<Integer, Flow> open = new HashMap<>();
        for (int round = 0; round < 20; round++) {
            Site holder = sites.get(random.nextInt(3));
            Site victim = sites.get(random.nextInt(3));
            boolean killed = random.nextBoolean();
            victim.running = !killed;
            victim.connected = killed;
            for (int step = 0; step < 30; step++) {
                // Few ports, so that they are reused while records of their last use are under way.
                int port = random.nextInt(12);
                if (!open.containsKey(port)) {
                    open.put(port, open(holder, port));
                } else if (random.nextBoolean()) {
                    holder.kernel.close(open.remove(port).key());
                } else {
                    holder.kernel.packet(open.get(port), LIFE_MILLIS);
                }
                run(100L * random.nextInt(3));
                assertThat(holder.kernel.flows()).containsAll(open.values());
            }
            if (victim.number != holder.number && random.nextBoolean()) {
                victim.kernel.flush();
            }
            if (killed) {
                victim.start();
            }
            victim.connected = true;
            run(8_000);
            assertAllHave(open.values());
        }
    }

    @Test
    void copiesOutliveTheirNodeAndThenExpire() throws IOException {
        Flow flow = open(a, 1);
        run(5_000);
        a.running = false;
        run(LIFE_MILLIS - 10_000);
        assertThat(b.kernel.flows()).containsExactly(flow);
        run(10_000);
        assertThat(b.kernel.flows()).isEmpty();
        assertThat(b.tracker.log.size()).isZero();
    }

    @Test
    void aFlowThatExpiredOnACutOffNodeStaysOnTheOthersAndReturns() throws IOException {
        Flow flow = open(a, 1);
        run(5_000);
        a.connected = false;
        for (int i = 0; i < 4; i++) {
            b.kernel.packet(flow, LIFE_MILLIS);
            run(LIFE_MILLIS / 2);
        }
        assertThat(a.kernel.flows()).isEmpty();
        a.connected = true;
        run(5_000);
        assertAllHave(List.of(flow));
    }

    @Test
    void anOldReportOfAnEntryThatIsGoneClosesNothing() throws IOException {
        Flow flow = open(a, 1);
        run(2 * FakeKernel.REPORT_MILLIS);
        a.running = false;
        a.kernel.packet(flow, 1_000);
        run(2_000);
        a.start();
        run(5_000);
        assertAllHave(List.of(flow));
    }

    @Test
    void aCloseWithoutAReportEndsTheFlowOnAllNodes() throws IOException {
        Flow flow = open(a, 1);
        run(5_000);
        a.kernel.packet(closed(flow), 10_000);
        a.kernel.take();
        run(15_000);
        assertAllHave(List.of());
        assertThat(a.tracker.sweep(now).open()).isZero();
    }

    @Test
    void aClosedEntryOnAnotherNodeDoesNotEndAFlow() throws IOException {
        Flow flow = open(a, 1);
        b.kernel.add(List.of(new FlowStore.Stored(closed(flow), 10_000)));
        run(5_000);
        assertAllHave(List.of(flow));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aConnectionThatReusesAPortIsRecordedByItsOwnReport(boolean closesUnread) throws IOException {
        Flow flow = open(a, 1);
        run(5_000);
        a.kernel.close(flow.key());
        a.kernel.afterTake = () -> a.kernel.packet(flow, LIFE_MILLIS);
        run(100);
        a.kernel.afterTake = () -> {};
        if (closesUnread) {
            a.kernel.closeUnreported(flow.key());
        }
        run(5_000);
        assertAllHave(closesUnread ? List.of() : List.of(flow));
    }

    private static Flow closed(Flow flow) {
        return new Flow(flow.key(), flow.endpoint(), flow.sourcePort(), Flow.CLOSED);
    }

    @Test
    void aLateCloseLeavesANewConnectionFromTheSamePort() throws IOException {
        Flow old = open(a, 1);
        run(5_000);
        b.kernel.close(old.key());
        Flow next = open(b, 1);
        b.tracker.merge(List.of(new FlowRecord(Flow.closed(old.key()), now + 60_000, a.number, now)), 5, now);
        run(5_000);
        assertAllHave(List.of(next));
    }

    @Test
    void aJoiningNodeIsCaughtUpOnlyWithAllPages() throws IOException {
        b.running = false;
        IntStream.range(0, 2_500).forEach(port -> open(a, port));
        run(200);
        b.start();
        for (int step = 0; step == 0 || (step < 100 && !b.exchange.caughtUp()); step++) {
            run(100);
        }
        assertThat(b.exchange.caughtUp()).isTrue();
        assertThat(b.kernel.flows()).hasSize(2_500);
    }

    @Test
    void aFullLogOmitsFlowsAndFreesTheRoomOfClosedOnes() throws IOException {
        b.budget = 16;
        b.start();
        List<Flow> flows =
                IntStream.range(0, 20).mapToObj(port -> open(a, port)).toList();
        run(5_000);
        assertThat(b.kernel.flows()).hasSize(16);
        assertThat(b.tracker.omitted()).isPositive();
        flows.forEach(flow -> a.kernel.close(flow.key()));
        run(10_000);
        Flow later = open(a, 99);
        run(5_000);
        assertAllHave(List.of(later));
    }
}
