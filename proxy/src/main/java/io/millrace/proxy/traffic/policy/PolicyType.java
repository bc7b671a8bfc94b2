package io.millrace.proxy.traffic.policy;

import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.policy.PolicyKey;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.stats.tally.Phase;
import org.jspecify.annotations.NullMarked;

/**
 * A route policy or action: its key, its checks and its compiler. Each has a directory in {@code feature.policy} and
 * one line in {@code node.Features}.
 */
@NullMarked
public abstract class PolicyType<V, C extends PolicyConfig> implements PolicyKey<V, C> {

    private final Key<V> key;
    private final Phase phase;
    private final Merge merge;

    protected PolicyType(Key<V> key, Phase phase, Merge merge) {
        this.key = key;
        this.phase = phase;
        this.merge = merge;
    }

    @Override
    public final Key<V> key() {
        return key;
    }

    @Override
    public final Phase phase() {
        return phase;
    }

    @Override
    public final Merge merge() {
        return merge;
    }

    /**
     * Adds the policy's steps to a plan. Called at the start, when the route or one of its pools changes, and when
     * something else changes that the policy has declared in its {@link PolicyScope}, on the thread that applies the file.
     * It must not fail, because the reload can no longer be refused: read files and check values in the key's type.
     */
    public abstract void compile(C config, PolicyContext context, PlanBuilder plan);

    /** Adds what must still happen on a route that sets a listener's shared policy to {@code off}. */
    public void compileExemption(C ofListener, PlanBuilder plan) {}
}
