package io.millrace.proxy.traffic.http;

import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/** What happened to a listener's QUIC clients. Threading: any thread. */
@NullMarked
public record Http3Counters(
        LongAdder connections,
        LongAdder malformed,
        LongAdder broken,
        LongAdder floods,
        LongAdder retries,
        LongAdder dropped) {
    Http3Counters() {
        this(new LongAdder(), new LongAdder(), new LongAdder(), new LongAdder(), new LongAdder(), new LongAdder());
    }
}
