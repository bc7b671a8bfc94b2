package io.millrace.proxy.node.cluster;

import io.millrace.proxy.net.loop.NanoClock;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.sessionsync.engine.Detection;
import io.millrace.sessionsync.gossip.PeerLink;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Notifies the workers when this node loses its last peer.
 *
 * <p>Why: the node may have lost its own network. The connects of the requests that it holds then fail although the
 * endpoints are healthy, and their clients go on through other nodes. A request that arrives later proves that the
 * network works, so a node that is really the last one left fails over as usual.
 *
 * <p>Threading: one thread at a time.
 */
@NullMarked
final class CutOffWatch implements Consumer<List<PeerLink>> {

    private final List<Worker> workers;

    /** Somewhat less than it takes to miss a silent peer, to include the last requests that arrived before the cut. */
    private final long backdateNanos;

    private boolean hadPeers;

    CutOffWatch(List<Worker> workers, Detection detection) {
        this.workers = workers;
        this.backdateNanos = TimeUnit.MILLISECONDS.toNanos(detection.timeoutMillis() - detection.heartbeatMillis());
        // Twice the time to suspect a silent peer leaves room to verify the suspicion, also on a busy machine.
        long delayNanos = 2 * TimeUnit.MILLISECONDS.toNanos(detection.timeoutMillis() + detection.heartbeatMillis());
        workers.forEach(worker -> worker.cutOffDelayNanos(delayNanos));
    }

    @Override
    public void accept(List<PeerLink> peers) {
        update(peers, NanoClock.now());
    }

    void update(List<PeerLink> peers, long nowNanos) {
        boolean hasPeers = peers.stream().anyMatch(PeerLink::reachable);
        if (hadPeers && !hasPeers) {
            workers.forEach(worker -> worker.markCutOff(nowNanos - backdateNanos));
        }
        hadPeers = hasPeers;
    }
}
