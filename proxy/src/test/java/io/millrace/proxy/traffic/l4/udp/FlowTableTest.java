package io.millrace.proxy.traffic.l4.udp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FlowTableTest {

    private static final long SEED = 7;
    private static final long IDLE = 30;
    private static final int ALL = Integer.MAX_VALUE;
    private static final String LOCAL = "192.0.2.1";

    private final List<String> told = new ArrayList<>();
    private final FlowTable<Named> table = tableOf(3, 2);

    private static final class Named extends Flow {
        private final String client;

        Named(String client) {
            super(keyOf(client, LOCAL));
            this.client = client;
        }
    }

    private final class Tell implements FlowEvents<Named> {
        @Override
        public void onFlowOpened(Named flow) {
            told.add("+" + flow.client);
        }

        @Override
        public void onFlowEnded(Named flow, FlowEnd reason) {
            told.add("-" + flow.client + " " + reason);
        }
    }

    private FlowTable<Named> tableOf(int flows, int perSource) {
        return new FlowTable<>(new FlowLimits(flows, perSource), new FlowCounts(), new Tell());
    }

    /** @param client address, a slash and the port */
    private static FlowKey keyOf(String client, String local) {
        int slash = client.indexOf('/');
        int port = Integer.parseInt(client.substring(slash + 1));
        return new FlowKey(
                new InetSocketAddress(client.substring(0, slash), port), new InetSocketAddress(local, 53), SEED);
    }

    private Named open(String client, long nowNanos) {
        Named flow = new Named(client);
        table.add(flow, nowNanos);
        table.clientSpoke(flow, nowNanos);
        return flow;
    }

    private Named openConfirmed(String client, long nowNanos) {
        Named flow = open(client, nowNanos);
        table.endpointSpoke(flow, nowNanos);
        table.clientSpoke(flow, nowNanos);
        return flow;
    }

    private FlowRoom roomFor(String client) {
        return table.room(keyOf(client, LOCAL));
    }

    @Test
    void aFlowIsFoundByBothAddressesAndBothPorts() {
        Named flow = open("10.0.0.1/1000", 0);
        assertThat(table.findOrNull(keyOf("10.0.0.1/1000", LOCAL))).isSameAs(flow);
        assertThat(table.findOrNull(keyOf("10.0.0.2/1000", LOCAL))).isNull();
        assertThat(table.findOrNull(keyOf("10.0.0.1/1001", LOCAL))).isNull();
        assertThat(table.findOrNull(keyOf("10.0.0.1/1000", "192.0.2.2"))).isNull();
        InetSocketAddress client = new InetSocketAddress("10.0.0.1", 1000);
        assertThat(table.findOrNull(new FlowKey(client, new InetSocketAddress(LOCAL, 54), SEED)))
                .isNull();
    }

    @Test
    void aFlowLastsWhenItsClientGoesOnAfterAnAnswerOrSpeaksSeveralTimesOverAWhile() {
        long second = TimeUnit.SECONDS.toNanos(1);
        assertThat(openConfirmed("10.0.0.1/1000", 0).lasting(0)).isTrue();
        Named unanswered = open("10.0.0.2/1000", 0);
        table.clientSpoke(unanswered, 1);
        assertThat(unanswered.lasting(second)).as("two datagrams").isFalse();
        table.clientSpoke(unanswered, 2);
        assertThat(unanswered.lasting(2)).as("three datagrams at once").isFalse();
        assertThat(unanswered.lasting(second)).isTrue();
    }

    @Test
    void aFlowEndsOnceNeitherSideHasSpokenForTheIdleTimeout() {
        Named flow = open("10.0.0.1/1000", 0);
        table.endpointSpoke(flow, 10);
        table.expire(39, IDLE, ALL);
        table.clientSpoke(flow, 39);
        table.expire(68, IDLE, ALL);
        assertThat(table.size()).isOne();
        assertThat(table.expire(69, IDLE, ALL)).isFalse();
        assertThat(told).containsExactly("+10.0.0.1/1000", "-10.0.0.1/1000 IDLE");
        assertThat(table.size()).isZero();
    }

    @Test
    void oneCallEndsAsManyIdleFlowsAsItMayAndTheNextOneTheRest() {
        FlowTable<Named> large = tableOf(10, 10);
        for (int port = 1000; port < 1003; port++) {
            Named flow = new Named("10.0.0.1/" + port);
            large.add(flow, 0);
        }
        assertThat(large.expire(IDLE, IDLE, 2)).as("there may be more").isTrue();
        assertThat(large.size()).isOne();
        assertThat(large.expire(IDLE, IDLE, 2)).isFalse();
        assertThat(large.size()).isZero();
    }

    @Test
    void aFloodThatHasEndedKeepsNoConfirmedFlowFromItsEnd() {
        open("10.0.0.1/1000", 0);
        open("10.0.0.2/1000", 0);
        openConfirmed("10.0.0.3/1000", 0);
        assertThat(table.expire(IDLE, IDLE, 1)).as("there may be more").isTrue();
        assertThat(told).endsWith("-10.0.0.1/1000 IDLE", "-10.0.0.3/1000 IDLE");
    }

    @Test
    void aClientGetsNoMoreFlowsThanOneMayHaveAndOthersStillDo() {
        open("10.0.0.1/1000", 0);
        Named second = open("10.0.0.1/1001", 0);
        assertThat(roomFor("10.0.0.1/1002")).isEqualTo(FlowRoom.NONE_FOR_SOURCE);
        assertThat(roomFor("10.0.0.2/1000")).isEqualTo(FlowRoom.FREE);
        table.end(second, FlowEnd.ANSWERED);
        assertThat(roomFor("10.0.0.1/1002")).isEqualTo(FlowRoom.FREE);
    }

    @Test
    void theAddressesOfOneIpv6NetworkCountAsOneClient() {
        open("2001:db8:0:1::1/1000", 0);
        open("2001:db8:0:1:ffff::2/1000", 0);
        assertThat(roomFor("2001:db8:0:1::3/1000")).isEqualTo(FlowRoom.NONE_FOR_SOURCE);
        assertThat(roomFor("2001:db8:0:2::1/1000")).isEqualTo(FlowRoom.FREE);
    }

    @Test
    void aFullTableMakesRoomByTheIdlestFlowThatIsNotConfirmed() {
        Named first = open("10.0.0.1/1000", 0);
        open("10.0.0.2/1000", 1);
        open("10.0.0.3/1000", 2);
        table.clientSpoke(first, 3);
        assertThat(roomFor("10.0.0.4/1000")).isEqualTo(FlowRoom.BY_EVICTION);
        open("10.0.0.4/1000", 4);
        assertThat(told).endsWith("-10.0.0.2/1000 EVICTED", "+10.0.0.4/1000");
        assertThat(table.size()).isEqualTo(3);
    }

    @Test
    void aFullTableOfConfirmedFlowsTakesNoNewOneAndLosesNone() {
        openConfirmed("10.0.0.1/1000", 0);
        openConfirmed("10.0.0.2/1000", 0);
        openConfirmed("10.0.0.3/1000", 0);
        Named fourth = new Named("10.0.0.4/1000");
        assertThat(table.room(fourth.key())).isEqualTo(FlowRoom.NONE);
        assertThat(table.size()).isEqualTo(3);
        assertThat(told).hasSize(3);
    }

    @Test
    void anAnswerAloneDoesNotConfirmAFlowSinceForgedQuestionsAreAnsweredToo() {
        Named flow = open("10.0.0.1/1000", 0);
        table.clientSpoke(flow, 1);
        table.endpointSpoke(flow, 2);
        assertThat(flow.confirmed()).isFalse();
        table.clientSpoke(flow, 3);
        assertThat(flow.confirmed()).isTrue();
    }

    @Test
    void aFloodOfForgedClientsThrowsOutNoConfirmedFlowAndTheTableStaysAtItsLimit() throws UnknownHostException {
        FlowTable<Flow> large = new FlowTable<>(new FlowLimits(1000, 10), new FlowCounts(), new Silent());
        List<Flow> real = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            real.add(asked(large, client(0xc0000200 + i)));
            large.endpointSpoke(real.get(i), 0);
            large.clientSpoke(real.get(i), 0);
        }
        for (int i = 0; i < 1_000_000; i++) {
            large.endpointSpoke(asked(large, client(0x0a000000 + i)), 0);
            if (large.size() > 1000) {
                throw new AssertionError("above the limit: " + large.size());
            }
        }
        assertThat(real)
                .allSatisfy(flow -> assertThat(large.findOrNull(flow.key())).isSameAs(flow));
    }

    private static InetSocketAddress client(int ipv4) throws UnknownHostException {
        byte[] address = {(byte) (ipv4 >> 24), (byte) (ipv4 >> 16), (byte) (ipv4 >> 8), (byte) ipv4};
        return new InetSocketAddress(InetAddress.getByAddress(address), 1000);
    }

    private static Flow asked(FlowTable<Flow> table, InetSocketAddress client) {
        Flow flow = new Flow(new FlowKey(client, new InetSocketAddress(LOCAL, 53), SEED)) {};
        table.add(flow, 0);
        table.clientSpoke(flow, 0);
        return flow;
    }

    /** Nobody listens. */
    private static final class Silent implements FlowEvents<Flow> {
        @Override
        public void onFlowOpened(Flow flow) {}

        @Override
        public void onFlowEnded(Flow flow, FlowEnd reason) {}
    }

    @Test
    void eachDatagramOfAClientIsOwedItsAnswers() {
        Named flow = open("10.0.0.1/1000", 0);
        table.clientSpoke(flow, 0);
        table.endpointSpoke(flow, 1);
        assertThat(flow.answeredInFull(1)).isFalse();
        table.endpointSpoke(flow, 2);
        assertThat(flow.answeredInFull(1)).isTrue();
        assertThat(flow.answeredInFull(2)).isFalse();
        assertThat(flow.answeredInFull(0)).isFalse();
    }

    @Test
    void lowerLimitsEndNoFlowAndTakeNoMoreThanTheyEvict() {
        open("10.0.0.1/1000", 0);
        openConfirmed("10.0.0.2/1000", 0);
        openConfirmed("10.0.0.3/1000", 0);
        table.limits(new FlowLimits(1, 1));
        assertThat(table.size()).isEqualTo(3);
        openConfirmed("10.0.0.4/1000", 1);
        assertThat(table.size()).isEqualTo(3);
        assertThat(roomFor("10.0.0.5/1000")).isEqualTo(FlowRoom.NONE);
    }

    @Test
    void aSecondFlowOfOneKeyIsAFaultOfWhoAddsIt() {
        open("10.0.0.1/1000", 0);
        Named again = new Named("10.0.0.1/1000");
        assertThatThrownBy(() -> table.add(again, 1)).isInstanceOf(IllegalStateException.class);
        assertThat(told).containsExactly("+10.0.0.1/1000");
    }

    @Test
    void limitsHoldForTheTablesOfAllWorkersTogether() {
        FlowCounts counts = new FlowCounts();
        FlowTable<Flow> one = new FlowTable<>(new FlowLimits(3, 2), counts, new Silent());
        FlowTable<Flow> other = new FlowTable<>(new FlowLimits(3, 2), counts, new Silent());
        one.add(new Flow(keyOf("10.0.0.1/1000", LOCAL)) {}, 0);
        other.add(new Flow(keyOf("10.0.0.1/1001", LOCAL)) {}, 0);
        assertThat(one.room(keyOf("10.0.0.1/1002", LOCAL))).isEqualTo(FlowRoom.NONE_FOR_SOURCE);
        one.add(new Flow(keyOf("10.0.0.2/1000", LOCAL)) {}, 0);
        assertThat(other.room(keyOf("10.0.0.3/1000", LOCAL))).isEqualTo(FlowRoom.BY_EVICTION);
        other.endAll(FlowEnd.STOPPED, any -> true);
        assertThat(one.room(keyOf("10.0.0.1/1002", LOCAL))).isEqualTo(FlowRoom.FREE);
        assertThat(counts.flows()).isEqualTo(2);
    }

    @Test
    void aFlowThatHasEndedEndsNoSecondTime() {
        Named flow = open("10.0.0.1/1000", 0);
        table.end(flow, FlowEnd.ENDPOINT_LOST);
        table.end(flow, FlowEnd.IDLE);
        table.endAll(FlowEnd.STOPPED, any -> true);
        assertThat(told).containsExactly("+10.0.0.1/1000", "-10.0.0.1/1000 ENDPOINT_LOST");
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void behavesAsAListThatIsSearchedEachTime(long seed) {
        new Comparison(seed).run(5_000);
    }

    /** A table and the list, changed alike. */
    private final class Comparison {
        private final long seed;
        private final Random random;
        private final FlowLimits limits = new FlowLimits(8, 3);
        private final FlowTable<Named> compared = tableOf(8, 3);
        private final NaiveFlows naive = new NaiveFlows();
        private long nowNanos;

        Comparison(long seed) {
            this.seed = seed;
            this.random = new Random(seed);
        }

        void run(int steps) {
            for (int step = 0; step < steps; step++) {
                nowNanos += random.nextInt(4);
                String source = "10.0.0." + random.nextInt(6);
                step(source, source + "/" + (1000 + random.nextInt(4)));
                List<String> opened = new ArrayList<>();
                told.forEach(line -> follow(opened, line));
                opened.sort(null);
                assertThat(opened).as("seed %d step %d", seed, step).isEqualTo(naive.clients());
                assertThat(compared.size()).isEqualTo(naive.size());
                told.clear();
                opened.forEach(client -> told.add("+" + client));
            }
        }

        private void follow(List<String> opened, String line) {
            String client = line.substring(1).split(" ")[0];
            if (line.charAt(0) == '+') {
                opened.add(client);
            } else {
                assertThat(opened.remove(client)).as(line).isTrue();
            }
        }

        private void step(String source, String client) {
            Named flow = compared.findOrNull(keyOf(client, LOCAL));
            assertThat(flow != null).isEqualTo(naive.find(client).isPresent());
            int what = random.nextInt(10);
            if (what == 0) {
                compared.expire(nowNanos, IDLE, ALL);
                naive.silentFor(IDLE, nowNanos).forEach(naive::remove);
            } else if (flow == null) {
                openIfThereIsRoom(source, client);
            } else if (what == 1) {
                compared.end(flow, FlowEnd.ANSWERED);
                naive.find(client).ifPresent(naive::remove);
            } else if (what < 5) {
                compared.endpointSpoke(flow, nowNanos);
                naive.find(client).ifPresent(known -> naive.endpointSpoke(known, nowNanos));
            } else {
                compared.clientSpoke(flow, nowNanos);
                naive.find(client).ifPresent(known -> naive.clientSpoke(known, nowNanos));
            }
        }

        private void openIfThereIsRoom(String source, String client) {
            FlowRoom room = naive.room(source, limits);
            assertThat(compared.room(keyOf(client, LOCAL))).isEqualTo(room);
            if (!room.enough()) {
                return;
            }
            if (room == FlowRoom.BY_EVICTION) {
                naive.idlestUnconfirmed().ifPresent(naive::remove);
            }
            NaiveFlows.Known known = new NaiveFlows.Known(client, source);
            naive.add(known, nowNanos);
            naive.clientSpoke(known, nowNanos);
            Named flow = new Named(client);
            compared.add(flow, nowNanos);
            compared.clientSpoke(flow, nowNanos);
        }
    }
}
