package io.millrace.proxy.lab.site;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Draws lanes of events from a seed. A lane's events follow each other, and overlap with those of all other lanes. */
final class Schedule {
    private static final List<List<String>> BACKEND_GROUPS =
            List.of(List.of("a1"), List.of("a2"), List.of("b1"), Backend.PRIMARY, Backend.ALL, Backend.ALL);

    private final SplittableRandom random;
    private final long endMillis;
    private final List<List<Event>> lanes = new ArrayList<>();

    private Schedule(long seed, Duration length) {
        random = new SplittableRandom(seed);
        endMillis = length.toMillis();
    }

    static List<List<Event>> draw(long seed, Duration length) {
        return new Schedule(seed, length).draw();
    }

    private List<List<Event>> draw() {
        lane(35, 25, BACKEND_GROUPS, Kind.DEAD, Kind.SLOW, Kind.FAILING);
        lane(120, 20, BACKEND_GROUPS, Kind.DEAD);
        lane(40, 30, only(Backend.SPARE), Kind.DEREGISTERED);
        lane(90, 15, List.of(Backend.PRIMARY), Kind.DRILL);
        for (String server : List.of(Site.REGISTRY, Site.CA, Site.IDENTITY)) {
            lane(25, 50, only(server), Kind.DEAD, Kind.SLOW);
        }
        // A new process hides the leaks of the old one, so some seeds never replace the second node's.
        int replaced = random.nextInt(3) == 0 ? 1 : 2;
        for (String node : Site.NODES.subList(0, replaced)) {
            lane(45, 4, only(node), Kind.UPGRADE, Kind.UPGRADE, Kind.RESTART, Kind.RESTART, Kind.KILL);
        }
        for (String node : Site.NODES) {
            lane(100, 1, only(node), Kind.RENEWAL);
            lane(90, 20, only(node), Kind.FULL_DISK);
            lane(
                    20,
                    22,
                    only(node),
                    Kind.GOOD_RELOAD,
                    Kind.INVALID_RELOAD,
                    Kind.NEW_HEADERS,
                    Kind.WRONG_PORT,
                    Kind.WRONG_KEYS,
                    Kind.WRONG_AUDIENCE,
                    Kind.GUARDED_WRONG_PORT);
        }
        return lanes;
    }

    private static List<List<String>> only(String target) {
        return List.of(List.of(target));
    }

    private void lane(int maxGapSeconds, int maxLengthSeconds, List<List<String>> targets, Kind... kinds) {
        List<Event> lane = new ArrayList<>();
        long startMillis = random.nextLong(maxGapSeconds * 1000L);
        while (startMillis < endMillis) {
            long lengthMillis = Math.min(random.nextLong(maxLengthSeconds * 1000L), endMillis - startMillis);
            lane.add(new Event(
                    startMillis,
                    lengthMillis,
                    kinds[random.nextInt(kinds.length)],
                    targets.get(random.nextInt(targets.size()))));
            startMillis += lengthMillis + random.nextLong(maxGapSeconds * 1000L);
        }
        lanes.add(lane);
    }
}
