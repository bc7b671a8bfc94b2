package io.millrace.proxy.node.metrics;

import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.stats.tally.Tally;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * How long failovers took, by pool.
 *
 * <p>Threading: any thread. Limits: one tally for each name that a pool ever had.
 */
final class FailoverTimes implements Journal.Listener {

    private final Map<String, Tally> byPool = new ConcurrentHashMap<>();

    Tally of(String pool) {
        return byPool.computeIfAbsent(pool, name -> new Tally());
    }

    @Override
    public void onTransition(Transition transition) {
        // How long it takes is not known yet.
    }

    @Override
    public void onMeasured(Transition transition) {
        long nanos = transition.times().mostMovedNanos();
        if (transition.kind() == Transition.Kind.FAILOVER && nanos != Times.NOT_KNOWN) {
            of(transition.pool()).timed(Phase.TOTAL, nanos, NanoClock.now());
        }
    }
}
