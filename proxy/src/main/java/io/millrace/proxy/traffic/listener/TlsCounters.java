package io.millrace.proxy.traffic.listener;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** The TLS handshakes of one listener since it was first configured. Threading: any thread. */
public final class TlsCounters {

    private final AtomicInteger inProgress = new AtomicInteger();
    private final AtomicInteger large = new AtomicInteger();
    private final AtomicInteger queuedQuic = new AtomicInteger();
    private final LongAdder done = new LongAdder();

    /** Connections whose handshake has begun, with the client's whole first message, and is not over. */
    public int inProgress() {
        return inProgress.get();
    }

    /** Handshakes that succeeded. */
    public LongAdder done() {
        return done;
    }

    /** QUIC handshakes in a {@link HandshakeScheduler}. Unlike those over TCP, they hold their memory already. */
    AtomicInteger queuedQuic() {
        return queuedQuic;
    }

    boolean tryBegin(int limit) {
        return Admission.tryEnter(inProgress, limit);
    }

    boolean tryHoldLarge(int limit) {
        return Admission.tryEnter(large, limit);
    }

    void largeEnded() {
        large.decrementAndGet();
    }

    /** First messages in progress that are larger than usual. */
    int large() {
        return large.get();
    }

    void ended() {
        inProgress.decrementAndGet();
    }
}
