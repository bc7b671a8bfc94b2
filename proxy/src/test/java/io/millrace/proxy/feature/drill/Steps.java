package io.millrace.proxy.feature.drill;

import io.millrace.healthcheck.Availability;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.TestNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** The passing of time in a drill, during which the load goes on. */
final class Steps {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private Steps() {}

    /** Starts a node, and returns when all endpoints are UP and all traffic goes to the first tier, before any load makes them slow. */
    static TestNode start(String config) throws Exception {
        TestNode node = TestNode.start(config);
        awaitStarted(node);
        return node;
    }

    /** Waits until all endpoints are UP and all traffic goes to the first tier. */
    static void awaitStarted(TestNode node) {
        Await.until(
                PATIENCE,
                () -> "all endpoints UP and in their places: "
                        + node.node().health().pools(),
                () -> node.node().health().pools().stream().allMatch(Steps::started));
    }

    private static boolean started(PoolStatus pool) {
        return pool.selection().share(0) == 1
                && pool.members().stream().allMatch(member -> member.availability() == Availability.AVAILABLE);
    }

    /** Waits until the checks have marked exactly so many endpoints DOWN. */
    static void awaitDown(TestNode node, int endpoints) {
        await(
                endpoints + " endpoints DOWN",
                () -> node.node().health().pools().get(0).members().stream()
                                .filter(member -> member.health() == Health.DOWN)
                                .count()
                        == endpoints);
    }

    /** The node's transitions of one kind, without the first {@code skipped} of all kinds. */
    static List<Transition> transitions(TestNode node, int skipped, Transition.Kind kind) {
        return node.node().health().transitions().stream()
                .skip(skipped)
                .filter(transition -> transition.kind() == kind)
                .toList();
    }

    /** Waits until the node has measured a failover, and returns its time until 90 % of the traffic had moved. */
    static Duration awaitMeasuredFailover(TestNode node, int skipped) {
        await("a measured failover", () -> {
            List<Transition> failovers = transitions(node, skipped, Transition.Kind.FAILOVER);
            return !failovers.isEmpty() && failovers.stream().allMatch(Transition::measured);
        });
        return Duration.ofNanos(transitions(node, skipped, Transition.Kind.FAILOVER).stream()
                .mapToLong(failover -> failover.times().mostMovedNanos())
                .max()
                .orElseThrow());
    }

    static void await(String what, BooleanSupplier condition) {
        Await.until(PATIENCE, () -> what, () -> {
            pass(POLL_INTERVAL);
            return condition.getAsBoolean();
        });
    }

    static void pass(Duration time) {
        long endNanos = System.nanoTime() + time.toNanos();
        while (System.nanoTime() - endNanos < 0) {
            LockSupport.parkNanos(endNanos - System.nanoTime());
        }
    }
}
