package io.millrace.proxy.traffic.policy;

import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/** Counts one outcome of one policy on a listener or route. Threading: any thread. */
@NullMarked
public final class PolicyCounter {

    private final String policy;
    private final String outcome;
    private final String label;
    private final LongAdder count = new LongAdder();

    PolicyCounter(String policy, String outcome) {
        this.policy = policy;
        this.outcome = outcome;
        this.label = policy + ":" + outcome;
    }

    public String policy() {
        return policy;
    }

    public String outcome() {
        return outcome;
    }

    /** How it appears in the access log. */
    String label() {
        return label;
    }

    /** Counts an outcome that comes too late for the access log. */
    public void increment() {
        count.increment();
    }

    public long count() {
        return count.sum();
    }
}
