package io.millrace.healthcheck.outlier;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.Ejection;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A broken page is told from a broken server. */
class OnePathEjectionTest {
    private static final int BAD = 11;
    private static final int OTHER = 12;

    /** The default policy, except that any number of endpoints may be ejected. */
    private static final OutlierPolicy UNCAPPED = new OutlierPolicy(
            5, 5, 50, 50, 3, 50, 3, 5, TrafficField.WINDOW, Duration.ofSeconds(30), Duration.ofSeconds(300), 100);

    private TrafficField field;

    private void primaryOf(int size, OutlierPolicy policy) {
        field = new TrafficField(policy, 1, 0)
                .zone("a", 0, size)
                .zone("b", 1, 1)
                .begin();
        field.toNextWindow();
    }

    private void request(int member, int path, Answer answer, int count) {
        for (int i = 0; i < count; i++) {
            Passage passage = new Passage();
            passage.begin(field.members.get(member).traffic(), 0, field.now);
            passage.requests(path);
            passage.answered(answer, field.now);
            passage.end();
            field.pass(TrafficField.MILLI);
        }
    }

    private void fail(int member, int path, int count) {
        request(member, path, Answer.GATEWAY_FAILURE, count);
    }

    private List<Ejection> ejections(int members) {
        field.pass(TrafficField.SECOND);
        return IntStream.range(0, members).mapToObj(field::ejection).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 10})
    void aPathThatFailsEverywhereEjectsNobody(int size) {
        primaryOf(size, UNCAPPED);
        for (int i = 0; i < 60 * size; i++) {
            fail(i % size, BAD, 1);
        }
        field.pass(120 * TrafficField.SECOND);
        assertThat(field.taken()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 6})
    void norDoesItWhenItIsMostOfTheTraffic(int size) {
        primaryOf(size, UNCAPPED);
        for (int i = 0; i < 30 * size; i++) {
            fail(i % size, BAD, 3);
            request(i % size, OTHER, Answer.OK, 1);
        }
        fail(0, OTHER, 1);
        fail(0, BAD, 1);
        field.passWindow();
        assertThat(field.taken()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"GATEWAY_FAILURE", "APP_FAILURE"})
    void aPathThatFollowsEachEjectionTakesOneEndpointOnly(Answer failure) {
        primaryOf(2, UNCAPPED);
        request(0, BAD, failure, 5);
        request(1, BAD, failure, 50);
        assertThat(ejections(2)).containsExactly(Ejection.ENDPOINT, Ejection.NONE);
        assertThat(field.detector.ejectedForOnePath(0)).isTrue();
    }

    @Test
    void aSiblingThatServesThePathAgainCanTakeOver() {
        primaryOf(2, UNCAPPED);
        fail(1, BAD, 1);
        request(1, BAD, Answer.OK, 1);
        fail(0, BAD, 5);
        assertThat(ejections(2)).containsExactly(Ejection.ENDPOINT, Ejection.NONE);
    }

    @Test
    void anOldFailureOfASiblingProtectsNobody() {
        primaryOf(2, UNCAPPED);
        fail(1, BAD, 1);
        field.pass(31 * TrafficField.SECOND);
        fail(0, BAD, 5);
        assertThat(ejections(2)).containsExactly(Ejection.ENDPOINT, Ejection.NONE);
    }

    @Test
    void theEndpointReturnsWhenItBecomesTheLastOfItsTier() {
        primaryOf(2, UNCAPPED);
        fail(0, BAD, 5);
        assertThat(field.detector.returnLastOfTiers(field.now)).isEmpty();
        field.unwell.set(1);
        assertThat(field.detector.returnLastOfTiers(field.now))
                .extracting(Decision::kind)
                .containsExactly(Decision.Kind.RETURNED);
        assertThat(field.ejection(0)).isEqualTo(Ejection.NONE);
    }

    @Test
    void aSecondPathEjectsTheLastEndpointAtOnce() {
        primaryOf(1, UNCAPPED);
        fail(0, BAD, 20);
        fail(0, OTHER, 1);
        assertThat(field.ejection(0)).isEqualTo(Ejection.ENDPOINT);
        assertThat(field.detector.ejectedForOnePath(0)).isFalse();
    }

    @Test
    void soDoesAFailedConnect() {
        primaryOf(1, UNCAPPED);
        fail(0, BAD, 20);
        field.gatewayFailures(0, 1);
        field.hear();
        assertThat(field.ejection(0)).isEqualTo(Ejection.ENDPOINT);
    }

    @Test
    void aZoneFailsOverAlthoughAnEarlierEjectionFillsTheCap() {
        primaryOf(2, TrafficField.usual());
        fail(0, BAD, 5);
        field.passWindow();
        fail(1, BAD, 3);
        fail(1, OTHER, 2);
        assertThat(ejections(2)).containsOnly(Ejection.ZONE);
        assertThat(field.detector.ejectedForOnePath(0)).isFalse();
    }

    @Test
    void aZoneThatFailsOnePathGivesWayWithinItsTier() {
        field = new TrafficField(TrafficField.usual(), 1, 0)
                .zone("a", 0, 2)
                .zone("b", 0, 2)
                .begin();
        field.toNextWindow();
        fail(0, BAD, 5);
        fail(1, BAD, 5);
        assertThat(ejections(4)).containsExactly(Ejection.ZONE, Ejection.ZONE, Ejection.NONE, Ejection.NONE);
        assertThat(field.detector.ejectedForOnePath(1)).isTrue();
    }
}
