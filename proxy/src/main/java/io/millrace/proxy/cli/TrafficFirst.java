package io.millrace.proxy.cli;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.NodeConfig;
import io.millrace.proxy.net.loop.LowPriority;
import io.millrace.proxy.node.admin.Admin;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The step by which a process with an admin listener or a cluster puts the JVM's compilers and any admin listener behind its traffic.
 * Questions and peers give the compilers work for minutes. Off unless {@code node.prioritize-traffic} is set.
 *
 * <p>Threading: the one that runs the node. Why: docs/internals/decisions/0027-traffic-comes-first.md
 */
final class TrafficFirst {
    private static final Logger LOG = LoggerFactory.getLogger(TrafficFirst.class);

    private static final String DELAY_PROPERTY = "millrace.traffic-first.after-seconds";

    /** A node that starts under load has compiled most of its data path within 10 s. Less than 0 for never. */
    private static final int AFTER_SECONDS = Integer.getInteger(DELAY_PROPERTY, 10);

    private static final List<String> THREADS = List.of(Admin.THREAD_PREFIX, "C1 Compiler", "C2 Compiler");

    private final boolean enabled;
    private boolean planned;

    /** An explicit delay also opts in, so that existing JVM options keep their effect. */
    TrafficFirst(NodeConfig atStart) {
        enabled = (atStart.prioritizeTraffic() || Integer.getInteger(DELAY_PROPERTY) != null) && AFTER_SECONDS >= 0;
    }

    /** A configuration is in force. */
    void onConfig(Config config) {
        if (!enabled || planned || config.admin() == null && config.cluster() == null) {
            return;
        }
        planned = true;
        CompletableFuture.delayedExecutor(AFTER_SECONDS, TimeUnit.SECONDS).execute(TrafficFirst::lowerOthers);
    }

    private static void lowerOthers() {
        if (LowPriority.giveTo(THREADS) > 0) {
            LOG.info(
                    "traffic comes first: the JVM's compilers and any admin listener have a lower priority from now on");
        } else {
            LOG.info(
                    "priorities cannot be lowered here: the JVM's compilers or a flood of questions to the admin listener may delay traffic by milliseconds");
        }
    }
}
