package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.GuardConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Portions;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of {@code reload}. */
@NullMarked
final class ReloadSpec {
    private static final Key<Duration> WINDOW = Key.withDefault(
            "window",
            Scalars.duration(GuardConfig.MIN_WINDOW, GuardConfig.MAX_WINDOW),
            "30s",
            "How long failures are watched after a reload");
    private static final Key<Double> ERROR_RATE = Key.withDefault(
            "error-rate",
            Portions.finePercent(),
            "5%",
            "Revert if the share of failed requests and connections rises by at least this much");
    private static final Key<Values> GUARD = Key.optional(
            "guard",
            new Section(List.of(WINDOW, ERROR_RATE)),
            "none",
            "Watch every reload, and revert it if failures rise");

    static final Section SECTION = new Section(List.of(GUARD));

    private ReloadSpec() {}

    static @Nullable GuardConfig guard(Values reload) {
        Values guard = reload.of(GUARD);
        return guard == null ? null : new GuardConfig(guard.of(WINDOW), guard.of(ERROR_RATE));
    }
}
