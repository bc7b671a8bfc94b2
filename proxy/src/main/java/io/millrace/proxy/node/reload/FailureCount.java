package io.millrace.proxy.node.reload;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.traffic.http.HttpCounters;
import io.millrace.proxy.traffic.l4.ConnectionFailure;
import io.millrace.proxy.traffic.l4.udp.Drop;
import io.millrace.proxy.traffic.l4.udp.FlowEnd;
import io.millrace.proxy.traffic.l4.udp.UdpCounters;
import io.millrace.proxy.traffic.listener.EntranceFailure;
import io.millrace.proxy.traffic.listener.Listener;
import java.util.EnumSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/** Requests and connections, and how many of them failed in a way that a wrong configuration can cause. */
@NullMarked
record FailureCount(long total, long failed) {
    static final FailureCount NONE = new FailureCount(0, 0);

    /** A denial is what an access list is for, and TCP health checks of other balancers just close. */
    private static final Set<EntranceFailure> ENTRANCE = EnumSet.complementOf(
            EnumSet.of(EntranceFailure.DENIED, EntranceFailure.CLIENT_GONE, EntranceFailure.STOPPED));

    private static final Set<ConnectionFailure> CONNECTION = EnumSet.complementOf(
            EnumSet.of(ConnectionFailure.CLIENT_GONE, ConnectionFailure.IDLE, ConnectionFailure.STOPPED));

    /** Since the listener was first configured. */
    static FailureCount of(Listener listener) {
        if (listener.protocol() == Protocol.UDP) {
            UdpCounters udp = listener.udpCounters();
            long dropped = sum(udp.drops(), Set.of(Drop.NO_ENDPOINT));
            long lost = sum(udp.ended(), Set.of(FlowEnd.ENDPOINT_LOST, FlowEnd.FAILED));
            return new FailureCount(udp.opened().sum() + dropped, lost + dropped);
        }
        long early = sum(listener.entranceFailures(), ENTRANCE);
        if (!listener.protocol().speaksHttp()) {
            return new FailureCount(listener.accepted().sum(), early + sum(listener.connectionFailures(), CONNECTION));
        }
        HttpCounters http = listener.httpCounters();
        early += sum(http.refusals(), http.refusals().keySet());
        return new FailureCount(http.ended().sum() + early, http.errors().sum() + early);
    }

    private static <K> long sum(Map<K, LongAdder> counters, Set<K> keys) {
        long sum = 0;
        for (K key : keys) {
            sum += Objects.requireNonNull(counters.get(key)).sum();
        }
        return sum;
    }

    FailureCount plus(FailureCount other) {
        return new FailureCount(total + other.total, failed + other.failed);
    }

    FailureCount minus(FailureCount other) {
        return new FailureCount(total - other.total, failed - other.failed);
    }

    /** What came since an earlier count. A connection that was accepted before it may have failed since. */
    FailureCount since(FailureCount earlier) {
        long newlyFailed = failed - earlier.failed;
        return new FailureCount(Math.max(total - earlier.total, newlyFailed), newlyFailed);
    }

    double rate() {
        return total == 0 ? 0 : (double) failed / total;
    }
}
