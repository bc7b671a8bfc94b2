package io.millrace.proxy.feature.links;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.DecisionView;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.control.decision.Edit;
import io.millrace.proxy.control.decision.RecordKind;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The drained links, as decisions. A drain applies to the link of that name on each node that has one. */
@NullMarked
public final class LinkDrains {

    private static final RecordKind KIND = new RecordKind("link-state");
    private static final String DRAINING = "draining";

    private final Decisions decisions;
    private final LinkHealth links;
    private Set<String> applied = Set.of();

    public LinkDrains(Decisions decisions, LinkHealth links) {
        this.decisions = decisions;
        this.links = links;
        decisions.follow(this::apply);
    }

    /** {@code until} is null for a drain that does not expire, {@code requested} for the node's default scope. */
    public CompletableFuture<Delivery> drain(
            String link, Origin origin, @Nullable Instant until, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        Edit edit = Edit.set(key(link), DRAINING, until);
        return decisions.change(decisions.scope(requested), origin, view -> List.of(edit));
    }

    public CompletableFuture<Delivery> clear(String link, Origin origin, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        OverrideScope scope = decisions.scope(requested);
        return decisions.change(scope, origin, view -> Edit.clearAll(List.of(key(link)), scope, view));
    }

    /** The decision that drains a link, if there is one. */
    public @Nullable Decision decision(String link) {
        return decisions.view().active(key(link));
    }

    private void apply(DecisionView view) {
        Set<String> next = view.active(KIND).stream()
                .filter(decision -> decision.value().equals(DRAINING))
                .map(decision -> decision.key().subject())
                .collect(Collectors.toUnmodifiableSet());
        if (!next.equals(applied)) {
            links.setDrained(next, link -> view.cause(key(link)));
            applied = next;
        }
    }

    private static RecordKey key(String link) {
        return KIND.key(link);
    }
}
