package io.millrace.proxy.feature.drill.report;

import io.millrace.gtm.manager.TrafficManager;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.config.value.Workload;
import io.millrace.proxy.feature.capacity.Prediction;
import io.millrace.proxy.feature.drill.DrillPlan;
import io.millrace.proxy.feature.links.LinkHeadroom;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What is measured on a node. Threading: any thread but a worker. */
@NullMarked
public interface TrafficSource {
    /** The pools of the active configuration. It does not block. */
    List<Pool> pools();

    /** The state of all pools. It waits for the health thread. */
    List<PoolStatus> health();

    /** Whether this node reports ready. It does not block. */
    boolean ready();

    /** Brings the endpoints' byte counts up to date. */
    void flushTallies();

    /** What the capacity check expects of a plan. It may wait for a reload. */
    Prediction predict(DrillPlan plan);

    /** The recent traffic of the links. It waits for the health thread. */
    LinkHeadroom linkHeadroom();

    /** The load that the balancers of each address pool report now. */
    Map<String, Workload> reportedLoads();

    /** Null without a traffic manager. It does not block. */
    @Nullable
    TrafficManager dns();
}
