package io.millrace.proxy.node;

import io.millrace.proxy.backend.upstream.Endpoint;
import io.millrace.proxy.stats.metrics.Figures;
import io.millrace.proxy.stats.metrics.Figures.Latencies;
import io.millrace.proxy.stats.tally.Percentiles;
import io.millrace.proxy.stats.tally.Phase;
import io.millrace.proxy.stats.tally.Tally;
import java.util.List;
import java.util.stream.Stream;

/**
 * How listeners, pools and endpoints do, as of one moment.
 *
 * <p>Threading: that of who asked for it, which is no worker. Limits: takes some microseconds for each route and endpoint asked for; what is not there has done nothing.
 */
public final class NodeFigures {

    private final Snapshot snapshot;
    private final long sinceNanos;
    private final long nowNanos;
    private final Percentiles answer = new Percentiles();
    private final Percentiles total = new Percentiles();

    /** @param sinceNanos when the node began */
    NodeFigures(Snapshot snapshot, long sinceNanos, long nowNanos) {
        this.snapshot = snapshot;
        this.sinceNanos = sinceNanos;
        this.nowNanos = nowNanos;
    }

    /** Of all its routes, and of what had none. */
    public Figures listener(String name) {
        return of(List.copyOf(snapshot.told().tallies().byLabel(name).values()));
    }

    /** Of its endpoints. */
    public Figures pool(String name) {
        return of(Stream.ofNullable(snapshot.pools().namedOrNull(name))
                .flatMap(pool -> pool.endpoints().stream())
                .distinct()
                .map(Endpoint::tally)
                .toList());
    }

    public Figures endpoint(Endpoint endpoint) {
        return of(List.of(endpoint.tally()));
    }

    private Figures of(List<Tally> tallies) {
        long ended = 0;
        long serverErrors = 0;
        answer.clear();
        total.clear();
        for (Tally tally : tallies) {
            ended += tally.ended();
            serverErrors += tally.answers(5);
            answer.add(tally, Phase.ANSWER, nowNanos);
            total.add(tally, Phase.TOTAL, nowNanos);
        }
        double seconds = Percentiles.coveredNanos(sinceNanos, nowNanos) / 1e9;
        return new Figures(ended, serverErrors, total.total() / seconds, Latencies.of(answer), Latencies.of(total));
    }
}
