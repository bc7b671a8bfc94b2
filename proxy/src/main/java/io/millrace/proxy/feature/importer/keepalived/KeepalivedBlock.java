package io.millrace.proxy.feature.importer.keepalived;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The settings of one block. Asking for a setting marks it as translated, or refuses a value that is not valid. */
@NullMarked
final class KeepalivedBlock {

    private final Directive block;
    private final Translation out;

    KeepalivedBlock(Directive block, Translation out) {
        this.block = block;
        this.out = out;
        out.covered(block);
    }

    /** The last directive with one of these names. */
    @Nullable
    Directive last(String... names) {
        Directive last = null;
        for (Directive child : block.children()) {
            if (List.of(names).contains(child.name())) {
                out.translated(child);
                if (last != null) {
                    // Overridden.
                    last.readAll();
                }
                last = child;
            }
        }
        return last;
    }

    String word(String fallback, String... names) {
        Directive directive = last(names);
        return directive == null ? fallback : directive.arg(0);
    }

    int number(int fallback, int min, int max, String... names) {
        Directive directive = last(names);
        if (directive == null) {
            return fallback;
        }
        if (!directive.arg(0).matches("[0-9]{1,9}")) {
            out.refused(directive, "expected a whole number");
            return fallback;
        }
        return (int) clamp(directive, Long.parseLong(directive.arg(0)), min, max, "");
    }

    /** A time in seconds, which may have a fraction. */
    Duration seconds(Duration fallback, Duration min, Duration max, String... names) {
        Directive directive = last(names);
        if (directive == null) {
            return fallback;
        }
        if (!directive.arg(0).matches("[0-9]{1,9}(\\.[0-9]{1,9})?|\\.[0-9]{1,9}")) {
            out.refused(directive, "expected a number of seconds");
            return fallback;
        }
        long millis = Math.round(Double.parseDouble(directive.arg(0)) * 1000);
        return Duration.ofMillis(clamp(directive, millis, min.toMillis(), max.toMillis(), "ms"));
    }

    void ignore(String names) {
        for (Directive directive : matching(names)) {
            directive.readAll();
            out.ignored(directive);
        }
    }

    /** States a difference for the directives whose names match, with all that they contain. */
    void differ(String names, Mapping where, String difference) {
        for (Directive directive : matching(names)) {
            directive.readAll();
            out.differs(directive, where, difference);
            directive.children().forEach(out::covered);
        }
    }

    void refuse(String names, String whatToDo) {
        matching(names).forEach(directive -> out.refused(directive, whatToDo));
    }

    /** For directives that deny or limit, or that could, as a script or a route can. */
    void refuseGuard(String names, String whatToDo) {
        matching(names).forEach(directive -> out.refusedGuard(directive, whatToDo));
    }

    private List<Directive> matching(String names) {
        Predicate<String> wanted = Pattern.compile(names).asMatchPredicate();
        return block.children().stream()
                .filter(child -> wanted.test(child.name()))
                .toList();
    }

    private long clamp(Directive directive, long value, long min, long max, String unit) {
        long clamped = Math.max(min, Math.min(max, value));
        if (clamped != value) {
            out.differs(directive, "outside Millrace's range, so " + clamped + unit + " is used");
        }
        return clamped;
    }
}
