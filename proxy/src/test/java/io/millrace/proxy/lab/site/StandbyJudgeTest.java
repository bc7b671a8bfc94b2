package io.millrace.proxy.lab.site;

import static io.millrace.proxy.lab.site.StandbySite.DNS;
import static io.millrace.proxy.lab.site.StandbySite.PRIMARY;
import static io.millrace.proxy.lab.site.StandbySite.STANDBY;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each rule of the standby test can fail, and an event excuses only what it can cause. */
@NullMarked
class StandbyJudgeTest {
    private static final String HELD = "a write reached the held primary of db (1)";
    private static final String FAILED = "no event justifies a failed write to db (1)";
    private static final String MISSED = "a write missed the primary of db after a failback (1)";

    private final History history = new History();
    private final Writes writes = new Writes();

    private void event(int fromSecond, int untilSecond, Kind kind, String target) {
        history.periods.add(new History.Period(kind, List.of(target), fromSecond * 1000L, untilSecond * 1000L));
    }

    private void write(int second, String node, String result) {
        long millis = second * 1000L;
        writes.sent.add(new Writes.Sent(second, node, "db", millis, millis + 10, result));
        if (StandbySite.SERVERS.contains(result)) {
            writes.received.add(new Writes.Received(second, node, "db", result, millis + 5));
        }
    }

    private List<String> findings() {
        return new StandbyJudge(history, writes)
                .findings().stream()
                        .map(finding -> finding.substring(0, finding.indexOf('\n')))
                        .toList();
    }

    @Test
    void aHoldBindsThePeerAMomentAfterTheStandbyHasServed() {
        write(10, "lb-1", STANDBY);
        write(12, "lb-2", PRIMARY);
        assertThat(findings()).isEmpty();
        write(13, "lb-2", PRIMARY);
        assertThat(findings()).containsExactly(HELD);
    }

    @Test
    void aWriteCountsWhenItArrivesAlthoughItsClientGotNoResponse() {
        write(10, "lb-1", STANDBY);
        event(15, 30, Kind.DEAD, STANDBY);
        writes.received.add(new Writes.Received(1, "lb-1", "api", PRIMARY, 20_000));
        assertThat(findings()).isEmpty();
        writes.received.add(new Writes.Received(2, "lb-1", "db", PRIMARY, 20_000));
        assertThat(findings()).containsExactly(HELD);
    }

    @ParameterizedTest
    @CsvSource({"11, lb-1, false", "13, lb-1, true", "11, lb-2, true"})
    void onlyAKillOfItsNodeWithinAMomentLosesAHold(int second, String killed, boolean held) {
        write(10, "lb-1", STANDBY);
        event(second, 15, Kind.KILL, killed);
        write(20, "lb-1", PRIMARY);
        assertThat(findings()).isEqualTo(held ? List.of(HELD) : List.of());
    }

    @Test
    void aFailbackEndsOneHoldAndTheNextFailoverBeginsAnother() {
        write(10, "lb-1", STANDBY);
        event(20, 21, Kind.FAILBACK, "db");
        write(20, "lb-1", PRIMARY);
        write(22, "lb-2", STANDBY);
        write(29, "lb-2", PRIMARY);
        event(30, 35, Kind.DEAD, PRIMARY);
        write(31, "lb-2", STANDBY);
        assertThat(findings()).isEmpty();
        write(40, "lb-1", PRIMARY);
        assertThat(findings()).containsExactly(HELD);
    }

    @Test
    void writesReachThePrimaryAMomentAfterAFailback() {
        event(20, 21, Kind.FAILBACK, "db");
        write(23, "lb-2", STANDBY);
        assertThat(findings()).containsExactly(MISSED);
    }

    @ParameterizedTest
    @CsvSource({
        "DEAD, standby, 34, true",
        "SILENT, standby, 35, false",
        "DEAD, standby, 19, false",
        "WRONG_STANDBY, lb-1, 34, true",
        "WRONG_STANDBY, lb-1, 35, false",
        "WRONG_STANDBY, lb-2, 25, false",
        "KILL, lb-1, 32, true",
        "KILL, lb-1, 33, false",
        "KILL, lb-2, 25, false",
        "SILENT, primary, 26, true",
        "SILENT, primary, 27, false",
        "SILENT, name-server, 25, false",
        "RENAME, lb-1, 25, false",
        "UNDONE_RENAME, lb-1, 25, false",
        "UPGRADE, lb-1, 25, false"
    })
    void anEventJustifiesOnlyTheFailuresThatItCanCause(Kind kind, String target, int second, boolean justified) {
        event(20, 30, kind, target);
        write(second, "lb-1", "status 503");
        assertThat(findings()).isEqualTo(justified ? List.of() : List.of(FAILED));
    }

    @Test
    void aHeldPrimaryJustifiesNoFailure() {
        write(10, "lb-1", STANDBY);
        event(20, 30, Kind.DEAD, PRIMARY);
        write(21, "lb-1", "status 503");
        assertThat(findings()).containsExactly(FAILED);
    }

    @ParameterizedTest
    @CsvSource({"COLD_START, 44, true", "COLD_START, 45, false", "WRONG_STANDBY, 35, true", "KILL, 35, false"})
    void aSilentNameServerJustifiesFailuresOnlyWithoutAddresses(Kind kind, int second, boolean justified) {
        event(20, 40, Kind.SILENT, DNS);
        event(22, 25, kind, "lb-1");
        write(second, "lb-1", "status 503");
        assertThat(findings()).isEqualTo(justified ? List.of() : List.of(FAILED));
    }
}
