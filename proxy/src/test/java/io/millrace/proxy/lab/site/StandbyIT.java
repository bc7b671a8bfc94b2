package io.millrace.proxy.lab.site;

import static io.millrace.proxy.lab.site.StandbySite.PRIMARY;
import static io.millrace.proxy.lab.site.StandbySite.STANDBY;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** No write reaches a held primary before {@code ctl failback}. The fixed schedules have no peer to restore a hold. */
@Tag("site")
@ExtendWith(OwnNetwork.class)
@Timeout(value = 12, unit = TimeUnit.HOURS)
@NullMarked
class StandbyIT {
    private static final String NODE = "lb-1";

    /** Runs {@code millrace.test.seeds} seeds from {@code millrace.test.seed}, which is random by default. */
    @Test
    void freshSeeds(@TempDir Path directory) throws Exception {
        long first = Long.getLong("millrace.test.seed", new SplittableRandom().nextInt(1_000_000_000));
        for (long seed = first; seed < first + Integer.getInteger("millrace.test.seeds", 10); seed++) {
            StandbyRun.check(directory, "seed-" + seed, StandbyPlan.draw(seed));
        }
    }

    @Test
    void aHoldSurvivesARestartOfTheStandbyARenameAndAKill(@TempDir Path directory) throws Exception {
        List<Event> events = List.of(
                Event.of(7, 2, Kind.DEAD, STANDBY),
                Event.of(14, 2, Kind.RENAME, NODE),
                Event.of(17, 0, Kind.KILL, NODE));
        StandbyRun.check(directory, "addresses", oneNode(List.of(), false, List.of(events)));
    }

    @Test
    void aHoldSurvivesAStartBeforeTheNameOfTheStandbyResolves(@TempDir Path directory) throws Exception {
        List<List<Event>> lanes = List.of(List.of(Event.of(7, 0, Kind.COLD_START, NODE)));
        StandbyRun.check(directory, "named-standby", oneNode(List.of(STANDBY), false, lanes));
    }

    @Test
    void aPrimaryWhoseNameResolvesLateIsAwaitedOrHeld(@TempDir Path directory) throws Exception {
        StandbyRun.check(directory, "named-primary", oneNode(List.of(PRIMARY), true, List.of()));
    }

    private static StandbyPlan oneNode(List<String> named, boolean lateDns, List<List<Event>> lanes) {
        StandbyPlan.Round round = new StandbyPlan.Round(Event.of(1, 0, Kind.DEAD, PRIMARY), lanes);
        return new StandbyPlan(List.of(NODE), named, lateDns, List.of(round));
    }
}
