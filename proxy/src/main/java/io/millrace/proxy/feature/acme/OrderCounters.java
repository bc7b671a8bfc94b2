package io.millrace.proxy.feature.acme;

import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/** How the orders of this node have ended. */
@NullMarked
record OrderCounters(LongAdder issued, LongAdder failed) {
    OrderCounters() {
        this(new LongAdder(), new LongAdder());
    }
}
