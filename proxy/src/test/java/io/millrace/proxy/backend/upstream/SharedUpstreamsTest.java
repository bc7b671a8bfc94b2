package io.millrace.proxy.backend.upstream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.UpstreamHttp2Config;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.TcpSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SharedUpstreamsTest {
    private static final Endpoint.Way WAY = new Endpoint.Way(
            new UpstreamConfig(null, UpstreamProtocol.H2, new UpstreamHttp2Config(100, 4, 65_536), SendProxy.OFF),
            null);

    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);
    private final Worker worker = workers.all().get(0);
    private final Endpoint endpoint = new Endpoint(
            new Endpoint.Identity("pool", "zone", new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), WAY), 1);
    private final SharedUpstreams shared = endpoint.shared(worker);
    private final List<String> told = new ArrayList<>();
    private final List<Begun> openings = new ArrayList<>();

    @AfterEach
    void whoWaitsIsCountedAndTheWorkerStops() throws Exception {
        turn(() -> assertThat(endpoint.sharedCounters().waiting().sum()).isEqualTo(shared.waiting()));
        workers.close();
    }

    /** A connection with room for so many exchanges. */
    private final class Carrier extends SharedUpstream {
        private final String name;
        private int room;
        private boolean spared;
        private boolean barred;

        Carrier(String name, int room) {
            this.name = name;
            this.room = room;
        }

        @Override
        protected boolean roomy() {
            return room > 0 && !spared && !barred;
        }

        @Override
        protected boolean spared() {
            return spared;
        }

        @Override
        protected boolean barred() {
            return barred;
        }

        @Override
        protected void onRetired() {
            told.add(name + " retired");
        }

        @Override
        protected void onEndpointDown() {
            told.add(name + " down");
        }

        void ended() {
            room++;
            roomAgain();
        }

        void lost() {
            leaveShared();
        }

        /** The endpoint lets it have no exchanges for now. */
        Carrier bar() {
            barred = true;
            roomGone();
            return this;
        }

        /** An exchange has ended, and none is to follow for a while. */
        void spare() {
            spared = true;
            ended();
        }
    }

    /** An exchange that writes down what it is told, and may act on having no room. */
    private final class Waiting implements SharedUpstreams.Waiter {
        private final String name;
        private Consumer<Waiting> withoutRoom = waiter -> {};

        Waiting(String name) {
            this.name = name;
        }

        @Override
        public void onRoom(SharedUpstream connection) {
            Carrier carrier = (Carrier) connection;
            assertThat(carrier.room).isPositive();
            carrier.room--;
            told.add(name + " over " + carrier.name);
        }

        @Override
        public void onAlone(Endpoint at, TcpSocket socket) {
            told.add(name + " alone");
        }

        @Override
        public void onNoRoom(Endpoint at) {
            told.add(name + " sent away");
            withoutRoom.accept(this);
        }

        @Override
        public void onConnectFailed(Endpoint at, ConnectFailure failure) {
            told.add(name + " " + failure.phrase());
        }

        @Override
        public void openOneMore(Endpoint at) {
            told.add(name + " opens");
            opening();
        }
    }

    private final class Begun implements SharedUpstreams.Opening {
        private final String name;

        Begun(String name) {
            this.name = name;
        }

        @Override
        public void cancel() {
            told.add(name + " cancelled");
        }
    }

    /** Runs on the worker, and then what that has put off to a turn of its own. */
    private void turn(Runnable action) throws Exception {
        Callable<Void> called = () -> {
            action.run();
            return null;
        };
        worker.loop().submit(called).get();
        worker.loop().submit(() -> {}).get();
    }

    private Waiting await(String name) {
        Waiting waiter = new Waiting(name);
        assertThat(shared.tryAwait(waiter, 100)).isTrue();
        return waiter;
    }

    private Begun opening() {
        Begun opening = new Begun("opening");
        shared.openingBegun(opening);
        openings.add(opening);
        return opening;
    }

    private Carrier opened(String name, int room) {
        Carrier carrier = new Carrier(name, room);
        shared.opened(opening(), carrier);
        return carrier;
    }

    @Test
    void whoWaitsIsServedInOrderAsFarAsThereIsRoom() throws Exception {
        turn(() -> {
            Begun opening = opening();
            List.of("a", "b", "c").forEach(this::await);
            shared.opened(opening, new Carrier("one", 2));
        });
        assertThat(told).containsExactly("a over one", "b over one");
        assertThat(shared.waiting()).isEqualTo(1);
    }

    @Test
    void theEndOfAnExchangeServesTheNextInATurnOfItsOwn() throws Exception {
        turn(() -> {
            Carrier one = opened("one", 0);
            shared.lacks(1, 1);
            await("a");
            await("b");
            one.ended();
            assertThat(told).isEmpty();
        });
        assertThat(told).containsExactly("a over one");
    }

    @Test
    void theFirstConnectionWithRoomIsTaken() throws Exception {
        turn(() -> {
            opened("one", 0);
            Carrier two = opened("two", 1);
            opened("three", 1);
            assertThat(shared.roomyOrNull()).isSameAs(two);
        });
        assertThat(shared.connections()).isEqualTo(3);
    }

    @Test
    void noMoreWaitThanAllowed() throws Exception {
        turn(() -> {
            opening();
            assertThat(shared.tryAwait(new Waiting("a"), 2)).isTrue();
            assertThat(shared.tryAwait(new Waiting("b"), 2)).isTrue();
            assertThat(shared.tryAwait(new Waiting("c"), 2)).isFalse();
        });
        assertThat(shared.waiting()).isEqualTo(2);
    }

    @Test
    void whoHasStoppedWaitingIsNotServed() throws Exception {
        turn(() -> {
            Begun opening = opening();
            Waiting a = await("a");
            await("b");
            shared.stopWaiting(a);
            shared.stopWaiting(a);
            shared.opened(opening, new Carrier("one", 2));
        });
        assertThat(told).containsExactly("b over one");
    }

    @ParameterizedTest
    @CsvSource({
        // connections, openings, waiting, most, exchanges of each
        "0, 0, 1, 1, 1, true",
        "0, 0, 0, 1, 1, false",
        "1, 0, 5, 1, 1, false",
        "1, 0, 5, 2, 1, true",
        "0, 1, 5, 1, 1, false",
        "0, 1, 5, 2, 5, false",
        "0, 1, 6, 2, 5, true",
        "1, 1, 6, 2, 5, false",
        "1, 2, 10, 4, 5, false",
        "1, 2, 11, 4, 5, true",
    })
    void anotherConnectionIsWorthOpeningForThoseWhoFindNoRoomOnTheOnesToCome(
            int connections, int openings, int waiting, int most, int exchangesOfEach, boolean lacks) throws Exception {
        turn(() -> {
            for (int i = 0; i < connections; i++) {
                opened("full", 0);
            }
            for (int i = 0; i < openings; i++) {
                opening();
            }
            for (int i = 0; i < waiting; i++) {
                await("waiter " + i);
            }
            assertThat(shared.lacks(most, exchangesOfEach)).isEqualTo(lacks);
        });
    }

    @Test
    void thoseLeftOverOpenOneMoreConnectionWhileThereMayBeMore() throws Exception {
        turn(() -> {
            Begun opening = opening();
            await("a");
            await("b");
            shared.lacks(2, 100);
            shared.opened(opening, new Carrier("one", 1));
        });
        assertThat(told).containsExactly("a over one", "b opens");
    }

    @Test
    void aFailedOpeningIsToldToAllWhenThereIsNothingElseToWaitFor() throws Exception {
        turn(() -> {
            Begun opening = opening();
            await("a");
            await("b");
            shared.openingFailed(opening, ConnectFailure.REFUSED);
        });
        assertThat(told).containsExactly("a refused", "b refused");
    }

    @Test
    void aFailedOpeningLeavesThoseWhoWaitToTheConnectionsThatAreThere() throws Exception {
        turn(() -> {
            Carrier one = opened("one", 0);
            Begun opening = opening();
            shared.lacks(2, 1);
            await("a");
            shared.openingFailed(opening, ConnectFailure.REFUSED);
            assertThat(told).isEmpty();
            one.ended();
        });
        assertThat(told).containsExactly("a over one");
    }

    @Test
    void anEndpointThatWantsConnectionsForOneEachGivesTheFirstItsOwnAndSendsTheOthersOnTheirWay() throws Exception {
        turn(() -> {
            Begun opening = opening();
            await("a");
            await("b");
            shared.openedAlone(opening, null);
        });
        assertThat(told).containsExactly("a alone", "b sent away");
        assertThat(shared.alone()).isTrue();
        turn(shared::sharesAgain);
        assertThat(shared.alone()).isFalse();
    }

    @Test
    void theLastConnectionThatIsLostSendsThoseWhoWaitAway() throws Exception {
        turn(() -> {
            Carrier one = opened("one", 0);
            Carrier two = opened("two", 0);
            shared.lacks(2, 1);
            await("a");
            one.lost();
            two.lost();
            one.lost();
        });
        assertThat(told).containsExactly("a sent away");
        assertThat(shared.connections()).isZero();
    }

    @Test
    void aConnectionThatIsLostIsReplacedForThoseWhoWait() throws Exception {
        turn(() -> {
            Carrier one = opened("one", 0);
            opened("two", 0);
            shared.lacks(2, 1);
            await("a");
            one.lost();
        });
        assertThat(told).containsExactly("a opens");
    }

    @Test
    void whoWaitsIsSentAwayWhenTheEndpointTakesNoExchangesAndWaitsWhenHeComesBack() throws Exception {
        Carrier one = new Carrier("one", 1).bar();
        turn(() -> {
            Begun opening = opening();
            shared.lacks(1, 1);
            await("a").withoutRoom = waiter -> shared.tryAwait(waiter, 1);
            shared.opened(opening, one);
            assertThat(shared.barred()).isTrue();
            shared.handOutLater();
        });
        turn(() -> {
            assertThat(told).containsExactly("a sent away");
            assertThat(shared.waiting()).isEqualTo(1);
            one.barred = false;
            one.ended();
        });
        assertThat(told).containsExactly("a sent away", "a over one");
    }

    @Test
    void whoWaitsStaysAsLongAsOneConnectionIsLeftThatTakesExchanges() throws Exception {
        Carrier two = new Carrier("two", 0);
        turn(() -> {
            Carrier one = opened("one", 0);
            shared.opened(opening(), two);
            shared.lacks(2, 1);
            await("a");
            one.bar();
        });
        assertThat(told).isEmpty();
        turn(two::bar);
        assertThat(told).containsExactly("a sent away");
    }

    @Test
    void aConnectionThatIsSparedCountsForNothingUntilItTakesExchangesAgain() throws Exception {
        turn(() -> {
            Carrier one = opened("one", 0);
            one.spare();
            assertThat(shared.connections()).isZero();
            assertThat(shared.roomyOrNull()).isNull();
            await("a");
            assertThat(shared.lacks(1, 1)).isTrue();
            shared.opened(opening(), new Carrier("two", 1));
            one.spared = false;
            assertThat(shared.roomyOrNull()).isSameAs(one);
        });
        assertThat(told).containsExactly("a over two");
        assertThat(shared.connections()).isEqualTo(2);
    }

    @Test
    void whoWaitsIsNotLeftToAConnectionThatIsSpared() throws Exception {
        turn(() -> {
            Carrier one = opened("one", 0);
            shared.lacks(1, 1);
            await("a");
            one.spare();
        });
        turn(() -> {
            Begun opening = opening();
            await("b");
            shared.openingFailed(opening, ConnectFailure.REFUSED);
        });
        assertThat(told).containsExactly("a sent away", "b refused");
    }

    @Test
    void aConnectionThatIsSparedIsToldThatItsEndpointIsDownOrRetired() throws Exception {
        turn(() -> {
            opened("one", 0).spare();
            shared.onEndpointDown();
            opened("two", 0).spare();
            shared.retire();
        });
        assertThat(told).containsExactly("one down", "two retired");
    }

    @Test
    void whoComesBackWhenSentAwayWaitsAgain() throws Exception {
        turn(() -> {
            Carrier one = opened("one", 0);
            await("a").withoutRoom = waiter -> shared.tryAwait(waiter, 1);
            one.lost();
        });
        assertThat(told).containsExactly("a sent away");
        assertThat(shared.waiting()).isEqualTo(1);
    }

    @Test
    void retiredConnectionsAreToldAndThoseWhoWaitGoOn() throws Exception {
        turn(() -> {
            opened("one", 0);
            await("a");
            shared.retire();
        });
        assertThat(told).containsExactly("one retired", "a sent away");
        assertThat(shared.connections()).isZero();
    }

    @Test
    void anOpeningThatNobodyWaitsForIsCancelledByRetiring() throws Exception {
        turn(() -> {
            opening();
            shared.retire();
        });
        assertThat(told).containsExactly("opening cancelled");
    }

    @Test
    void anOpeningThatSomebodyWaitsForIsNotCancelledByRetiring() throws Exception {
        turn(() -> {
            Begun opening = opening();
            await("a");
            shared.retire();
            shared.opened(opening, new Carrier("one", 1));
        });
        assertThat(told).containsExactly("a over one");
    }

    @Test
    void whenTheEndpointIsDownThoseWhoWaitGoBeforeThoseWhoLoseTheirStreams() throws Exception {
        turn(() -> {
            opened("one", 0);
            opened("two", 0);
            await("a");
            shared.onEndpointDown();
        });
        assertThat(told).containsExactly("a sent away", "one down", "two down");
        assertThat(shared.connections()).isZero();
    }

    @Test
    void thatHttp1IsRequiredIsRememberedForAWhile() {
        long nowNanos = Long.MAX_VALUE - 5;
        assertThat(shared.http1Required(nowNanos)).isFalse();
        shared.requireHttp1(nowNanos);
        assertThat(shared.http1Required(nowNanos)).isTrue();
        assertThat(shared.http1Required(nowNanos + SharedUpstreams.HTTP1_NANOS - 1))
                .isTrue();
        assertThat(shared.http1Required(nowNanos + SharedUpstreams.HTTP1_NANOS)).isFalse();
        assertThat(shared.http1Required(nowNanos)).isFalse();
    }

    @Test
    void eachWaiterHasExactlyOneOutcomeWhateverHappens() throws Exception {
        for (long seed = 0; seed < 100; seed++) {
            told.clear();
            Chance chance = new Chance(seed);
            for (int step = 0; step < 60; step++) {
                turn(chance::step);
            }
            turn(shared::onEndpointDown);
            turn(chance::failAll);
            List<String> outcomes = told.stream()
                    .filter(each -> each.startsWith("w") && !each.endsWith("opens"))
                    .map(each -> each.substring(0, each.indexOf(' ')))
                    .toList();
            assertThat(outcomes).as("seed %d", seed).doesNotHaveDuplicates().hasSize(chance.expected);
            assertThat(shared.waiting()).as("seed %d", seed).isZero();
        }
    }

    /** What may happen, in any order. */
    private final class Chance {
        private final SplittableRandom random;
        private final List<Carrier> carriers = new ArrayList<>();
        private int names;
        private int expected;

        Chance(long seed) {
            random = new SplittableRandom(seed);
        }

        void step() {
            switch (random.nextInt(7)) {
                case 0, 1, 2 -> arrive();
                case 3 -> open();
                case 4 -> fail();
                case 5 -> end();
                default -> lose();
            }
        }

        private void arrive() {
            if (shared.tryAwait(new Waiting("w" + names++), 5)) {
                expected++;
            }
            if (shared.lacks(3, 2)) {
                opening();
            }
            shared.handOutLater();
        }

        private void open() {
            if (!openings.isEmpty()) {
                Carrier carrier = new Carrier("c" + names++, 1 + random.nextInt(2));
                carriers.add(carrier);
                shared.opened(openings.remove(0), carrier);
            }
        }

        private void fail() {
            if (!openings.isEmpty()) {
                shared.openingFailed(openings.remove(0), ConnectFailure.TIMED_OUT);
            }
        }

        private void end() {
            if (!carriers.isEmpty()) {
                carriers.get(random.nextInt(carriers.size())).ended();
            }
        }

        private void lose() {
            if (!carriers.isEmpty()) {
                carriers.remove(random.nextInt(carriers.size())).lost();
            }
        }

        void failAll() {
            while (!openings.isEmpty()) {
                fail();
            }
        }
    }
}
