package io.millrace.sessionsync.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.table.Voids;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ControlMapTest {

    private static final long NOON = 1_800_000_000_000L;

    private final Voids voids = new Voids();
    private final List<ControlRecord> changes = new ArrayList<>();
    private final ControlMap map = new ControlMap(voids, new HybridClock(), 1, changes::add);

    @Test
    void keepsTheLatestAboutASubject() {
        map.sayOrNull(SampleKinds.DRAIN, 0, 5, 1, NOON);
        ControlRecord second = map.sayOrNull(SampleKinds.DRAIN, 0, 5, 0, NOON);
        assertThat(map.recordOrNull(SampleKinds.DRAIN, 0, 5)).isEqualTo(second);
        assertThat(map.records()).containsExactly(second);
        assertThat(changes).hasSize(2);
        assertThat(map.merge(changes.get(0), NOON)).isFalse();
        assertThat(changes).hasSize(2);
    }

    @Test
    void keepsTheFirstKeySinceClientsAreKnownByIt() {
        ControlRecord first = map.sayOrNull(ControlRecord.KEY, 0, 1, 7, NOON);
        ControlRecord later = new ControlRecord(ControlRecord.KEY, 0, 1, HybridClock.version(NOON + 1_000), 2, 8);
        assertThat(map.merge(later, NOON)).isFalse();
        assertThat(map.sayOrNull(ControlRecord.KEY, 0, 1, 9, NOON)).isNull();
        assertThat(map.records()).containsExactly(first);

        ControlRecord earlier = new ControlRecord(ControlRecord.KEY, 0, 1, HybridClock.version(NOON - 1_000), 2, 8);
        assertThat(map.merge(earlier, NOON)).isTrue();
        assertThat(map.records()).containsExactly(earlier);
    }

    @Test
    void voidsAllThatWasSeenThoughFromClocksAhead() {
        long ahead = HybridClock.version(NOON + 600_000);
        map.merge(new ControlRecord(SampleKinds.HEALTH, 3, 5, ahead, 2, 1), NOON);
        map.sayOrNull(ControlRecord.VOID, 0, 99, 0, NOON);
        assertThat(voids.upTo(99)).isGreaterThan(ahead);
        assertThat(voids.upTo(98)).isEqualTo(-1);
    }

    @Test
    void keepsRecordsOfKindsItDoesNotKnow() {
        ControlRecord later = new ControlRecord(200, 0, 5, HybridClock.version(NOON), 2, 1);
        assertThat(map.merge(later, NOON)).isTrue();
        assertThat(map.records()).containsExactly(later);
    }

    @Test
    void refusesAndCountsWhatIsFromFarInTheFuture() {
        assertThat(map.merge(new ControlRecord(1, 0, 5, Long.MAX_VALUE, 2, 1), NOON))
                .isFalse();
        assertThat(map.refused()).isEqualTo(1);
        assertThat(map.records()).isEmpty();
    }

    @Test
    void forgetsTheOldestButTheKeyAndNeverRefusesToVoidHoweverManyThereWere() {
        ControlRecord key = map.sayOrNull(ControlRecord.KEY, 0, 1, 7, NOON);
        for (int i = 1; i <= 3 * ControlMap.MAXIMUM; i++) {
            assertThat(map.sayOrNull(ControlRecord.VOID, 0, i, 0, NOON)).isNotNull();
        }
        assertThat(map.records()).hasSize(ControlMap.MAXIMUM);
        assertThat(map.records()).first().isEqualTo(key);
        assertThat(map.records().tailSet(key, false))
                .allMatch(record -> voids.upTo(record.subject()) == record.version());
        assertThat(voids.size()).isLessThanOrEqualTo(Voids.MAXIMUM);
        assertThat(map.merge(changes.get(1), NOON)).as("what was forgotten").isFalse();
        assertThat(map.refused()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"1, 1000", "2, 1000", "3, 1000", "4, 20", "5, 20", "6, 3"})
    void becomesTheSameInWhicheverOrderAndHoweverFull(long seed, int maximum) {
        Random random = new Random(seed);
        ControlMap one = new ControlMap(voids, new HybridClock(), 1, changes::add, maximum);
        List<ControlRecord> said = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            long version = HybridClock.version(NOON) + random.nextInt(10);
            said.add(new ControlRecord(
                    1 + random.nextInt(3),
                    random.nextInt(2),
                    1 + random.nextInt(9),
                    version,
                    random.nextInt(3),
                    i % 4));
        }
        said.forEach(record -> one.merge(record, NOON));
        Collections.shuffle(said, random);
        ControlMap other = new ControlMap(new Voids(), new HybridClock(), 2, record -> {}, maximum);
        said.forEach(record -> other.merge(record, NOON));
        said.forEach(record -> other.merge(record, NOON));
        assertThat(other.root()).as("seed %d", seed).isEqualTo(one.root());
        assertThat(other.records()).as("seed %d", seed).containsExactlyInAnyOrderElementsOf(one.records());
    }
}
