package io.millrace.proxy.lab.site;

import java.util.List;

/** A step of a schedule. It begins later if its node is still busy with another step. */
record Event(long startMillis, long lengthMillis, Kind kind, List<String> targets) {
    static Event of(int startSeconds, int lengthSeconds, Kind kind, String... targets) {
        return new Event(startSeconds * 1000L, lengthSeconds * 1000L, kind, List.of(targets));
    }

    String target() {
        return targets.get(0);
    }
}
