package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.OverloadConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The pool keys that make up an {@link OverloadConfig}. */
@NullMarked
public final class OverloadSpec {

    public static final Key<Boolean> SPILL = Key.withDefault(
            "spill",
            Scalars.bool(),
            "false",
            "Send requests that the active tier cannot take to the next tier before shedding any");

    public static final Key<Values> OVERLOAD = Key.optional(
            "overload",
            new OffOr(new Section(List.of(SPILL))),
            "off",
            "Overload control for HTTP: on learns a concurrency limit for each endpoint, sheds the excess by priority,"
                    + " and fails over from slow endpoints and zones");

    private OverloadSpec() {}

    static @Nullable OverloadConfig build(Values pool) {
        Values overload = pool.of(OVERLOAD);
        return overload == null ? null : new OverloadConfig(overload.of(SPILL));
    }
}
