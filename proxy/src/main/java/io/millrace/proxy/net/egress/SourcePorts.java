package io.millrace.proxy.net.egress;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * The ports that backend sockets hold on one source address, over all links that name it. TCP has the whole port range
 * for each destination; UDP has it once. Ports in TIME_WAIT are not counted, and show only as exhaustion.
 *
 * <p>Threading: any thread. Limits: one entry for each destination with an open connection.
 */
@NullMarked
public final class SourcePorts {
    /** A connect on a full address scans the whole port range, so such an address is tried last for this long. */
    private static final long AVOID_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final InetAddress address;
    private final Map<InetSocketAddress, Integer> tcp = new ConcurrentHashMap<>();
    private final AtomicInteger udp = new AtomicInteger();
    private final AtomicLong exhaustions = new AtomicLong();
    private volatile long exhaustedNanos;

    SourcePorts(InetAddress address) {
        this.address = address;
    }

    public InetAddress address() {
        return address;
    }

    /** The ports in use of the fullest range: that of one TCP destination, or that of UDP. */
    public int used() {
        return tcp.values().stream().reduce(udp.get(), Math::max);
    }

    /** How often the kernel had no port for a connect. */
    public long exhaustions() {
        return exhaustions.get();
    }

    public boolean exhaustedWithin(long periodNanos, long nowNanos) {
        return exhaustions.get() > 0 && nowNanos - exhaustedNanos < periodNanos;
    }

    boolean avoided(long nowNanos) {
        return exhaustedWithin(AVOID_NANOS, nowNanos);
    }

    void noteExhausted(long nowNanos) {
        exhaustedNanos = nowNanos;
        exhaustions.incrementAndGet();
    }

    void add(InetSocketAddress destination, boolean datagrams, int change) {
        if (datagrams) {
            udp.addAndGet(change);
        } else {
            tcp.merge(destination, change, (before, more) -> before + more == 0 ? null : before + more);
        }
    }
}
