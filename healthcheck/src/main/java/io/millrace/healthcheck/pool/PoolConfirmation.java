package io.millrace.healthcheck.pool;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Whether a pool has passed a check since another node doubted it. See {@link Monitor#confirm}. Threading: the health loop. */
@NullMarked
final class PoolConfirmation {

    private static final int EARLY_PROBES = 8;

    private boolean asked;
    private long askedNanos;
    private boolean confirmed;

    /** Begins, continues or ends the question, and returns the answer so far. */
    boolean ask(boolean wanted, List<Member> members, Consumer<Member> probeSoon, long nowNanos) {
        if (wanted && !asked) {
            askedNanos = nowNanos;
            List<Member> passing = members.stream()
                    .filter(LastResortSelection::passes)
                    .limit(EARLY_PROBES)
                    .toList();
            confirmed = passing.stream().anyMatch(member -> member.plan().check() == null);
            passing.forEach(probeSoon);
        }
        asked = wanted;
        return asked && confirmed;
    }

    void onPassed(Member member, long startedNanos) {
        confirmed |= asked && member.plan().open() && startedNanos - askedNanos >= 0;
    }
}
