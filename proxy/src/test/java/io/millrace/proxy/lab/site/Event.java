package io.millrace.proxy.lab.site;

import java.util.List;

/** A step of a schedule. It begins later if its node is still busy with another step. */
record Event(long startMillis, long lengthMillis, Kind kind, List<String> targets) {
    private static final long MIN_LEFT_MILLIS = 3_000;

    static Event of(int startSeconds, int lengthSeconds, Kind kind, String... targets) {
        return new Event(startSeconds * 1000L, lengthSeconds * 1000L, kind, List.of(targets));
    }

    /** A late event still ends on time, if that leaves the users time to meet it. */
    Event lateBy(long millis) {
        long leftMillis = Math.max(lengthMillis - millis, Math.min(lengthMillis, MIN_LEFT_MILLIS));
        return new Event(startMillis, leftMillis, kind, targets);
    }

    String target() {
        return targets.get(0);
    }
}
