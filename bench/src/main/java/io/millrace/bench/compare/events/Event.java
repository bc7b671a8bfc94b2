package io.millrace.bench.compare.events;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** What happens to a proxy, in the order of a run. */
@NullMarked
enum Event {
    TAKEOVER("An idle standby takes the load"),
    STEADY("No event"),
    WARM_TAKEOVER("A warm node takes the load"),
    BURST("600 new clients"),
    RELOADS("Reloads of one route"),
    SCRAPES("Two scrapes"),
    ZONE("The primary zone is killed"),
    FLOOD("A flood of handshakes"),
    UPGRADE("An upgrade");

    private final String title;

    Event(String title) {
        this.title = title;
    }

    String title() {
        return title;
    }

    /** As on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
