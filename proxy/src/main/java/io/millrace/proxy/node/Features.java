package io.millrace.proxy.node;

import io.millrace.proxy.config.Extension;
import io.millrace.proxy.config.Extensions;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The one list of features and route policies, and the only class outside {@code feature} that names any. The names
 * are fully qualified, so that each takes exactly one line.
 */
@NullMarked
public final class Features implements Extensions.Provider {

    @Override
    public List<Extension> extensions() {
        return List.of(
                // Features start in this order and stop in reverse.

                // Route policies.
                );
    }
}
