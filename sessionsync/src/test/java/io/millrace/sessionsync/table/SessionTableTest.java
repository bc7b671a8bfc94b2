package io.millrace.sessionsync.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.key.Mix;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SessionTableTest {

    private static final long A = Mix.endpoint("api", "10.0.0.1:80");
    private static final long B = Mix.endpoint("api", "10.0.0.2:80");

    private final TableRig rig = new TableRig(KeyKind.IPV4, 1, 1_000);

    @Test
    void findsWhatWasAssigned() {
        assertThat(rig.assign(7, A)).isEqualTo(Change.ADDED);
        assertThat(rig.endpoint(7)).isEqualTo(A);
        assertThat(rig.endpoint(8)).isZero();
    }

    @Test
    void assignsAnew() {
        rig.assign(7, A);
        assertThat(rig.assign(7, B)).isEqualTo(Change.REPLACED);
        assertThat(rig.endpoint(7)).isEqualTo(B);
        assertThat(rig.table.size()).isEqualTo(1);
    }

    @Test
    void bindsOnlyAKeyThatHasNoSession() {
        assertThat(rig.table.bind(0, 7, A, rig.nanos(), rig.wall())).isEqualTo(Change.ADDED);
        assertThat(rig.table.bind(0, 7, B, rig.nanos(), rig.wall())).isEqualTo(Change.NONE);
        assertThat(rig.endpoint(7)).isEqualTo(A);
        rig.passSeconds(8);
        assertThat(rig.table.bind(0, 7, A, rig.nanos(), rig.wall())).as("a use").isEqualTo(Change.SEEN);
        rig.voidKey(7);
        assertThat(rig.table.bind(0, 7, B, rig.nanos(), rig.wall())).isEqualTo(Change.REPLACED);
        assertThat(rig.endpoint(7)).isEqualTo(B);
    }

    @Test
    void tellsTheFirstUseSoonAndAnotherOneWhenTheLastOneToldIsAnEighthOfTheLifetimeOld() {
        rig.assign(7, A);
        assertUseIsToldAfter(2);
        assertUseIsToldAfter(8);
        assertUseIsToldAfter(8);
    }

    private void assertUseIsToldAfter(int seconds) {
        rig.passSeconds(seconds - 1);
        assertThat(rig.assign(7, A)).isEqualTo(Change.NONE);
        rig.endpoint(7);
        assertThat(rig.reader.worthTelling()).isFalse();
        rig.passSeconds(1);
        rig.endpoint(7);
        assertThat(rig.reader.worthTelling()).isTrue();
        assertThat(rig.assign(7, A)).isEqualTo(Change.SEEN);
    }

    @Test
    void livesIdleForItsLifetimeAndAnEighthMore() {
        rig.assign(7, A);
        rig.passSeconds(72);
        assertThat(rig.endpoint(7)).isEqualTo(A);
        rig.passSeconds(1);
        assertThat(rig.endpoint(7)).isZero();
        assertThat(rig.table.size()).as("is a ghost").isEqualTo(1);
        rig.passSeconds(13);
        assertThat(rig.table.size()).isZero();
        assertThat(rig.table.root()).isZero();
    }

    @Test
    void livesNoLongerThanItsAbsoluteLifetimeHoweverUsed() {
        rig.assign(7, A);
        for (int i = 0; i < 64; i++) {
            rig.passSeconds(10);
            rig.assign(7, A);
            assertThat(rig.endpoint(7)).isEqualTo(A);
        }
        rig.passSeconds(10);
        assertThat(rig.endpoint(7)).isZero();
    }

    @Test
    void forgetsAVoidedSessionThoughAnotherNodeStillTellsIt() {
        rig.assign(7, A);
        TableRig other = new TableRig(KeyKind.IPV4, 2, 1_000);
        rig.tellAll(other);
        assertThat(rig.voidKey(7)).isEqualTo(Change.REPLACED);
        other.tellAll(rig);
        assertThat(rig.endpoint(7)).isZero();
        rig.tellAll(other);
        assertThat(other.endpoint(7)).isZero();
        assertThat(other.table.root()).isEqualTo(rig.table.root());
        assertThat(rig.assign(7, B)).isEqualTo(Change.REPLACED);
        assertThat(rig.endpoint(7)).isEqualTo(B);
    }

    @Test
    void voidsAllSessionsOfAnEndpointAtOnce() {
        for (int key = 0; key < 100; key++) {
            rig.assign(key, key % 2 == 0 ? A : B);
        }
        rig.voids.add(A, rig.clock.now(rig.wall()));
        for (int key = 0; key < 100; key++) {
            assertThat(rig.endpoint(key)).isEqualTo(key % 2 == 0 ? 0 : B);
        }
        rig.passSeconds(10);
        assertThat(rig.table.size()).isEqualTo(50);
        assertThat(rig.assign(0, A)).as("a later assignment counts").isEqualTo(Change.ADDED);
        assertThat(rig.endpoint(0)).isEqualTo(A);
    }

    @Test
    void overridesAnEntryOfANodeWhoseClockIsTenMinutesAhead() {
        long ahead = HybridClock.version(rig.wall() + 600_000);
        assertThat(rig.merge(7, ahead, 2, A, false, 0, 0)).isEqualTo(Change.ADDED);
        assertThat(rig.endpoint(7)).isEqualTo(A);
        rig.assign(7, B);
        assertThat(rig.endpoint(7)).isEqualTo(B);
        assertThat(rig.merge(7, ahead, 2, A, false, 0, 0)).isEqualTo(Change.NONE);
    }

    @Test
    void takesInNothingThatIsTooOldOrFromFarInTheFuture() {
        long version = HybridClock.version(rig.wall());
        assertThat(rig.merge(7, version, 2, A, false, 73, 0)).isEqualTo(Change.DEAD);
        assertThat(rig.merge(7, version, 2, A, false, 0, 65)).isEqualTo(Change.DEAD);
        assertThat(rig.merge(7, HybridClock.version(rig.wall() + 3_600_001), 2, A, false, 0, 0))
                .isEqualTo(Change.AHEAD);
        assertThat(rig.merge(1L << 32, version, 2, A, false, 0, 0)).isEqualTo(Change.REFUSED);
        assertThat(rig.merge(7, version, 2, 0, false, 0, 0)).isEqualTo(Change.REFUSED);
        assertThat(rig.table.size()).isZero();
    }

    @Test
    void isNotRejuvenatedByWhatIsToldToAndFro() {
        TableRig other = new TableRig(KeyKind.IPV4, 2, 1_000);
        rig.assign(7, A);
        rig.tellAll(other);
        for (int i = 0; i < 72; i++) {
            rig.seconds++;
            rig.tellAll(other);
            other.seconds = rig.seconds + 1;
            other.tellAll(rig);
        }
        rig.seconds++;
        other.seconds += 2;
        assertThat(rig.endpoint(7)).isZero();
        assertThat(other.endpoint(7)).isZero();
    }

    @Test
    void letsOneLeaveThatWasNotUsedLatelyWhenItIsFull() {
        for (int key = 0; key < 1_000; key++) {
            rig.assign(key, A);
        }
        rig.passSeconds(30);
        for (int key = 1_000; key < 1_100; key++) {
            assertThat(rig.assign(key, B)).isEqualTo(Change.ADDED);
            assertThat(rig.endpoint(key)).isEqualTo(B);
        }
        assertThat(rig.table.size()).isEqualTo(1_000);
        assertThat(rig.table.evictions()).isEqualTo(100);
    }

    @Test
    void aFloodOfNewKeysPushesOutNobodyWhoReturned() {
        TableRig other = new TableRig(KeyKind.IPV4, 2, 1_000);
        for (int key = 0; key < 500; key++) {
            rig.assign(key, A);
        }
        rig.tellAll(other);
        rig.passSeconds(2);
        for (int key = 0; key < 500; key++) {
            assertThat(rig.assign(key, A)).as("a use that others are told").isEqualTo(Change.SEEN);
        }
        rig.tellAll(other);
        rig.passSeconds(30);
        other.seconds = rig.seconds;
        for (int key = 1_000; key < 11_000; key++) {
            rig.assign(key, B);
            other.assign(key, B);
        }
        assertThat(rig.table.evictions()).isEqualTo(9_500);
        for (int key = 0; key < 500; key++) {
            assertThat(rig.endpoint(key)).isEqualTo(A);
            assertThat(other.endpoint(key)).as("on another node").isEqualTo(A);
        }
    }

    @Test
    void aFloodOfNewKeysKeepsToATenthOfATableThatWasFull() {
        for (int key = 0; key < 1_000; key++) {
            rig.assign(key, A);
        }
        rig.passSeconds(2);
        for (int key = 0; key < 1_000; key++) {
            rig.assign(key, A);
        }
        for (int key = 1_000; key < 11_000; key++) {
            rig.assign(key, B);
            assertThat(rig.endpoint(key))
                    .as("who is new has a session all the same")
                    .isEqualTo(B);
        }
        assertThat(IntStream.range(0, 1_000).filter(key -> rig.endpoint(key) == A))
                .hasSizeGreaterThan(880);
    }

    @Test
    void hasNoRoomForWhatARepairBringsWhenItIsFull() {
        for (int key = 0; key < 1_000; key++) {
            rig.assign(key, A);
        }
        rig.entries.clear();
        rig.entries.add(0, 5_000, HybridClock.version(rig.wall()), A);
        rig.entries.describe(2, false, false, 0, 0);
        assertThat(rig.table.merge(rig.entries, 0, false, rig.nanos(), rig.wall()))
                .isEqualTo(Change.NO_ROOM);
        assertThat(rig.table.evictions()).isZero();
    }

    @Test
    void costsNoMoreThanSixtyBytesASession() {
        for (KeyKind kind : new KeyKind[] {KeyKind.HASH64, KeyKind.HASH128}) {
            SessionTable table = new SessionTable(
                    TableShape.of(1, kind, 600_000, 0, 1_000_000), new Voids(), new HybridClock(), 1, Pace.UNBROKEN);
            for (long i = 0; i < 300_000; i++) {
                table.assign(kind.wide() ? Mix.of(-i) : 0, Mix.of(i), A, 0, TableRig.NOON);
            }
            assertThat(table.memoryBytes() / 300_000.0).as(kind.name()).isLessThanOrEqualTo(60);
        }
    }

    @Test
    void refusesShapesOutOfRange() {
        assertThatThrownBy(() -> new TableShape(0, KeyKind.IPV4, 60_000, 0, 10, 8))
                .hasMessage("name: 0 (expected: a hash other than that)");
        assertThatThrownBy(() -> new TableShape(1, KeyKind.IPV4, 999, 0, 10, 8))
                .hasMessage("idleMillis: 999 (expected: 1000 to 2592000000)");
        assertThatThrownBy(() -> new TableShape(1, KeyKind.IPV4, 1_000, 0, 10, 7))
                .hasMessage("leafBits: 7 (expected: an even number)");
        assertThatThrownBy(() -> new TableShape(1, KeyKind.IPV4, 1_000, 0, 1 << 20, 8))
                .hasMessage("maximumEntries of 8 leafBits: 1048576 (expected: 1 to 262144)");
        assertThatThrownBy(() -> TableShape.of(1, KeyKind.IPV4, 1_000, 0, TableShape.MOST_ENTRIES + 1))
                .hasMessageStartingWith("maximumEntries of 14 leafBits: 16777217");
    }
}
