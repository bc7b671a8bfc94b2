package io.millrace.proxy.node.reload;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeSnapshot;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.listener.Listener;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * What the guard reads of one listener, up to an instant or between two.
 *
 * <p>Why two ways to read: a banned client can be refused thousands of times between the reads of two counters. The
 * order of the reads makes a span err towards more bans, so that this never looks like other refusals or other clients.
 *
 * @param bans those of the outcomes that a {@code deny} entry for one client has caused
 * @param begun HTTP requests, or else connections and flows, that have begun
 */
@NullMarked
record ListenerCounts(OutcomeSnapshot outcomes, OutcomeSnapshot bans, long begun) {

    /** TCP connections and UDP flows get their outcome when they end. Until then they count as served. */
    private static final Cause OPEN = new Cause(Outcome.SERVED, "open");

    static ListenerCounts atStart(Listener listener) {
        OutcomeSnapshot bans = listener.bans().snapshot();
        OutcomeSnapshot outcomes = outcomes(listener);
        return new ListenerCounts(outcomes, bans, begun(listener, outcomes));
    }

    static ListenerCounts atEnd(Listener listener) {
        OutcomeSnapshot outcomes = outcomes(listener);
        long begun = begun(listener, outcomes);
        return new ListenerCounts(outcomes, listener.bans().snapshot(), begun);
    }

    private static OutcomeSnapshot outcomes(Listener listener) {
        long open = listener.protocol().speaksHttp() ? 0 : listener.ownOpen() + listener.flows();
        Map<Cause, Long> counts = new HashMap<>(listener.outcomes().snapshot().counts());
        counts.keySet().removeIf(Cause::byOperator);
        counts.put(OPEN, open);
        return new OutcomeSnapshot(counts);
    }

    private static long begun(Listener listener, OutcomeSnapshot outcomes) {
        return listener.protocol().speaksHttp()
                ? listener.httpCounters().exchanges().sum()
                : outcomes.count(Outcome.SERVED);
    }

    ListenerCounts minus(ListenerCounts earlier) {
        return new ListenerCounts(outcomes.minus(earlier.outcomes), bans.minus(earlier.bans), begun - earlier.begun);
    }

    OutcomeSnapshot withoutBans() {
        Map<Cause, Long> rest = new HashMap<>(outcomes.counts());
        bans.counts().forEach((cause, count) -> rest.put(cause, Math.max(0, outcomes.count(cause) - count)));
        return new OutcomeSnapshot(rest);
    }

    /** Whether a client without a ban was served. A banned one's earlier requests may have finished in the span. */
    boolean servedAnother() {
        return outcomes.count(Outcome.SERVED) > 0 && begun > bans.count(HttpCounters.ACCESS_DENIED);
    }
}
