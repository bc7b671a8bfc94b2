package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.slow.PoolSampler;
import io.millrace.healthcheck.slow.SlowDetector;
import io.millrace.healthcheck.verdict.ProbeResult;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Connects the members of a pool that is sampled to its {@link SlowDetector}. Threading: the health loop. */
@NullMarked
final class SlowMembers implements SlowDetector.Pool {

    final SlowDetector detector;
    private final MemberEvents events;
    private final ResultCheck result;
    private final Runnable onChange;
    private List<Member> members = List.of();

    SlowMembers(MemberEvents events, ResultCheck result, Runnable onChange, long nowNanos) {
        this.result = result;
        this.events = events;
        this.onChange = onChange;
        this.detector = new SlowDetector(this, nowNanos);
    }

    void apply(@Nullable PoolSampler sampler, List<Member> next, boolean ejects, long nowNanos) {
        members = next;
        List<SlowDetector.Member> planned = next.stream()
                .map(Member::plan)
                .map(plan -> new SlowDetector.Member(plan.name(), plan.zone(), plan.tier()))
                .toList();
        detector.apply(sampler, planned, ejects, nowNanos);
        for (Member member : next) {
            if (member.slow() && !detector.ejected(member.index())) {
                onReturned(member.index(), "the configuration has changed", nowNanos);
            }
        }
    }

    /**
     * Whether a probe timed out only because it waited behind requests. Without a connection, that takes a member so
     * saturated that its accept queue may be full, and no link that may have failed instead.
     */
    boolean excuses(Member member, ProbeResult result, long startedNanos, long nowNanos) {
        boolean mayHaveQueued = switch (result.layer()) {
            case L6, L7, COMMAND -> true;
            case L4 -> member.plan().check().links().isEmpty() && detector.saturated(member.index(), startedNanos);
            case L3, SELF -> false;
        };
        return mayHaveQueued && detector.stillServes(member.index(), startedNanos, nowNanos);
    }

    @Override
    public boolean usable(int member) {
        return members.get(member).usableIfNotSlow();
    }

    @Override
    public boolean spared(int member, long nowNanos) {
        return result.sparesFromDemotion(members.get(member), nowNanos);
    }

    @Override
    public void onLosesClients(int member) {
        members.get(member).loseSessions();
        onChange.run();
    }

    @Override
    public void onEjected(int member, String reason, long sinceNanos, long nowNanos) {
        members.get(member).slow(reason);
        events.slow(members.get(member), reason, sinceNanos, nowNanos);
        onChange.run();
    }

    @Override
    public void onReturned(int member, String reason, long nowNanos) {
        members.get(member).slow(null);
        events.noLongerSlow(members.get(member), reason, nowNanos);
        onChange.run();
    }
}
