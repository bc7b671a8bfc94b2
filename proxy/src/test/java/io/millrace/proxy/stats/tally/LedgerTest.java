package io.millrace.proxy.stats.tally;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LedgerTest {
    private static final int PLACES = 8192;

    private final AtomicInteger crowded = new AtomicInteger();
    private final Ledger ledger = new Ledger(2, crowded::incrementAndGet);
    private final Tally route = new Tally();
    private final Tally first = new Tally();
    private final Tally second = new Tally();
    private final Course course = new Course();

    private static Histogram of(Tally tally, Phase phase) {
        return tally.histogramOrNull(phase);
    }

    @Test
    void aWorkersTickIsAddedButIsNoTraffic() {
        ledger.reports(0).timed(first, Phase.TOTAL, 7);

        assertThat(ledger.addUp(0)).isFalse();
        assertThat(of(first, Phase.TOTAL).sumNanos()).isEqualTo(7);
    }

    @Test
    void anExchangeCountsForItsRouteAndForItsEndpoint() {
        course.begin(route, 5, 10);
        course.connecting(first, 11);
        course.found(first, 20);
        course.received(7);
        course.answered(404, 30, 100);
        course.sent(9);
        course.end(150);
        ledger.reports(1).ended(course);
        assertThat(route.ended()).isZero();

        assertThat(ledger.addUp(0)).isTrue();
        assertThat(ledger.addUp(0)).isFalse();
        assertThat(route.answers(4)).isEqualTo(1);
        assertThat(first.answers(4)).isEqualTo(1);
        assertThat(route.bytesIn()).isEqualTo(first.bytesIn()).isEqualTo(7);
        assertThat(route.bytesOut()).isEqualTo(first.bytesOut()).isEqualTo(9);
        assertThat(of(route, Phase.ANSWER).sumNanos()).isEqualTo(90);
        assertThat(of(route, Phase.TOTAL).sumNanos()).isEqualTo(140);
        assertThat(of(first, Phase.ANSWER).sumNanos()).isEqualTo(70);
        assertThat(of(first, Phase.TOTAL).sumNanos()).isEqualTo(130);
        assertThat(of(first, Phase.CONNECT)).isNull();
    }

    @Test
    void anEndpointThatWasLeftHasNotAnswered() {
        course.begin(route, 0, 0);
        course.found(first, 10);
        course.end(30);
        ledger.reports(0).left(course);
        course.retried();
        course.found(second, 40);
        course.answered(200, 40, 50);
        course.end(60);
        ledger.reports(0).ended(course);

        ledger.addUp(0);
        assertThat(first.answers(0)).isEqualTo(1);
        assertThat(of(first, Phase.TOTAL).sumNanos()).isEqualTo(20);
        assertThat(second.answers(2)).isEqualTo(1);
        assertThat(route.ended()).isEqualTo(1);
        assertThat(route.retries()).isEqualTo(1);
    }

    @Test
    void whatFoundNoEndpointCountsForItsRouteAlone() {
        course.begin(route, 0, 0);
        course.connecting(first, 10);
        course.toldInstead(503);
        course.end(30);
        ledger.reports(0).ended(course);

        ledger.addUp(0);
        assertThat(route.answers(5)).isEqualTo(1);
        assertThat(of(route, Phase.ANSWER)).isNull();
        assertThat(first.ended()).isZero();
    }

    @Test
    void bytesOfWhatGoesOnAreToldEachMebibyte() {
        course.begin(route, 0, 0);
        course.found(first, 0);
        for (int i = 0; i < 5; i++) {
            course.sent(300_000);
            ledger.reports(0).moved(course);
        }
        ledger.addUp(0);
        assertThat(route.bytesOut()).isEqualTo(first.bytesOut()).isEqualTo(1_200_000);
        assertThat(route.ended()).isZero();

        course.end(1);
        ledger.reports(0).ended(course);
        ledger.addUp(0);
        assertThat(route.bytesOut()).isEqualTo(1_500_000);
    }

    @Test
    void reportsWithoutRoomAreLostAndCountedAndTheThreadWasWokenBefore() {
        for (int i = 0; i < PLACES + 10; i++) {
            ledger.reports(0).timed(first, Phase.CONNECT, 1000);
        }
        assertThat(crowded).hasPositiveValue().hasValueLessThan(3);
        assertThat(ledger.lost()).isEqualTo(10);
        ledger.addUp(0);
        ledger.reports(0).timed(first, Phase.CONNECT, 1000);
        ledger.addUp(0);
        assertThat(of(first, Phase.CONNECT).total()).isEqualTo(PLACES + 1);
        assertThat(ledger.lost()).isEqualTo(10);
    }
}
