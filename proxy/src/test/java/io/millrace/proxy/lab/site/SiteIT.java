package io.millrace.proxy.lab.site;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The features work together. A seed fixes the events; their exact timing still depends on the machine. */
@Tag("site")
@ExtendWith(OwnNetwork.class)
@Timeout(value = 12, unit = TimeUnit.HOURS)
class SiteIT {
    /** It draws an upgrade, a restart, a full disk, a drill and two rollbacks, around an outage of every server. */
    private static final long SHORT_SEED = 2_746_067;

    @Test
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void aShortSeed(@TempDir Path directory) throws Exception {
        SiteRun.check(directory, "short-seed-" + SHORT_SEED, Schedule.draw(SHORT_SEED, Duration.ofSeconds(30)));
    }

    /** Runs {@code millrace.test.seeds} seeds from {@code millrace.test.seed}, which is random by default. */
    @Test
    void freshSeeds(@TempDir Path directory) throws Exception {
        long first = Long.getLong("millrace.test.seed", new SplittableRandom().nextInt(1_000_000_000));
        Duration length = Duration.ofSeconds(Long.getLong("millrace.test.seconds", 120));
        for (long seed = first; seed < first + Integer.getInteger("millrace.test.seeds", 20); seed++) {
            SiteRun.check(directory, "seed-" + seed, Schedule.draw(seed, length));
        }
    }

    /** Few seeds leave a zone slow for long enough without another event. */
    @Test
    void aFailingOrSlowZoneLosesItsTraffic(@TempDir Path directory) throws Exception {
        SiteRun.check(
                directory,
                "zone",
                List.of(List.of(Event.of(3, 25, Kind.SLOW, "a1", "a2"), Event.of(45, 10, Kind.FAILING, "a1", "a2"))));
    }

    @Test
    void rollbacksAndRestartsKeepWhatCoversAnOutage(@TempDir Path directory) throws Exception {
        SiteRun.check(
                directory,
                "outage",
                List.of(
                        List.of(Event.of(3, 70, Kind.DEAD, Site.REGISTRY, Site.CA, Site.IDENTITY)),
                        List.of(Event.of(35, 25, Kind.FAILING, Backend.ALL.toArray(String[]::new))),
                        List.of(
                                Event.of(4, 2, Kind.WRONG_KEYS, "lb-1"),
                                Event.of(14, 2, Kind.WRONG_PORT, "lb-1"),
                                Event.of(38, 2, Kind.NEW_HEADERS, "lb-1")),
                        List.of(Event.of(15, 0, Kind.UPGRADE, "lb-1")),
                        List.of(Event.of(4, 0, Kind.RESTART, "lb-2"), Event.of(38, 0, Kind.RESTART, "lb-2"))));
    }
}
