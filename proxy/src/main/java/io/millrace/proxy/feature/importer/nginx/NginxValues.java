package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Translation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Converts nginx's times, sizes and file names. A value that is not valid refuses its directive. */
@NullMarked
final class NginxValues {

    private static final Pattern TIME_PART = Pattern.compile("\\G ?([0-9]{1,9})(ms|[smhdwMy]|$)");
    private static final long[] UNIT_SECONDS = {1, 60, 3600, 86_400, 604_800, 2_592_000, 31_536_000};
    private static final Duration LONGEST_TIMEOUT = Duration.ofHours(24);

    private final Translation out;
    private final Path prefix;

    /** {@code prefix} is the directory of nginx.conf. */
    NginxValues(Translation out, Path prefix) {
        this.out = out;
        this.prefix = prefix.toAbsolutePath().normalize();
    }

    static @Nullable Duration time(String text) {
        Duration sum = Duration.ZERO;
        int end = 0;
        for (Matcher part = TIME_PART.matcher(text); text.length() < 64 && part.find(); end = part.end()) {
            long count = Long.parseLong(part.group(1));
            sum = part.group(2).equals("ms")
                    ? sum.plusMillis(count)
                    : sum.plusSeconds(Math.min(count * UNIT_SECONDS["smhdwMy".indexOf(part.group(2))], 1L << 40));
        }
        return end > 0 && end == text.length() ? sum : null;
    }

    /** The size in bytes, or -1. */
    static long bytes(String text) {
        if (!text.matches("[0-9]{1,15}|[0-9]{1,9}[kKmMgG]")) {
            return -1;
        }
        int unit = "kmg".indexOf(Character.toLowerCase(text.charAt(text.length() - 1))) + 1;
        return Long.parseLong(text.substring(0, text.length() - Math.min(unit, 1))) << (10 * unit);
    }

    static Object size(long bytes) {
        for (int unit = 3; unit > 0; unit--) {
            if (bytes > 0 && bytes % (1L << (10 * unit)) == 0) {
                return (bytes >> (10 * unit)) + "KMG".substring(unit - 1, unit) + "iB";
            }
        }
        return bytes;
    }

    /** The value of an argument such as {@code weight=2}. */
    static String option(Directive directive, String name, String otherwise) {
        return directive.readMatching("(?s)" + name + "=.*").stream()
                .map(arg -> arg.substring(name.length() + 1))
                .findFirst()
                .orElse(otherwise);
    }

    int number(Directive directive, String text, int min, int max) {
        if (text.matches("[0-9]{1,9}") && Integer.parseInt(text) >= min && Integer.parseInt(text) <= max) {
            return Integer.parseInt(text);
        }
        out.refusedGuard(directive, "not a number from " + min + " to " + max + "; correct it");
        return min;
    }

    /** A timeout within Millrace's range. */
    Duration timeout(@Nullable Directive directive, int defaultSeconds) {
        Duration time = directive == null ? null : time(directive.arg(0));
        if (directive == null || time == null) {
            if (directive != null) {
                unreadable(directive, "a time such as 30s");
            }
            return Duration.ofSeconds(defaultSeconds);
        }
        if (time.isZero() || time.compareTo(LONGEST_TIMEOUT) > 0) {
            out.differs(directive, "Millrace's timeouts range from 1ms to 24h");
            return time.isZero() ? Duration.ofSeconds(1) : LONGEST_TIMEOUT;
        }
        return time;
    }

    /** The size in a directive's first argument. */
    long bytes(@Nullable Directive directive, long otherwise) {
        long bytes = directive == null ? otherwise : bytes(directive.arg(0));
        if (directive != null && bytes < 0) {
            unreadable(directive, "a size such as 10m");
        }
        return bytes < 0 ? otherwise : bytes;
    }

    /** The absolute name of a certificate, a password file or the like. */
    String file(Directive directive) {
        String name = directive.arg(0);
        if (name.matches("(?s).*\\$\\{?[a-z].*|(?:data|engine|store):.*")) {
            out.refusedGuard(directive, "Millrace needs the name of one file; write it in the output");
            return directive.name();
        }
        return name.startsWith("/") || name.startsWith("${") ? name : prefix + "/" + name;
    }

    private void unreadable(Directive directive, String expected) {
        if (EnvTemplates.occursIn(directive.arg(0))) {
            out.refusedGuard(
                    directive, "nginx's default is used, because the variable is not set; set it and import again");
        } else {
            out.refusedGuard(directive, "not " + expected + "; correct it");
        }
    }
}
