package io.millrace.proxy.config.route;

import com.google.re2j.Pattern;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Bounds the work of comparing the routes of one file, which grows with the square of their number, to about a second.
 * Once it is spent, every comparison is false, so that nothing more is reported.
 */
@NullMarked
public final class ComparisonBudget {
    public static final long FULL = 3_000_000;

    /** A unit is about one comparison of two paths, or this many steps of a regular expression. */
    private static final int REGEX_STEPS = 16;

    private long left;

    public ComparisonBudget(long units) {
        left = units;
    }

    /** Negative once it is spent. */
    public long left() {
        return left;
    }

    boolean tryTake(long units) {
        left -= units;
        return left >= 0;
    }

    /** Whether the entry matches all these paths. */
    boolean matches(RouteEntry entry, List<String> paths) {
        Pattern regex = entry.regex();
        for (String path : paths) {
            long steps = regex == null ? 0 : (long) regex.programSize() * path.length();
            if (!tryTake(1 + steps / REGEX_STEPS) || !entry.matches(path)) {
                return false;
            }
        }
        return true;
    }

    boolean imply(RouteConditions given, RouteConditions wanted) {
        return tryTake(given.size() * wanted.size()) && given.imply(wanted);
    }
}
