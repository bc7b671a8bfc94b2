package io.millrace.proxy.feature.policy.retries;

import io.millrace.proxy.config.policy.PolicyConfig;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The policy {@code retries}: which requests are sent again, how often, and after which statuses. */
@NullMarked
record RetriesConfig(
        int count,
        List<Integer> statuses,
        List<String> methods,
        @Nullable String ifHeader) implements PolicyConfig {

    RetriesConfig {
        statuses = List.copyOf(statuses);
        methods = List.copyOf(methods);
    }

    @Override
    public String sample() {
        return "retries: { statuses: [ 404 ] }";
    }

    @Override
    public String describe() {
        return "retries: " + count + (statuses.isEmpty() ? "" : ", also for statuses " + statuses)
                + (methods.isEmpty() ? "" : ", also of " + String.join(", ", methods))
                + (ifHeader == null ? "" : " with the header " + ifHeader);
    }
}
