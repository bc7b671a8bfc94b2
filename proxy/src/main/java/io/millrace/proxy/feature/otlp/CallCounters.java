package io.millrace.proxy.feature.otlp;

import java.util.concurrent.atomic.LongAdder;

/** What became of calls of a collector. Threading: any thread. */
public record CallCounters(LongAdder taken, LongAdder failed) {

    CallCounters() {
        this(new LongAdder(), new LongAdder());
    }
}
