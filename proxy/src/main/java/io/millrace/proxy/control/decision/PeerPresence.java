package io.millrace.proxy.control.decision;

import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Which of the other nodes this one hears, and since when. Threading: the lock of {@link Decisions}. */
@NullMarked
public final class PeerPresence {

    /** The time that a node needs after a partition to check its DOWN addresses again. */
    public static final long RETURN_NANOS = TimeUnit.SECONDS.toNanos(5);

    private record Stay(long sinceNanos, boolean returned) {}

    private final Decisions decisions;
    private Map<String, Stay> present = Map.of();
    private Set<String> missing = Set.of();

    PeerPresence(Decisions decisions) {
        this.decisions = decisions;
    }

    /** Looks at the peers again. */
    public void update() {
        Map<String, Stay> next = new HashMap<>();
        Set<String> nextMissing = new HashSet<>();
        decisions.shared().confirmations(List.of()).forEach((node, confirmation) -> {
            if (confirmation == Confirmation.UNREACHABLE) {
                nextMissing.add(node);
            } else {
                next.put(node, present.getOrDefault(node, new Stay(decisions.nowNanos(), missing.contains(node))));
            }
        });
        present = next;
        missing = nextMissing;
    }

    /** The peers that were missing until a moment ago. What they concluded meanwhile may still stand. */
    public Set<String> returned() {
        return present.entrySet().stream()
                .filter(peer -> peer.getValue().returned()
                        && decisions.nowNanos() - peer.getValue().sinceNanos() < RETURN_NANOS)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** Whether this node decides with all its peers, and has any. */
    public boolean complete() {
        return missing.isEmpty() && !present.isEmpty() && returned().isEmpty();
    }
}
