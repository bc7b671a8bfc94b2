package io.millrace.proxy.lab.state;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** What happens to the node or its state. */
enum Step {
    /** Reloads a change that concerns no state. */
    RELOAD,
    /** Reloads a file that removes or edits the listeners and pools that hold state. */
    MISTAKE,
    /** Upgrades with that file. */
    UPGRADE_WITH_MISTAKE,
    /** Rolls the mistake back, and restores the old file. */
    ROLLBACK,
    /** Reloads the old file. */
    RESTORE,
    UPGRADE,
    /** Stops gracefully, and starts with the old file. */
    RESTART,
    /** Withdraws one copy of each state, such as a key, an endpoint or an override. */
    WITHDRAW,
    /** Stops the drill, resets the capacity figures and purges the cache. */
    CLEAR;

    static List<Step> parse(String words) {
        return Stream.of(words.toUpperCase(Locale.ROOT).replace('-', '_').split(" "))
                .map(Step::valueOf)
                .toList();
    }
}
