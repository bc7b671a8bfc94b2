package io.millrace.proxy.drill.report;

import io.millrace.gtm.manager.TrafficManager;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.proxy.capacity.Prediction;
import io.millrace.proxy.config.DrillPlan;
import io.millrace.proxy.pool.Pool;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What is measured on a node. Threading: any thread but a worker. */
@NullMarked
public interface TrafficSource {
    /** The pools of the active configuration. It does not block. */
    List<Pool> pools();

    /** The state of all pools. It waits for the health thread. */
    List<PoolStatus> health();

    /** Brings the endpoints' byte counts up to date. */
    void flushTallies();

    /** What the capacity check expects of a plan. It may wait for a reload. */
    Prediction predict(DrillPlan plan);

    /** Null without a traffic manager. It does not block. */
    @Nullable
    TrafficManager dns();
}
