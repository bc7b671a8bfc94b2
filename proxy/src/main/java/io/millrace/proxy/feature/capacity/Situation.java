package io.millrace.proxy.feature.capacity;

import io.millrace.gtm.answer.AnswerTable;
import io.millrace.healthcheck.pool.PoolPlan;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.feature.links.LinkHeadroom;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Everything that a prediction starts from.
 *
 * @param dns null without a traffic manager
 * @param learned the requests per second of saturated endpoints, by {@link LearnedCapacity#key}
 */
@NullMarked
public record Situation(
        List<PoolState> pools,
        @Nullable AnswerTable dns,
        CapacityConfig capacity,
        Demand demand,
        LinkHeadroom links,
        Map<String, Double> learned) {
    /**
     * A pool with its health and overrides. All three list the same endpoints in the same order.
     *
     * @param config with addresses in place of host names
     */
    public record PoolState(PoolConfig config, PoolPlan plan, PoolStatus status) {}
}
