package io.millrace.proxy.feature.policy.priority;

import io.millrace.proxy.config.Priority;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** The key {@code priority} of a listener or route. */
@NullMarked
public final class PrioritySpec extends PolicyType<Priority, PrioritySpec.Settings> {

    private static final Key<Priority> KEY = Key.optional(
            "priority",
            Scalars.oneOf(Priority.class),
            "the listener's, or normal",
            "A pool with overload sheds low requests first and high requests last (http only)");

    record Settings(Priority priority) implements PolicyConfig {
        @Override
        public String describe() {
            return "priority under overload: " + priority.name().toLowerCase(Locale.ROOT);
        }
    }

    public PrioritySpec() {
        super(KEY, Phase.FORWARDING, Merge.REPLACE);
    }

    @Override
    public Settings build(Priority priority) {
        return new Settings(priority);
    }

    @Override
    public void compile(Settings config, PolicyContext context, PlanBuilder plan) {
        plan.priority(config.priority());
    }
}
