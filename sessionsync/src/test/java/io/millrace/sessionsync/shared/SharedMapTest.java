package io.millrace.sessionsync.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.shared.SharedMessage.Records;
import io.millrace.sessionsync.shared.SharedRecord.Author;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SharedMapTest {

    private static final Author ANN = new Author("n0", "ann", "127.0.0.1", "repair", 1);

    @Test
    void everyOrderOfArrivalGivesTheLatestRecordOfEachKey() {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            List<SharedRecord> written = randomRecords(random, 40);
            List<SharedRecord> latest = written.stream()
                    .filter(record -> written.stream()
                            .noneMatch(other ->
                                    other.key().equals(record.key()) && SharedRecord.ORDER.compare(other, record) > 0))
                    .distinct()
                    .sorted(SharedRecord.ORDER)
                    .toList();
            SharedMap reference = new SharedMap(() -> {});
            reference.merge(latest);

            List<SharedRecord> arriving = new ArrayList<>(written);
            arriving.addAll(written.subList(0, 10));
            Collections.shuffle(arriving, random);
            SharedMap map = new SharedMap(() -> {});
            arriving.forEach(record -> map.merge(List.of(record)));

            assertThat(map.snapshot().records()).as("seed %d", seed).isEqualTo(latest);
            assertThat(map.sums()).as("seed %d", seed).isEqualTo(reference.sums());
        }
    }

    @Test
    void aFullMapEvictsWhatEndedFirstAndKeepsOldActiveRecords() {
        SharedMap map = new SharedMap(3, () -> {});
        SharedRecord old = record("old", 1, "on", SharedRecord.FOREVER);
        SharedRecord cleared = record("cleared", 3, null, SharedRecord.FOREVER);
        SharedRecord expiring = record("expiring", 2, "on", 50);
        SharedRecord recent = record("recent", 60, null, SharedRecord.FOREVER);

        map.merge(List.of(old, cleared, expiring, recent));

        assertThat(map.snapshot().records()).containsExactly(old, expiring, recent);
        assertThat(map.snapshot().horizon()).isEqualTo(cleared.version());
        assertThat(map.merge(List.of(cleared))).isFalse();
    }

    @Test
    void bulkMapsThatTurnedOverInAPartitionKeepTheirActiveRecords() {
        List<SharedMap> maps =
                Stream.generate(() -> new SharedMap(8, true, () -> {})).limit(3).toList();
        SharedRecord before = record("before", 1, "on", 9_000);
        SharedRecord during = record("during", 2, "on", 9_000);
        maps.forEach(map -> map.merge(List.of(before)));
        repair(maps);
        List<SharedMap> majority = maps.subList(0, 2);
        majority.getFirst().merge(List.of(during));
        repair(majority);
        for (int millis = 10; millis < 30; millis++) {
            maps.getLast().merge(List.of(record("brief" + millis, millis, "on", millis + 1)));
        }

        repair(maps);

        assertThat(maps)
                .allSatisfy(
                        map -> assertThat(map.snapshot().records()).hasSize(8).contains(before, during));
    }

    /** Two rounds, in each of which all maps compare their summaries before any records arrive. */
    private static void repair(List<SharedMap> maps) {
        for (int round = 0; round < 2; round++) {
            maps.forEach(map -> maps.forEach(peer -> map.compare(peer.summary())));
            maps.forEach(map -> maps.forEach(peer -> map.merge(peer.snapshot().records())));
        }
    }

    @Test
    void tombstonesWithVersionsAheadOfTheClockDisplaceNoActiveBulkRecord() {
        SharedMap map = new SharedMap(2, true, () -> {});
        SharedRecord active = record("active", 9_000_003, "on", 100);

        map.merge(List.of(record("a", 9_000_001, null, 10), record("b", 9_000_002, null, 20), active));

        assertThat(map.get(active.key())).isEqualTo(active);
    }

    @Test
    void aWriteFollowsARecordFromAClockThatIsAhead() {
        SharedMap map = new SharedMap(() -> {});
        SharedRecord ahead = record("a", 9_000_000, "on", SharedRecord.FOREVER);
        map.merge(List.of(ahead));

        assertThat(map.nextVersion(5)).isGreaterThan(ahead.version());
    }

    @Test
    void recordsSurviveTheWireAndDamagedMessagesThrowNothing() {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            Records message = new Records(randomRecords(random, 3));
            byte[] bytes = SharedCodec.encode(message);
            assertThat(SharedCodec.decode(bytes)).isEqualTo(message);
            assertThat(SharedCodec.decode(Arrays.copyOf(bytes, random.nextInt(bytes.length))))
                    .isNull();

            bytes[0] = (byte) random.nextInt(5);
            bytes[random.nextInt(bytes.length)] ^= (byte) random.nextInt(256);
            SharedMessage damaged = SharedCodec.decode(bytes);
            if (damaged != null) {
                assertThat(SharedCodec.decode(SharedCodec.encode(damaged))).isEqualTo(damaged);
            }
        }
    }

    private static List<SharedRecord> randomRecords(Random random, int count) {
        List<SharedRecord> records = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            records.add(record(
                    "zöne-" + random.nextInt(8),
                    1 + random.nextInt(6),
                    random.nextInt(3) == 0 ? null : "value-" + random.nextInt(3),
                    random.nextBoolean() ? SharedRecord.FOREVER : random.nextInt(10)));
        }
        return records;
    }

    private static SharedRecord record(String subject, long millis, String value, long untilMillis) {
        return new SharedRecord(new RecordKey("test", subject), HybridClock.version(millis), value, ANN, untilMillis);
    }
}
