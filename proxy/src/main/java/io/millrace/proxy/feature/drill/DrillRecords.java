package io.millrace.proxy.feature.drill;

import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.DecisionView;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.control.decision.Edit;
import io.millrace.proxy.control.decision.RecordKind;
import io.millrace.sessionsync.shared.SharedRecord;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import io.millrace.sessionsync.shared.SharedState.Confirmation;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The leases of drills, as decisions. In a cluster they always apply to all nodes.
 *
 * <p>A lease's text may need several records, and counts only when all of them are here. Its id is never used again,
 * so the tombstones that end it win over every stale copy.
 */
@NullMarked
public final class DrillRecords {

    /* Subject: ID/PART/PARTS, where PART counts from 1. */
    private static final RecordKind KIND = new RecordKind("drill");
    private static final Pattern FIRST_PART = Pattern.compile("([0-9a-f-]{1,40})/1/([1-9][0-9]{0,2})");

    /** A complete lease. {@code decision} is its first record. */
    public record Lease(String id, String text, Decision decision, int parts) {}

    private final Decisions decisions;

    public DrillRecords(Decisions decisions) {
        this.decisions = decisions;
    }

    /** The name of this node. */
    public String node() {
        return decisions.node();
    }

    public boolean inCluster() {
        return decisions.inCluster();
    }

    /** The other nodes that were seen lately, each with whether it can be reached now. */
    public SortedMap<String, Boolean> otherNodes() {
        SortedMap<String, Boolean> reachable = new TreeMap<>();
        decisions
                .shared()
                .confirmations(List.of())
                .forEach((name, state) -> reachable.put(name, state != Confirmation.UNREACHABLE));
        return reachable;
    }

    /** Hands the active leases, oldest first, to {@code follower} after every change, under the lock of the decisions. */
    public void follow(Consumer<List<Lease>> follower) {
        decisions.follow(view -> follower.accept(leases(view)));
    }

    private static List<Lease> leases(DecisionView view) {
        List<Lease> leases = new ArrayList<>();
        for (Decision decision : view.active(KIND)) {
            Matcher first = FIRST_PART.matcher(decision.key().subject());
            if (first.matches()) {
                int parts = Integer.parseInt(first.group(2));
                String text = join(keys(first.group(1), parts), view);
                if (text != null) {
                    leases.add(new Lease(first.group(1), text, decision, parts));
                }
            }
        }
        return leases;
    }

    private static @Nullable String join(List<RecordKey> keys, DecisionView view) {
        StringBuilder text = new StringBuilder();
        for (RecordKey key : keys) {
            Decision part = view.active(key);
            if (part == null) {
                return null;
            }
            text.append(part.value());
        }
        return text.toString();
    }

    private static List<RecordKey> keys(String id, int parts) {
        List<RecordKey> keys = new ArrayList<>();
        for (int part = 1; part <= parts; part++) {
            keys.add(KIND.key(id + "/" + part + "/" + parts));
        }
        return keys;
    }

    /**
     * Writes a lease.
     *
     * @param until null if it does not expire
     * @param conflict is asked under the lock, and returns why the lease must be refused, or null
     */
    public CompletableFuture<Delivery> start(
            String id, String text, Origin origin, @Nullable Instant until, Supplier<@Nullable String> conflict)
            throws DecisionRefusedException {
        int size = SharedRecord.MAX_CHARS;
        List<Edit> edits = new ArrayList<>();
        for (RecordKey key : keys(id, (text.length() + size - 1) / size)) {
            int start = edits.size() * size;
            edits.add(Edit.set(key, text.substring(start, Math.min(text.length(), start + size)), until));
        }
        return decisions.change(decisions.inCluster() ? OverrideScope.CLUSTER : OverrideScope.NODE, origin, view -> {
            String why = conflict.get();
            if (why != null) {
                throw new DecisionRefusedException(why);
            }
            return edits;
        });
    }

    /** Ends a lease for an operator. Refuses one that has ended already. */
    public CompletableFuture<Delivery> stop(Lease lease, Origin origin) throws DecisionRefusedException {
        return decisions.change(lease.decision().scope(), origin, view -> {
            if (view.active(lease.decision().key()) == null) {
                throw new DecisionRefusedException("the drill has ended already");
            }
            return tombstones(lease);
        });
    }

    /** Ends a lease, even an expired one, unless it has a tombstone. Not to be called by a follower. */
    public void end(Lease lease, Origin origin) {
        if (tombstone(lease) == null) {
            decisions.write(lease.decision().scope(), origin, tombstones(lease));
        }
    }

    private static List<Edit> tombstones(Lease lease) {
        return keys(lease.id(), lease.parts()).stream().map(Edit::clear).toList();
    }

    /** What has ended a lease; null if it is active or has expired. */
    public @Nullable Decision tombstone(Lease lease) {
        DecisionView view = decisions.view();
        for (RecordKey key : keys(lease.id(), lease.parts())) {
            Decision last = view.lastChange(key);
            if (last != null && last.record().value() == null) {
                return last;
            }
        }
        return null;
    }

    /** Runs a task under the lock, and waits for it. */
    public void locked(Runnable task) {
        decisions.refreshAfter(task);
    }

    /** Runs a task under the lock on the decisions thread, after a delay on the monotonic clock. */
    public Future<?> schedule(Runnable task, long delayNanos) {
        return decisions.schedule(task, delayNanos);
    }

    /** The same without a delay. */
    public void execute(Runnable task) {
        decisions.execute(task);
    }
}
