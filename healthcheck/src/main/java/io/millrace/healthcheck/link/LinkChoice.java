package io.millrace.healthcheck.link;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * How the links to one endpoint are used, by name. A link in none of the sets is drained: it gets nothing new, and its
 * connections may finish.
 *
 * @param active share the new connections
 * @param standby are tried when a connect over the active ones fails
 * @param degraded are tried after those
 * @param down have failed, so their connections are lost
 */
@NullMarked
public record LinkChoice(Set<String> active, Set<String> standby, Set<String> degraded, Set<String> down) {

    /** What is known about a link to one endpoint, best first. */
    enum Condition {
        WORKING,
        /** Its last probe failed or is overdue, but there is no verdict yet. */
        SUSPECT,
        /** Beyond a limit of loss or delay. */
        DEGRADED,
        HELD_DOWN,
        /** Drained or taken out by a drill, but working: better than an outage. */
        DRAINED,
        /** Down by its own check, although the endpoint answers over it. */
        DOWN_BUT_ANSWERING,
        /** The endpoint does not answer over it, and nothing shows that the link is to blame. */
        UNANSWERED,
        DOWN,
        DRAINED_UNANSWERED
    }

    record Candidate(String link, int level, Condition condition) {}

    /* A suspect link gives way only within its level: one lost packet does not move traffic to a backup. */
    private static final Comparator<Candidate> BEST_FIRST = Comparator.comparing(
                    (Candidate each) -> each.condition() == Condition.SUSPECT ? Condition.WORKING : each.condition())
            .thenComparingInt(Candidate::level)
            .thenComparing(Candidate::condition);

    /** Makes the best candidates active. */
    static LinkChoice of(List<Candidate> candidates) {
        Set<String> active = new HashSet<>();
        Set<String> standby = new HashSet<>();
        Set<String> degraded = new HashSet<>();
        Set<String> down = new HashSet<>();
        for (Candidate candidate : candidates) {
            boolean best = candidates.stream().allMatch(other -> BEST_FIRST.compare(candidate, other) <= 0);
            if (best) {
                active.add(candidate.link());
                continue;
            }
            switch (candidate.condition()) {
                case WORKING, SUSPECT, HELD_DOWN, UNANSWERED -> standby.add(candidate.link());
                case DEGRADED -> degraded.add(candidate.link());
                case DOWN_BUT_ANSWERING, DOWN -> down.add(candidate.link());
                case DRAINED, DRAINED_UNANSWERED -> {}
            }
        }
        return new LinkChoice(Set.copyOf(active), Set.copyOf(standby), Set.copyOf(degraded), Set.copyOf(down));
    }
}
