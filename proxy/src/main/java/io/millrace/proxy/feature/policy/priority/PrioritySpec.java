package io.millrace.proxy.feature.policy.priority;

import io.millrace.proxy.config.Priority;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.spec.OverloadSpec;
import io.millrace.proxy.traffic.policy.PlanBuilder;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyType;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** The key {@code priority} of a listener or route. */
@NullMarked
public final class PrioritySpec extends PolicyType<Priority, PrioritySpec.Settings> {

    record Settings(Priority priority) implements PolicyConfig {
        @Override
        public String sample() {
            return "priority: high";
        }

        @Override
        public String describe() {
            return "priority under overload: " + priority.name().toLowerCase(Locale.ROOT);
        }
    }

    public PrioritySpec() {
        super(OverloadSpec.PRIORITY, Phase.FORWARDING, Merge.REPLACE);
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
