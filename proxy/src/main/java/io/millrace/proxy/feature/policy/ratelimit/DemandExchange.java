package io.millrace.proxy.feature.policy.ratelimit;

import io.millrace.proxy.backend.session.HashSecret;
import io.millrace.proxy.control.decision.ReportTopic;
import io.millrace.proxy.feature.policy.ratelimit.DemandReport.KeyDemand;
import io.millrace.proxy.feature.policy.ratelimit.DemandReport.Round;
import io.millrace.proxy.net.loop.Seeds;
import io.millrace.sessionsync.key.KeyedHash;
import io.millrace.sessionsync.shared.NodeReports;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Exchanges the demand for the keys of cluster limits with the other nodes, in rounds of 100 ms.
 *
 * <p>A round reports at most {@value #MAX_REPORTED_KEYS} keys, the most urgent first. Up to {@value #MAX_QUEUED_KEYS} others
 * wait for a later round, and the rest for their next request. A report replaces the previous one, so it repeats the most urgent keys of earlier rounds for a peer
 * that has missed them. That makes at most 37 kB.
 *
 * <p>Threading: workers call {@link #keyedHash} and {@link #onUsed}. One thread runs the rounds.
 */
@NullMarked
final class DemandExchange {
    static final ReportTopic TOPIC = new ReportTopic(10);
    static final long ROUND_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** How many reports contain a round. */
    static final int REPEATED_ROUNDS = 5;

    private static final int MAX_REPORTED_KEYS = 1024;
    private static final int MAX_REPEATED_KEYS = 128;
    private static final int MAX_QUEUED_KEYS = 16_384;

    private final NodeReports reports;
    private final ThreadLocal<KeyedHash> keyedHash;
    private final BlockingQueue<SharedBucket> used = new ArrayBlockingQueue<>(MAX_QUEUED_KEYS);

    /** The last round of each peer that has been charged. */
    private final Map<String, Long> lastRounds = new HashMap<>();

    private List<Round> earlier = List.of();
    private List<SharedBucket> waiting = List.of();

    /** It starts at random, so that peers can tell the rounds of a restarted node from those that they know. */
    private long nextRoundId = Seeds.next();

    DemandExchange(NodeReports reports, HashSecret secret) {
        this.reports = reports;
        this.keyedHash = ThreadLocal.withInitial(() -> new KeyedHash(secret.first(), secret.second()));
    }

    /** The calling thread's hash under the cluster's secret. */
    KeyedHash keyedHash() {
        return keyedHash.get();
    }

    /** Adds a bucket to this round. If the round is full, the key's next request tries again. */
    void onUsed(SharedBucket bucket) {
        if (!bucket.queued.get() && bucket.queued.compareAndSet(false, true) && !used.offer(bucket)) {
            bucket.queued.set(false);
        }
    }

    void round(Map<Long, SharedBuckets> limits, long nowNanos) {
        Map<String, ByteBuffer> current = TOPIC.current(reports);
        lastRounds.keySet().retainAll(current.keySet());
        current.forEach((peer, report) -> charge(peer, report, limits, nowNanos));
        publish(new Round(nextRoundId++, endRound(nowNanos)));
    }

    private void charge(String peer, ByteBuffer report, Map<Long, SharedBuckets> limits, long nowNanos) {
        List<Round> rounds = DemandReport.decode(report, lastRounds.get(peer)).rounds();
        for (int age = rounds.size() - 1; age >= 0; age--) {
            for (KeyDemand demand : rounds.get(age).keys()) {
                SharedBuckets limit = limits.get(demand.limit());
                if (limit != null) {
                    limit.bucket(demand.key()).onPeerRound(demand, (age + 1) * ROUND_NANOS, rounds.size(), nowNanos);
                }
            }
            lastRounds.put(peer, rounds.get(age).id());
        }
    }

    private List<KeyDemand> endRound(long nowNanos) {
        Set<SharedBucket> buckets = new LinkedHashSet<>(waiting);
        used.drainTo(buckets);
        for (SharedBucket bucket : buckets) {
            // First, so that a request after the counts were taken queues the bucket again.
            bucket.queued.set(false);
            bucket.endRound(nowNanos);
        }
        List<SharedBucket> sorted = buckets.stream()
                .filter(bucket -> bucket.urgency() > 0)
                .sorted(Comparator.comparingDouble(SharedBucket::urgency).reversed())
                .toList();
        waiting = sorted.stream().skip(MAX_REPORTED_KEYS).limit(MAX_QUEUED_KEYS).toList();
        return sorted.stream()
                .limit(MAX_REPORTED_KEYS)
                .map(SharedBucket::takeReport)
                .toList();
    }

    private void publish(Round newest) {
        List<Round> rounds = Stream.concat(Stream.of(newest), earlier.stream()).toList();
        boolean idle = rounds.stream().allMatch(round -> round.keys().isEmpty());
        TOPIC.publish(reports, (idle ? DemandReport.EMPTY : new DemandReport(rounds)).encode());
        earlier = rounds.stream()
                .limit(REPEATED_ROUNDS - 1)
                .map(round -> new Round(
                        round.id(),
                        round.keys().stream().limit(MAX_REPEATED_KEYS).toList()))
                .toList();
    }

    /** The node has no cluster limit any more. Its last rounds must not be charged by a node that joins later. */
    void withdraw() {
        used.clear();
        waiting = List.of();
        earlier = List.of();
        TOPIC.publish(reports, DemandReport.EMPTY.encode());
    }
}
