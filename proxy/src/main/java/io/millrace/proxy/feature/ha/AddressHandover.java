package io.millrace.proxy.feature.ha;

import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.Handover;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import java.net.SocketException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the virtual addresses up before a node stops.
 *
 * <p>When a virtual address moves, the connections to it break. So a node that has such traffic first stays ready and
 * lets its connections end, while it closes each new HTTP connection after one request. Only then does it fail
 * {@code /ready}, and it serves on until Keepalived or BIRD has reacted.
 *
 * <p>Threading: the thread that stops the node.
 */
@NullMarked
final class AddressHandover implements FeaturePart, Handover.Steps {

    private static final Logger LOG = LoggerFactory.getLogger(Handover.class);

    private static final Duration POLL = Duration.ofMillis(50);

    /** Keepalived checks once a second. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(5);

    /** For the watch to notice and the routers to converge. The node cannot see either. */
    static final Duration WITHDRAWAL = Duration.ofSeconds(2);

    /** For the last requests to other addresses. Connections and flows to a moved address cannot finish. */
    private static final Duration LAST_GRACE = Duration.ofSeconds(2);

    private final NodeContext node;

    AddressHandover(NodeContext node) {
        this.node = node;
    }

    private HaConfig ha() {
        return HaConfig.of(node.active().config());
    }

    @Override
    public Duration longest() {
        return ha().vrrp().isEmpty() && ha().bgp() == null
                ? Duration.ZERO
                : RELEASE_TIMEOUT.plus(WITHDRAWAL).plus(LAST_GRACE);
    }

    @Override
    public Duration beforeUnready(Duration grace) throws InterruptedException {
        if (ha().bgp() == null && !holdsAddress()) {
            return grace;
        }
        endConnections(grace);
        return grace.compareTo(LAST_GRACE) < 0 ? grace : LAST_GRACE;
    }

    @Override
    public Duration minDelay() {
        return ha().bgp() == null ? Duration.ZERO : WITHDRAWAL;
    }

    @Override
    public void afterUnready() throws InterruptedException {
        if (holdsAddress()) {
            awaitRelease();
        }
    }

    private void endConnections(Duration grace) throws InterruptedException {
        LOG.info(
                "ending keep-alive connections before giving up the virtual addresses, for up to {} s",
                grace.toSeconds());
        node.workers().onEach(Worker::endKeepAlive);
        long beganNanos = NanoClock.now();
        if (!await(() -> !node.workers().hasConnectionsOlderThan(beganNanos), grace)) {
            LOG.warn("some connections are still open; they break when the virtual addresses move");
        }
    }

    private void awaitRelease() throws InterruptedException {
        LOG.info("waiting for Keepalived to release the virtual addresses");
        if (await(() -> !holdsAddress(), RELEASE_TIMEOUT)) {
            LOG.info("the virtual addresses are released");
        } else {
            LOG.warn(
                    "the virtual addresses were not released within {} s (expected: Keepalived running the output of"
                            + " millrace ha keepalived)",
                    RELEASE_TIMEOUT.toSeconds());
        }
    }

    /** Whether this node is a VRRP master. */
    private boolean holdsAddress() {
        HaConfig ha = ha();
        try {
            return HeldAddresses.onMachine(ha, false).stream().anyMatch(ip -> ha.instanceOf(ip) != null);
        } catch (SocketException e) {
            LOG.warn("cannot list this machine's addresses: {}", e.getMessage());
            return false;
        }
    }

    private static boolean await(BooleanSupplier done, Duration timeout) throws InterruptedException {
        long beganNanos = NanoClock.now();
        while (!done.getAsBoolean()) {
            if (NanoClock.now() - beganNanos >= timeout.toNanos()) {
                return false;
            }
            Handover.pause(POLL);
        }
        return true;
    }
}
