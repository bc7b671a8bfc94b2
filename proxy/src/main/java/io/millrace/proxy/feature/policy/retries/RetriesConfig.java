package io.millrace.proxy.feature.policy.retries;

import io.millrace.proxy.config.policy.PolicyConfig;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The policy {@code retries}: how often an idempotent request is sent again, and after which statuses. */
@NullMarked
record RetriesConfig(int count, List<Integer> statuses) implements PolicyConfig {

    RetriesConfig {
        statuses = List.copyOf(statuses);
    }

    @Override
    public String describe() {
        return "retries: " + count + (statuses.isEmpty() ? "" : ", also for statuses " + statuses);
    }
}
