package io.millrace.proxy.control.decision;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The drained nodes, as decisions. They are always shared, because a node must know which of its peers are drained.
 *
 * <p>Threading: as {@link Decisions}.
 */
@NullMarked
public final class NodeDrains {

    private static final RecordKind KIND = new RecordKind("node-state");
    private static final String DRAINING = "draining";
    private static final String FORCED = "forced";

    private final Decisions decisions;

    public NodeDrains(Decisions decisions) {
        this.decisions = decisions;
    }

    /** Whether a drain applies even if no peer can take over. */
    public static boolean isForced(Decision drain) {
        return drain.value().equals(FORCED);
    }

    /** {@code until} is null for a drain that does not expire. */
    public CompletableFuture<Delivery> drain(String node, boolean forced, Origin origin, @Nullable Instant until)
            throws DecisionRefusedException {
        Edit edit = Edit.set(KIND.key(node), forced ? FORCED : DRAINING, until);
        return decisions.change(scope(), origin, _ -> List.of(edit));
    }

    public CompletableFuture<Delivery> clear(String node, Origin origin) throws DecisionRefusedException {
        return decisions.change(scope(), origin, view -> Edit.clearAll(List.of(KIND.key(node)), scope(), view));
    }

    /** Oldest first. The subject of each key is the node's name. */
    public List<Decision> all() {
        return decisions.view().active(KIND);
    }

    public @Nullable Decision of(String node) {
        return decisions.view().active(KIND.key(node));
    }

    /** Who last drained or restored a node and why, or that the drain expired. */
    public String cause(String node) {
        return decisions.view().cause(KIND.key(node));
    }

    private OverrideScope scope() {
        return decisions.inCluster() ? OverrideScope.CLUSTER : OverrideScope.NODE;
    }
}
