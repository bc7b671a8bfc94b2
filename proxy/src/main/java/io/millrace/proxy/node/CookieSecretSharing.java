package io.millrace.proxy.node;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.ReportTopic;
import io.millrace.sessionsync.shared.NodeReports;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The exchange of generated cookie secrets with the peers, so that a sticky cookie works on every node. Each node
 * reports all that it has, so they outlive the node that made them. Only for a cluster that admits no strangers.
 *
 * <p>Threading: any thread but a worker. Changes are applied on a thread of its own, which may wait for the node's lock.
 */
@NullMarked
final class CookieSecretSharing implements AutoCloseable {
    static final ReportTopic TOPIC = new ReportTopic(13);

    private static final Logger LOG = LoggerFactory.getLogger(CookieSecretSharing.class);

    /** Peers report within milliseconds, unless they are cut off or overloaded. */
    private static final long WAIT_SECONDS = 2;

    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-cookie-secrets");
    private final AtomicBoolean queued = new AtomicBoolean();
    private final NodeReports reports;
    private final GeneratedSecrets secrets;
    private final Runnable rebuildPools;
    private CountDownLatch peersHeard = new CountDownLatch(0);
    private boolean warned;

    private CookieSecretSharing(NodeReports reports, GeneratedSecrets secrets, Runnable rebuildPools) {
        this.reports = reports;
        this.secrets = secrets;
        this.rebuildPools = rebuildPools;
    }

    /** Call it before the node joins its cluster. */
    static CookieSecretSharing start(Decisions decisions, GeneratedSecrets secrets, Runnable rebuildPools) {
        CookieSecretSharing sharing = new CookieSecretSharing(decisions.shared().reports(), secrets, rebuildPools);
        decisions.onReports(TOPIC, sharing::wake);
        secrets.onGenerated(sharing::wake);
        sharing.exchange();
        return sharing;
    }

    /** Waits for the secrets of the cluster that the node has just joined. Without them, it would move clients. */
    void awaitPeers() {
        CountDownLatch heard = new CountDownLatch(1);
        synchronized (this) {
            peersHeard = heard;
            exchange();
        }
        try {
            if (!heard.await(WAIT_SECONDS, TimeUnit.SECONDS)) {
                LOG.info("cluster: starting without the cookie secrets of some nodes");
            }
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }

    private void wake() {
        if (queued.compareAndSet(false, true)) {
            thread.execute(() -> {
                queued.set(false);
                if (exchange()) {
                    rebuildPools.run();
                }
            });
        }
    }

    /** Returns whether some pool now has outdated secrets. */
    private synchronized boolean exchange() {
        boolean complete = reports.isComplete(TOPIC.number());
        SecretRing reported = SecretRing.EMPTY;
        for (Map.Entry<String, ByteBuffer> report : TOPIC.current(reports).entrySet()) {
            reported = reported.merge(read(report.getKey(), report.getValue()));
        }
        boolean outdated = secrets.merge(reported);
        TOPIC.publish(reports, secrets.ring().toReport());
        if (complete || !reported.secrets().isEmpty()) {
            peersHeard.countDown();
        }
        return outdated;
    }

    private SecretRing read(String node, ByteBuffer report) {
        try {
            return SecretRing.ofReport(report);
        } catch (IOException e) {
            if (!warned) {
                warned = true;
                LOG.warn("cannot use the cookie secrets of node {}: its report is {}", node, e.getMessage());
            }
            return SecretRing.EMPTY;
        }
    }

    /** Does not wait: the caller may hold the node's lock. */
    @Override
    public void close() {
        thread.shutdown();
    }
}
