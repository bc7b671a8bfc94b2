package io.millrace.healthcheck.slow;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** What the data path of one pool shares with its {@link SlowDetector}. Threading: any thread, without locks. */
@NullMarked
public final class PoolSampler {

    /** What a concurrency limit knows of an endpoint. */
    public enum Pressure {
        NONE,
        /** The limit holds requests back. */
        LIMITED,
        /** The endpoint works off a queue, and may send no response in time. */
        BACKLOGGED
    }

    /** The concurrency limits of the pool's members. Threading: the health loop. */
    public interface Limits {
        Pressure pressure(int member, long nowNanos);
    }

    final List<EndpointSampler> members;
    final Limits limits;
    final LongAdder shed = new LongAdder();
    volatile List<Integer> slow = List.of();
    volatile List<Integer> failing = List.of();
    volatile List<Trial> trials = List.of();
    volatile List<String> untestedSlowZones = List.of();

    /** {@code members} are in the order of the pool's plan. One that stays in the next plan keeps its state. */
    public PoolSampler(List<EndpointSampler> members, Limits limits) {
        this.members = List.copyOf(members);
        this.limits = limits;
    }

    /** A request has ended in the pool's queue, or found no room there. */
    public void onShed() {
        shed.increment();
    }

    /** The demoted members that serve their clients slowly, or with {@code losing} those that serve only some. */
    public List<Integer> demoted(boolean losing) {
        return losing ? failing : slow;
    }

    /** The zones that have become slow while another is idle, and whose requests cannot be trials. */
    public List<String> untestedSlowZones() {
        return untestedSlowZones;
    }

    /** Whether {@link #takeTrial} may find one. */
    public boolean hasTrials() {
        return !trials.isEmpty();
    }

    /** Makes a request a trial if one is wanted; otherwise null. {@code kind} is as in {@link Sample#sent}. */
    public @Nullable Trial takeTrial(int kind, Trial.Cost cost, long nowNanos) {
        List<Trial> open = trials;
        for (int i = 0; i < open.size(); i++) {
            Trial trial = open.get(i);
            if (trial.tryTake(kind, cost, nowNanos)) {
                trial.target().tried.set(true);
                return trial;
            }
        }
        return null;
    }

    /** The index of the member that a trial goes to. */
    public int memberOf(Trial trial) {
        return members.indexOf(trial.target());
    }
}
