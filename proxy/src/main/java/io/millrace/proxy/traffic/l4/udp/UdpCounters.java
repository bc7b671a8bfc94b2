package io.millrace.proxy.traffic.l4.udp;

import io.millrace.proxy.stats.outcome.Cause;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.outcome.OutcomeCounts;
import io.millrace.proxy.stats.tally.Tally;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** What a listener's datagrams came to since it was first configured. Threading: any thread. */
public record UdpCounters(
        LongAdder opened,
        LongAdder untold,
        Map<FlowEnd, LongAdder> ended,
        LongAdder clientDatagrams,
        LongAdder clientBytes,
        LongAdder endpointDatagrams,
        LongAdder endpointBytes,
        Map<Drop, LongAdder> drops,
        OutcomeCounts outcomes,
        OutcomeCounts bans) {

    public UdpCounters() {
        this(
                new LongAdder(),
                new LongAdder(),
                Tally.adders(FlowEnd.class),
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                Tally.adders(Drop.class),
                new OutcomeCounts(),
                new OutcomeCounts());
    }

    public void drop(Drop reason) {
        drops.get(reason).increment();
        if (reason.causeOrNull() != null) {
            outcomes.add(reason.causeOrNull());
        }
    }

    /** The drop reason is the same for a lack of file descriptors and of memory, but the cause that a problem names is not. */
    void refuseFlow(Drop reason, boolean memoryExhausted) {
        if (reason == Drop.NODE_FULL && memoryExhausted) {
            drops.get(reason).increment();
            outcomes.add(new Cause(Outcome.SHED, "out_of_memory"));
        } else {
            drop(reason);
        }
    }
}
