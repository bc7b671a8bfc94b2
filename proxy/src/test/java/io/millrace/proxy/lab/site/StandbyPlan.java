package io.millrace.proxy.lab.site;

import static io.millrace.proxy.lab.site.StandbySite.DNS;
import static io.millrace.proxy.lab.site.StandbySite.PRIMARY;
import static io.millrace.proxy.lab.site.StandbySite.SERVERS;
import static io.millrace.proxy.lab.site.StandbySite.STANDBY;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;

/**
 * The schedule of a {@link StandbyRun}.
 *
 * @param named the servers that the files give as host names
 * @param lateDns whether the nodes start before their name server
 */
@NullMarked
record StandbyPlan(List<String> nodes, List<String> named, boolean lateDns, List<Round> rounds) {
    private static final long ROUND_MILLIS = 22_000;
    private static final List<String> BOTH_NODES = Site.NODES;
    private static final List<List<String>> NODE_GROUPS =
            List.of(BOTH_NODES.subList(0, 1), BOTH_NODES.subList(1, 2), BOTH_NODES, BOTH_NODES.reversed());

    /**
     * Lanes of events, and then a failback.
     *
     * @param failover an outage of the primary beside the lanes. It lasts at least until both pools are held
     */
    record Round(Event failover, List<List<Event>> lanes) {}

    String host(String server) {
        return named.contains(server) ? StandbySite.hostName(server) : StandbySite.address(server);
    }

    static StandbyPlan draw(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        List<String> named = pick(random, List.of(List.of(PRIMARY), List.of(STANDBY), SERVERS));
        return new StandbyPlan(BOTH_NODES, named, random.nextInt(4) == 0, List.of(round(random), round(random)));
    }

    private static Round round(SplittableRandom random) {
        Kind failure = random.nextBoolean() ? Kind.DEAD : Kind.SILENT;
        List<List<String>> servers = List.of(List.of(STANDBY), List.of(STANDBY), List.of(PRIMARY), SERVERS);
        return new Round(
                new Event(random.nextLong(3_000), 0, failure, List.of(PRIMARY)),
                List.of(
                        // A short death is a restart, which clients wait for.
                        lane(random, 16, 6, servers, Kind.DEAD, Kind.DEAD, Kind.SILENT),
                        lane(random, 14, 14, List.of(List.of(DNS)), Kind.SILENT),
                        lane(random, 14, 4, NODE_GROUPS, Kind.RENAME, Kind.UNDONE_RENAME, Kind.WRONG_STANDBY),
                        // One lane, so that a node never starts alone after its peer has learned of a hold.
                        lane(random, 18, 3, NODE_GROUPS, Kind.KILL, Kind.KILL, Kind.COLD_START, Kind.UPGRADE)));
    }

    private static List<Event> lane(
            SplittableRandom random,
            int maxGapSeconds,
            int maxLengthSeconds,
            List<List<String>> groups,
            Kind... kinds) {
        List<Event> lane = new ArrayList<>();
        long startMillis = random.nextLong(maxGapSeconds * 1000L);
        while (startMillis < ROUND_MILLIS) {
            long lengthMillis = Math.min(random.nextLong(maxLengthSeconds * 1000L), ROUND_MILLIS - startMillis);
            Kind kind = pick(random, List.of(kinds));
            List<String> targets = pick(random, kind == Kind.RENAME ? NODE_GROUPS.subList(2, 4) : groups);
            lane.add(new Event(startMillis, lengthMillis, kind, targets));
            startMillis += lengthMillis + random.nextLong(maxGapSeconds * 1000L);
        }
        return lane;
    }

    private static <T> T pick(SplittableRandom random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
