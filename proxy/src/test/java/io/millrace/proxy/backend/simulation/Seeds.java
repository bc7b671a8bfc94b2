package io.millrace.proxy.backend.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Repeats a scenario with as many seeds as {@code millrace.test.seeds} says. */
final class Seeds {
    private static final int COUNT = Integer.getInteger("millrace.test.seeds", 1);

    private Seeds() {}

    static void each(int nodes, Consumer<Site> scenario) {
        List<String> failures = new ArrayList<>();
        for (int seed = 1; seed <= COUNT; seed++) {
            try {
                scenario.accept(new Site(seed, nodes));
            } catch (AssertionError e) {
                failures.add("seed " + seed + ": " + e.getMessage().replaceAll("\\s+", " "));
            }
        }
        if (!failures.isEmpty()) {
            throw new AssertionError(failures.size() + " of " + COUNT + " seeds fail; " + failures.get(0));
        }
    }
}
