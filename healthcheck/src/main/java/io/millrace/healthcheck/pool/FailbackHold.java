package io.millrace.healthcheck.pool;

import io.millrace.healthcheck.tier.Selection;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The copy of a held tier's state that is stored and replicated. Its hashes find the tier in another configuration.
 *
 * @param parts the share of {@link Selection#WHOLE} that the tier keeps
 * @param confirmed whether a later tier has served a client
 * @param servers hashes of some of the tier's servers
 * @param successors the same for the later tiers
 * @param neighbors hashes of the names of other pools that have these servers, and so are not this pool renamed
 */
@NullMarked
public record FailbackHold(
        String pool,
        int tier,
        int parts,
        boolean confirmed,
        List<String> servers,
        List<String> successors,
        List<String> neighbors) {

    public FailbackHold {
        if (tier < 0 || parts < 0 || parts >= Selection.WHOLE) {
            throw new IllegalArgumentException(
                    "tier " + tier + " with " + parts + " parts (expected: 0 or more, below " + Selection.WHOLE + ")");
        }
        servers = List.copyOf(servers);
        successors = List.copyOf(successors);
        neighbors = List.copyOf(neighbors);
    }

    /**
     * A hold, and the pool and the tier that have its servers on this node.
     *
     * @param healthy whether a member of that tier passes its check
     * @param closed whether that tier has members that an operator has closed, and none that has failed
     */
    public record Applied(FailbackHold hold, String pool, int tier, boolean healthy, boolean closed) {}
}
