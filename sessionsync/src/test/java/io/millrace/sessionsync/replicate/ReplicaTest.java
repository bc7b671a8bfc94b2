package io.millrace.sessionsync.replicate;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.clock.HybridClock;
import io.millrace.sessionsync.cluster.Lane;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.control.ControlRecord;
import io.millrace.sessionsync.control.SampleKinds;
import io.millrace.sessionsync.key.KeyKind;
import io.millrace.sessionsync.table.Entries;
import io.millrace.sessionsync.table.Pace;
import io.millrace.sessionsync.table.TableShape;
import io.millrace.sessionsync.wire.FrameWriter;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicaTest {

    private static final long TWO_HOURS_MILLIS = TimeUnit.HOURS.toMillis(2);

    private final DirectCluster cluster = new DirectCluster(1 << 12, 100_000);
    private final DirectCluster.Node a = cluster.newNode("a");
    private final DirectCluster.Node b = cluster.newNode("b");

    @Test
    void tellsASessionToAllWithinATurnAndMakesItsBytesOnce() {
        DirectCluster.Node c = cluster.newNode("c");
        cluster.meet();
        cluster.turns(10);
        cluster.sent.clear();
        a.publisher.assigned(1, 0, 7, 99);
        cluster.turns(1);
        assertThat(b.endpoint(7, cluster.nowNanos)).isEqualTo(99);
        assertThat(c.endpoint(7, cluster.nowNanos)).isEqualTo(99);
        List<DirectCluster.Sent> deltas =
                cluster.sent.stream().filter(sent -> sent.lane() == Lane.DELTA).toList();
        assertThat(deltas).hasSize(2);
        assertThat(deltas.get(0).bytes()).isSameAs(deltas.get(1).bytes());
    }

    @Test
    void tellsVerdictsBeforeSessions() {
        cluster.meet();
        cluster.turns(10);
        cluster.sent.clear();
        a.publisher.assigned(1, 0, 7, 99);
        a.replica.say(SampleKinds.DRAIN, 0, 99, 1, cluster.nowNanos, cluster.wallMillis());
        cluster.turns(1);
        assertThat(cluster.sent.get(0).lane()).isEqualTo(Lane.CONTROL);
        assertThat(b.controls).hasSize(1);
        assertThat(b.replica.controlOrNull(SampleKinds.DRAIN, 0, 99).value()).isEqualTo(1);
    }

    @Test
    void goesOnTellingWhatWasSaidBeforeAPeerCameWhereThatHasNoRoomAtOnce() {
        cluster.part(a);
        for (int subject = 1; subject <= 10_000; subject++) {
            a.replica.say(SampleKinds.DRAIN, 0, subject, 1, cluster.nowNanos, cluster.wallMillis());
        }
        b.room = 4;
        cluster.sent.clear();
        cluster.meet();
        cluster.turns(100);
        assertThat(b.controls).hasSize(10_000);
        assertThat(a.replica.controlRoot()).isEqualTo(b.replica.controlRoot());
        long bytes = cluster.sent.stream()
                .filter(sent -> sent.lane() == Lane.CONTROL && sent.from().equals(a.member))
                .mapToLong(sent -> sent.bytes().length)
                .sum();
        assertThat(bytes).as("each once, of 33 bytes").isBetween(330_000L, 360_000L);
    }

    @Test
    void coalescesChangesThatNobodyWasToldYet() {
        cluster.meet();
        cluster.turns(10);
        b.room = 0;
        for (int i = 0; i < 1_000; i++) {
            a.publisher.assigned(1, 0, 7, 1 + i);
        }
        cluster.turns(1);
        assertThat(a.replica.state().peers().get(0).lag()).isEqualTo(1);
        b.room = Integer.MAX_VALUE;
        cluster.turns(1);
        assertThat(b.endpoint(7, cluster.nowNanos)).isEqualTo(1_000);
    }

    @Test
    void tellsAPeerThatCameLaterOfAChangeOnTopOfOneThatNobodyHadBeenTold() {
        cluster.part(a);
        a.publisher.assigned(1, 0, 7, 98);
        cluster.turns(1);
        cluster.meet();
        cluster.turns(50);
        assertThat(b.endpoint(7, cluster.nowNanos)).isEqualTo(98);
        a.publisher.assigned(1, 0, 7, 99);
        cluster.turns(1);
        assertThat(b.endpoint(7, cluster.nowNanos)).isEqualTo(99);
    }

    @Test
    void losesNothingWhenTheEngineTakesNothingForAWhile() {
        cluster.meet();
        cluster.turns(10);
        b.room = 0;
        cluster.assign(a, 1, 2_000);
        assertThat(b.replica.tableOrNull(1).size()).isZero();
        b.room = Integer.MAX_VALUE;
        cluster.turns(5);
        assertThat(cluster.equal(a, b)).isTrue();
        assertThat(a.replica.state().overruns()).isZero();
        assertThat(a.replica.state().peers().get(0).lag()).isZero();
    }

    @Test
    void tellsAgainWhatGotLost() {
        cluster.meet();
        cluster.turns(10);
        b.deaf = true;
        cluster.assign(a, 1, 2_000);
        b.deaf = false;
        cluster.turns(100);
        assertThat(cluster.equal(a, b)).isTrue();
        assertThat(a.replica.state().peers().get(0).resends()).isPositive();
        assertThat(b.replica.state().entriesReceived()).isLessThan(4_100);
    }

    @Test
    void findsBySumsWhatThePeerNoLongerCouldBeTold() {
        cluster.meet();
        cluster.turns(10);
        b.room = 0;
        cluster.assign(a, 1, 20_000);
        b.room = Integer.MAX_VALUE;
        cluster.turns(400);
        assertThat(a.replica.state().overruns()).isEqualTo(1);
        assertThat(cluster.equal(a, b)).isTrue();
        assertThat(b.replica.tableOrNull(1).size()).isEqualTo(20_000);
    }

    @Test
    void tellsHowMuchDifferedWhenItLastComparedWithAPeer() {
        cluster.meet();
        cluster.turns(1);
        assertThat(differences(a)).isNull();
        cluster.turns(10);
        b.room = 0;
        cluster.assign(a, 1, 20_000);
        b.room = Integer.MAX_VALUE;
        cluster.turns(400);
        assertThat(differences(b)).isPositive();
        cluster.turns(1_600);
        assertThat(differences(a)).isZero();
        assertThat(differences(b)).isZero();
    }

    @Test
    void sessionsThatEndedAndWereRemovedOnOneNodeOnlyAreNoDifference() {
        cluster.meet();
        cluster.turns(100);
        cluster.assign(a, 1, 2_000);
        cluster.nowNanos += TimeUnit.SECONDS.toNanos(740);
        cluster.turns(100);
        assertThat(cluster.equal(a, b)).isTrue();
        a.replica.tableOrNull(1).sweep(cluster.nowNanos + TimeUnit.SECONDS.toNanos(60));
        cluster.sent.clear();
        cluster.nowNanos += TimeUnit.SECONDS.toNanos(15);
        cluster.turns(100);
        assertThat(cluster.equal(a, b)).isFalse();
        assertThat(cluster.sent).as("compared").anyMatch(sent -> sent.lane() == Lane.SNAPSHOT);
        assertThat(differences(a)).isZero();
        assertThat(differences(b)).isZero();
    }

    @Test
    void tellsHowManySessionsItRefusesWhileItsClockIsWrong() {
        cluster.meet();
        cluster.turns(2_000);
        assertThat(differences(b)).isZero();
        b.wallOffsetMillis = -TWO_HOURS_MILLIS;
        cluster.assign(a, 1, 100);
        cluster.turns(2_000);
        assertThat(differences(b)).isEqualTo(100);
    }

    private static Long differences(DirectCluster.Node node) {
        return node.replica.state().peers().get(0).differences();
    }

    @Test
    void goesOnWhereItStoppedAfterAPartition() {
        cluster.meet();
        cluster.turns(10);
        cluster.part(a);
        cluster.part(b);
        cluster.assign(a, 1, 500);
        cluster.assign(b, 1_000, 500);
        cluster.meet();
        cluster.turns(1);
        assertThat(b.replica.tableOrNull(1).size()).isEqualTo(1_000);
        cluster.turns(20);
        assertThat(cluster.equal(a, b)).isTrue();
    }

    @Test
    void whatChangedWhileTheyWereApartIsToldOnceAndNoBucketIsPulledForIt() {
        cluster.meet();
        cluster.turns(100);
        cluster.assign(a, 1, 50_000);
        cluster.turns(100);
        cluster.part(a);
        cluster.part(b);
        cluster.assign(a, 100_001, 1_000);
        cluster.assign(b, 200_001, 1_000);
        long before = b.replica.state().entriesReceived();
        cluster.sent.clear();
        cluster.meet();
        cluster.turns(2_000);
        assertThat(cluster.equal(a, b)).isTrue();
        assertThat(b.replica.state().entriesReceived() - before).isEqualTo(1_000);
        assertThat(cluster.sent).noneMatch(sent -> sent.lane() == Lane.SNAPSHOT);
        assertThat(b.replica.state().comparisons()).as("which found nothing").isGreaterThan(1);
    }

    @Test
    void comparesAfterAPartitionOnlyWhenTheOtherHasBeenToldByAllWhatChanged() {
        DirectCluster three = new DirectCluster(1 << 17, 200_000);
        DirectCluster.Node other = three.newNode("other");
        DirectCluster.Node one = three.newNode("one");
        DirectCluster.Node apart = three.newNode("apart");
        three.meet();
        three.turns(100);
        one.replica.onMembers(List.of(other.member), three.nowNanos);
        other.replica.onMembers(List.of(one.member), three.nowNanos);
        three.part(apart);
        three.assign(one, 1, 100_000);
        three.assign(apart, 200_001, 2_000);
        three.turns(100);
        three.sent.clear();
        apart.room = 1;
        three.meet();
        three.turns(80);
        assertThat(other.replica.tableOrNull(1).size()).isEqualTo(102_000);
        assertThat(apart.replica.tableOrNull(1).size()).isLessThan(102_000);
        assertThat(three.sent).noneMatch(sent -> sent.lane() == Lane.DIGEST);
        three.turns(1_000);
        assertThat(three.equal(one, apart)).isTrue();
        assertThat(three.equal(other, apart)).isTrue();
        assertThat(three.sent).as("compared").anyMatch(sent -> sent.lane() == Lane.DIGEST);
        assertThat(three.sent).noneMatch(sent -> sent.lane() == Lane.SNAPSHOT);
    }

    @Test
    void waitsForTheFirstWordOfAPeerThatIsBackBeforeItCompares() {
        cluster.meet();
        cluster.turns(100);
        cluster.part(a);
        cluster.part(b);
        cluster.assign(b, 1, 2_000);
        cluster.turns(100);
        cluster.sent.clear();
        a.replica.onMembers(List.of(b.member), cluster.nowNanos);
        cluster.turns(200);
        assertThat(cluster.sent).noneMatch(sent -> sent.lane() == Lane.DIGEST);
        cluster.meet();
        cluster.turns(1_000);
        assertThat(cluster.equal(a, b)).isTrue();
        assertThat(cluster.sent).noneMatch(sent -> sent.lane() == Lane.SNAPSHOT);
        assertThat(cluster.sent).as("compared").anyMatch(sent -> sent.lane() == Lane.DIGEST);
    }

    @Test
    void isReadyAtOnceWhenItIsAlone() {
        assertThat(a.replica.state().ready()).isFalse();
        cluster.part(a);
        cluster.turns(1);
        assertThat(a.replica.state().ready()).isTrue();
        assertThat(a.replica.state().reason()).isEqualTo("alone in the cluster");
        cluster.meet();
        cluster.turns(1);
        assertThat(a.replica.state().reason()).isEqualTo("started without peers and met them later");
    }

    @Test
    void isReadyWhenItHasWhatTheOthersHaveEachDonorGivingAPart() {
        DirectCluster.Node c = cluster.newNode("c");
        DirectCluster.Node d = cluster.newNode("d");
        cluster.meet();
        cluster.turns(100);
        cluster.assign(a, 1, 50_000);
        cluster.turns(20);
        DirectCluster.Node late = cluster.newNode("late");
        cluster.sent.clear();
        cluster.meet();
        while (!late.replica.state().ready()) {
            assertThat(late.replica.tableOrNull(1).size()).isLessThanOrEqualTo(50_000);
            cluster.turns(1);
        }
        assertThat(late.replica.state().reason()).startsWith("has what ");
        for (DirectCluster.Node node : List.of(a, b, c, d)) {
            assertThat(cluster.equal(late, node)).isTrue();
        }
        Set<Member> donors = cluster.sent.stream()
                .filter(sent -> sent.lane() == Lane.SNAPSHOT)
                .map(DirectCluster.Sent::from)
                .collect(Collectors.toSet());
        assertThat(donors).containsExactlyInAnyOrder(a.member, b.member, c.member, d.member);
        assertThat(late.replica.state().entriesReceived()).as("each once").isEqualTo(50_000);
    }

    @Test
    void isReadyAsSoonWhenItHasATableThatTheOthersLack() {
        cluster.meet();
        cluster.turns(100);
        cluster.assign(a, 1, 50_000);
        DirectCluster.Node late = cluster.newNode("late");
        TableShape known = late.replica.tableOrNull(1).shape();
        TableShape other = TableShape.of(2, KeyKind.IPV4, 600_000, 0, 1_000);
        late.replica.tables(List.of(other, known), cluster.nowNanos, cluster.wallMillis());
        cluster.meet();
        cluster.turns(20);
        assertThat(late.replica.state().reason()).startsWith("has what ");
        assertThat(cluster.equal(late, a)).isTrue();
    }

    @Test
    void isNotComparedWithWhileItJoinsWhenItWouldBeSentAllTwice() {
        DirectCluster two = new DirectCluster(1 << 12, 100_000);
        DirectCluster.Node old = two.newNode("old");
        two.part(old);
        two.turns(1);
        two.nowNanos += TimeUnit.SECONDS.toNanos(70);
        two.assign(old, 1, 20_000);
        DirectCluster.Node late = two.newNode("late");
        late.unheard = Lane.SNAPSHOT;
        two.meet();
        two.turns(1_800);
        assertThat(late.replica.state().ready()).isFalse();
        assertThat(differences(old)).as("in the time of a comparison").isNull();
        late.unheard = null;
        two.turns(2_000);
        assertThat(late.replica.state().ready()).isTrue();
        assertThat(differences(old)).isZero();
    }

    @Test
    void givesWayToWhatIsOlderUntilItIsReady() {
        cluster.meet();
        cluster.turns(100);
        a.publisher.assigned(1, 0, 7, 98);
        cluster.turns(1);
        DirectCluster.Node late = cluster.newNode("late");
        late.publisher.assigned(1, 0, 7, 99);
        late.publisher.assigned(1, 0, 8, 99);
        cluster.meet();
        cluster.turns(100);
        for (DirectCluster.Node node : List.of(a, b, late)) {
            assertThat(node.endpoint(7, cluster.nowNanos)).isEqualTo(98);
            assertThat(node.endpoint(8, cluster.nowNanos)).isEqualTo(99);
        }
        late.publisher.assigned(1, 0, 7, 99);
        cluster.turns(1);
        assertThat(a.endpoint(7, cluster.nowNanos)).as("what it assigns later").isEqualTo(99);
    }

    @Test
    void givesWayToWhatIsOlderWhenItBeganAloneAndMeetsTheOthersSoon() {
        cluster.meet();
        cluster.turns(100);
        a.publisher.assigned(1, 0, 7, 98);
        cluster.turns(1);
        DirectCluster.Node late = cluster.newNode("late");
        cluster.part(late);
        cluster.turns(100);
        assertThat(late.replica.state().ready()).isTrue();
        late.publisher.assigned(1, 0, 7, 99);
        cluster.turns(1);
        cluster.meet();
        cluster.turns(100);
        for (DirectCluster.Node node : List.of(a, b, late)) {
            assertThat(node.endpoint(7, cluster.nowNanos)).isEqualTo(98);
        }
    }

    @ParameterizedTest
    @CsvSource({"50, 98", "70, 99"})
    void whatItAssignedAloneGivesWayAsLongAsItIsNew(int aloneSeconds, long stays) {
        cluster.meet();
        cluster.turns(100);
        a.publisher.assigned(1, 0, 7, 98);
        cluster.turns(1);
        DirectCluster.Node late = cluster.newNode("late");
        cluster.part(late);
        cluster.turns(1);
        cluster.nowNanos += TimeUnit.SECONDS.toNanos(aloneSeconds);
        cluster.turns(1);
        late.publisher.assigned(1, 0, 7, 99);
        cluster.turns(1);
        cluster.meet();
        cluster.turns(1_000);
        for (DirectCluster.Node node : List.of(a, b, late)) {
            assertThat(node.endpoint(7, cluster.nowNanos)).isEqualTo(stays);
        }
    }

    @Test
    void givesWayInATableThatAnotherNodeHadBefore() {
        cluster.meet();
        cluster.turns(100);
        TableShape first = a.replica.tableOrNull(1).shape();
        TableShape second = TableShape.of(2, KeyKind.IPV4, 600_000, 0, 1_000);
        a.replica.tables(List.of(first, second), cluster.nowNanos, cluster.wallMillis());
        cluster.turns(100);
        a.publisher.assigned(2, 0, 7, 98);
        cluster.turns(1);
        cluster.turns(1);
        assertThat(b.replica.state().entriesSkipped()).isEqualTo(1);
        b.replica.tables(List.of(first, second), cluster.nowNanos, cluster.wallMillis());
        b.publisher.assigned(2, 0, 7, 99);
        cluster.turns(100);
        for (DirectCluster.Node node : List.of(a, b)) {
            long endpoint = node.replica.tableOrNull(2).newReader().endpoint(0, 7, cluster.nowNanos);
            assertThat(endpoint).isEqualTo(98);
        }
        b.replica.tables(List.of(second), cluster.nowNanos, cluster.wallMillis());
        assertThat(b.replica.tableOrNull(1)).isNull();
    }

    @Test
    void callsItselfReadyAfterAWhileThoughItIsInNoCluster() {
        cluster.turns(1_900);
        assertThat(a.replica.state().ready()).isFalse();
        cluster.turns(200);
        assertThat(a.replica.state().reason()).isEqualTo("time is over, and no cluster was joined yet");
    }

    @Test
    void isReadyOnlyWhenItsClockLetsItTakeInWhatTheOthersHave() {
        cluster.meet();
        cluster.turns(100);
        cluster.assign(a, 1, 2_000);
        DirectCluster.Node late = cluster.newNode("late");
        late.wallOffsetMillis = -TWO_HOURS_MILLIS;
        cluster.meet();
        cluster.turns(1_000);
        assertThat(late.replica.state().ready()).isFalse();
        assertThat(late.replica.state().entriesAhead())
                .as("each of 2,000 once a second")
                .isBetween(2_000L, 14_000L);

        late.wallOffsetMillis = 0;
        cluster.turns(300);

        assertThat(late.replica.state().reason()).startsWith("has what ");
        assertThat(cluster.equal(late, a)).isTrue();
    }

    @Test
    void whatItAssignedWhileItsClockWasWrongGivesWayToWhatIsOlder() {
        cluster.meet();
        cluster.turns(100);
        a.publisher.assigned(1, 0, 7, 98);
        cluster.turns(1);
        DirectCluster.Node late = cluster.newNode("late");
        late.wallOffsetMillis = -TWO_HOURS_MILLIS;
        cluster.meet();
        cluster.turns(2_100);
        assertThat(late.replica.state().reason()).isEqualTo("time is over; may lack sessions");

        late.wallOffsetMillis = 0;
        late.publisher.assigned(1, 0, 7, 99);
        cluster.turns(300);

        for (DirectCluster.Node node : List.of(a, b, late)) {
            assertThat(node.endpoint(7, cluster.nowNanos)).isEqualTo(98);
        }
        assertThat(late.replica.state().reason()).isEqualTo("time is over; caught up later");
    }

    @Test
    void isReadySoonWhereTheTablesOfAllAreFullAndDiffer() {
        DirectCluster full = new DirectCluster(1 << 12, 1_000);
        DirectCluster.Node one = full.newNode("one");
        DirectCluster.Node other = full.newNode("other");
        full.part(one);
        full.part(other);
        full.assign(one, 1, 1_500);
        full.assign(other, 10_001, 1_500);
        full.meet();
        full.turns(400);
        assertThat(full.equal(one, other)).isFalse();
        DirectCluster.Node late = full.newNode("late");
        full.meet();
        full.turns(100);
        assertThat(late.replica.state().reason()).startsWith("has what ").endsWith(" had, as far as there is room");
        assertThat(late.replica.tableOrNull(1).size()).isEqualTo(1_000);
    }

    @Test
    void takesInChangesWhileItPulls() {
        cluster.meet();
        cluster.turns(100);
        cluster.assign(a, 1, 50_000);
        DirectCluster.Node late = cluster.newNode("late");
        cluster.meet();
        a.publisher.assigned(1, 0, 25_000, 77);
        cluster.turns(2);
        a.publisher.assigned(1, 0, 90_000, 78);
        cluster.turns(30);
        assertThat(late.replica.state().ready()).isTrue();
        assertThat(late.endpoint(25_000, cluster.nowNanos)).isEqualTo(77);
        assertThat(late.endpoint(90_000, cluster.nowNanos)).isEqualTo(78);
    }

    @Test
    void callsItselfReadyAfterAWhileThoughNobodyAnswers() {
        cluster.meet();
        b.deaf = true;
        cluster.turns(1_900);
        assertThat(a.replica.state().ready()).isFalse();
        cluster.turns(200);
        assertThat(a.replica.state().ready()).isTrue();
        assertThat(a.replica.state().reason()).isEqualTo("time is over; may lack sessions");
    }

    @Test
    void refusesAndCountsFramesOfStrangersOfFormerLivesAndGarbage() {
        cluster.meet();
        cluster.turns(10);
        byte[] frame = new FrameWriter(Pace.UNBROKEN)
                .begin(b.member.incarnation(), true)
                .open(1, 5)
                .end();
        byte[] ofFormerLife =
                new FrameWriter(Pace.UNBROKEN).begin(55, true).open(1, 5).end();
        byte[] ofLaterVersion = frame.clone();
        ofLaterVersion[1] = 99;
        ofLaterVersion[2] = 99;
        byte[] truncated = Arrays.copyOf(frame, frame.length - 1);
        bring(new Member("stranger", 1), frame);
        bring(new Member("b", 99), frame);
        bring(b.member, ofFormerLife);
        bring(b.member, ofLaterVersion);
        bring(b.member, truncated);
        bring(b.member, new byte[100]);
        cluster.turns(1);
        assertThat(a.replica.state().framesRefused()).isEqualTo(6);
    }

    @Test
    void countsAReplayedFrameAndIsNotMisledByIt() {
        cluster.meet();
        cluster.turns(10);
        cluster.sent.clear();
        a.publisher.assigned(1, 0, 7, 99);
        cluster.turns(1);
        List<DirectCluster.Sent> first = List.copyOf(cluster.sent);
        a.publisher.assigned(1, 0, 7, 100);
        cluster.turns(1);
        cluster.replay(first, b);
        cluster.turns(10);
        assertThat(b.replica.state().framesRepeated()).isEqualTo(1);
        assertThat(b.endpoint(7, cluster.nowNanos)).isEqualTo(100);
        assertThat(cluster.equal(a, b)).isTrue();
    }

    @Test
    void noReplayedFrameBringsBackSessionsThatAreOver() {
        cluster.meet();
        cluster.turns(10);
        cluster.sent.clear();
        cluster.assign(a, 1, 2_000);
        DirectCluster.Node late = cluster.newNode("late");
        cluster.meet();
        cluster.turns(100);
        assertThat(late.replica.tableOrNull(1).size()).isEqualTo(2_000);
        List<DirectCluster.Sent> told = cluster.sent.stream()
                .filter(sent -> sent.lane() == Lane.DELTA || sent.lane() == Lane.SNAPSHOT)
                .toList();
        cluster.nowNanos += TimeUnit.MINUTES.toNanos(20);
        cluster.turns(2);
        cluster.nowNanos += TimeUnit.MINUTES.toNanos(20);
        cluster.turns(2);
        assertThat(late.replica.tableOrNull(1).size()).isZero();

        cluster.replay(told, b);
        cluster.replay(told, late);
        cluster.turns(1);

        for (DirectCluster.Node node : List.of(b, late)) {
            assertThat(node.replica.tableOrNull(1).size()).isZero();
            assertThat(node.replica.state().framesRepeated()).isPositive();
        }
    }

    @Test
    void takesInNoSessionsThatNobodyAskedFor() {
        cluster.meet();
        cluster.turns(10);
        Entries entries = new Entries();
        entries.add(0, 7, HybridClock.version(cluster.wallMillis()), 99);
        entries.describe(1, false, false, 0, 0);
        FrameWriter writer = new FrameWriter(Pace.UNBROKEN);
        long incarnation = b.member.incarnation();
        bring(
                b.member,
                writer.begin(incarnation, true)
                        .piece(5, 0, true)
                        .entries(1, KeyKind.IPV4, entries)
                        .end());
        bring(
                b.member,
                writer.begin(incarnation, true)
                        .entries(1, KeyKind.IPV4, entries)
                        .end());
        cluster.turns(1);
        assertThat(a.replica.tableOrNull(1).size()).isZero();
        assertThat(a.replica.state().framesRepeated()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void survivesFramesThatAPeerDamages(long seed) {
        Random random = new Random(seed);
        cluster.meet();
        cluster.turns(100);
        cluster.assign(a, 1, 2_000);
        cluster.part(b);
        cluster.assign(a, 5_000, 5_000);
        a.replica.say(ControlRecord.VOID, 0, 99, 1, cluster.nowNanos, cluster.wallMillis());
        cluster.meet();
        cluster.turns(100);
        List<byte[]> frames = cluster.sent.stream()
                .filter(sent -> sent.from().equals(b.member))
                .map(DirectCluster.Sent::bytes)
                .toList();
        cluster.recording = false;
        for (int i = 0; i < 10_000; i++) {
            byte[] frame = frames.get(random.nextInt(frames.size())).clone();
            for (int j = random.nextInt(3); j >= 0; j--) {
                frame[13 + random.nextInt(frame.length - 13)] = (byte) random.nextInt();
            }
            bring(b.member, frame);
        }
        cluster.turns(1);
        assertThat(a.replica.state().framesRefused()).as("seed %d", seed).isPositive();
        a.publisher.assigned(1, 0, 77_777, 5);
        cluster.turns(1);
        assertThat(a.endpoint(77_777, cluster.nowNanos)).as("seed %d", seed).isEqualTo(5);
    }

    private void bring(Member from, byte[] bytes) {
        a.replica.onFrame(from, bytes, 0, bytes.length, cluster.nowNanos, cluster.wallMillis());
    }
}
