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
 * The step by which a process that has an admin listener puts that behind its traffic, and with it the JVM's compilers, to which questions give
 * work for minutes.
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
        if (planned || config.admin() == null || AFTER_SECONDS < 0) {
            return;
        }
        planned = true;
        CompletableFuture.delayedExecutor(AFTER_SECONDS, TimeUnit.SECONDS).execute(TrafficFirst::lowerOthers);
    }

    private static void lowerOthers() {
        if (LowPriority.giveTo(THREADS) > 0) {
            LOG.info(
                    "traffic comes first: the admin listener and the JVM's compilers have a lower priority from now on");
        } else {
            LOG.info(
                    "the priority of the admin listener cannot be lowered here: a flood of questions may delay traffic by milliseconds");
        }
    }
}
