package io.millrace.proxy.cli;

import io.millrace.proxy.admin.Admin;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.loop.LowPriority;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The step by which a process with an admin listener or a cluster puts the JVM's compilers and any admin listener behind its traffic.
 * Questions and peers give the compilers work for minutes.
 *
 * <p>Threading: the one that runs the node. Why: docs/decisions/0027-traffic-comes-first.md
 */
final class TrafficFirst {
    private static final Logger LOG = LoggerFactory.getLogger(TrafficFirst.class);

    /** A node that starts under load has compiled most of its data path within 10 s. Less than 0 for never. */
    private static final int AFTER_SECONDS = Integer.getInteger("millrace.traffic-first.after-seconds", 10);

    private static final List<String> THREADS = List.of(Admin.THREAD_PREFIX, "C1 Compiler", "C2 Compiler");

    private boolean planned;

    /** A configuration is in force. */
    void onConfig(Config config) {
        if (planned || config.admin() == null && config.cluster() == null || AFTER_SECONDS < 0) {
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
