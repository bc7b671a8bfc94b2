package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.manager.TrafficStatus;
import io.millrace.gtm.model.OverrideTarget;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.model.PoolRole;
import io.millrace.healthcheck.pool.AdminOverride.Origin;
import io.millrace.proxy.backend.health.Reachability;
import io.millrace.proxy.config.OverrideScope;
import io.millrace.proxy.control.decision.Decision;
import io.millrace.proxy.control.decision.DecisionRefusedException;
import io.millrace.proxy.control.decision.DecisionView;
import io.millrace.proxy.control.decision.Decisions;
import io.millrace.proxy.control.decision.Delivery;
import io.millrace.proxy.control.decision.Edit;
import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.control.decision.NodeConditions;
import io.millrace.proxy.control.decision.RecordKind;
import io.millrace.sessionsync.shared.SharedRecord.RecordKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The failback holds of DNS policies with {@code failback: manual}, and the operator's failback, as decisions.
 *
 * <p>Threading: the lock of {@link Decisions}, except for {@link Observer}.
 */
@NullMarked
public final class TrafficHolds {

    private static final Logger LOG = LoggerFactory.getLogger(TrafficHolds.class);

    /* Subject: SERVICE/POLICY. */
    private static final RecordKind HOLD = new RecordKind("dns-hold");

    /* Subject: SERVICE/POLICY, with an empty policy for all. It also ends hold-downs and holds without a record. */
    private static final RecordKind FAILBACK = new RecordKind("dns-failback");

    /** One pool can fail over more policies than there are records. The rest is left for operators. */
    private static final int MAX_ACTIVE = Decisions.MAX_ACTIVE * 3 / 4;

    private static final String FAILED_OVER = "the policy failed over, and failback is manual";

    private final Decisions decisions;
    private final NodeConditions peers;
    private final Reachability reachability;
    private final PolicyIndex index = new PolicyIndex();
    private final AtomicBoolean queued = new AtomicBoolean();

    /** Policies whose hold has begun or ended in the manager, and is not recorded yet. */
    private final Set<PolicyId> changed = ConcurrentHashMap.newKeySet();

    /** Released elsewhere while their default pools were still unavailable here, with the cause. */
    private final Map<PolicyId, String> releasing = new ConcurrentHashMap<>();

    private @Nullable TrafficManager manager;
    private @Nullable UnprovenHolds unproven;
    private Set<PolicyId> imposed = Set.of();
    private Set<Decision> failbacksDone = Set.of();

    public TrafficHolds(Decisions decisions, NodeConditions peers, Reachability reachability) {
        this.peers = peers;
        this.reachability = reachability;
        this.decisions = decisions;
        decisions.follow(this::apply);
    }

    /** Imposes the holds on this manager; null for none. Call it after each commit, before DNS answers. */
    public void attach(@Nullable TrafficManager next) {
        decisions.refreshAfter(() -> {
            if (next != null && !next.equals(manager)) {
                Observer observer = new Observer(next);
                next.listen(events -> observer.onStatus());
                failbacksDone = Set.copyOf(decisions.view().active(FAILBACK));
                // A monitoring agent on a machine that is cut off is no client.
                next.queries().ignore(resolver -> reachability.silence().silent() && reachability.isLocal(resolver));
                unproven = new UnprovenHolds(decisions, peers, next, reachability, index);
                unproven.takeOverHoldDowns();
            }
            manager = next;
            imposed = Set.of();
        });
    }

    /** Returns policies whose default pools are available again to those pools. */
    public CompletableFuture<Delivery> failBack(
            OverrideTarget.Policies target, Origin origin, @Nullable OverrideScope requested)
            throws DecisionRefusedException {
        OverrideScope scope = decisions.scope(requested);
        return decisions.change(scope, origin, view -> {
            List<Edit> edits = new ArrayList<>();
            for (PolicyId policy : waiting(target)) {
                Decision hold = view.active(key(policy));
                if (hold != null && scope == OverrideScope.NODE && hold.shared()) {
                    throw DecisionRefusedException.appliesToCluster("the failback hold");
                }
                if (hold != null) {
                    edits.add(Edit.clear(key(policy)));
                }
            }
            if (manager == null || !manager.failBack(target, origin)) {
                throw new DecisionRefusedException(
                        target
                                + " is not waiting for failback (expected: it failed over, and a default pool is available again)");
            }
            if (scope == OverrideScope.CLUSTER) {
                String subject = TrafficOverrides.subject(target.service(), target.policy());
                edits.add(Edit.signal(FAILBACK.key(subject), origin));
            }
            return edits;
        });
    }

    private List<PolicyId> waiting(OverrideTarget.Policies target) {
        return manager == null
                ? List.of()
                : manager.status().table().policies(target.service()).stream()
                        .filter(policy -> policy.available(PoolRole.DEFAULT))
                        .map(PolicyStatus::id)
                        .filter(id -> target.policy() == null || id.policy().equals(target.policy()))
                        .toList();
    }

    private void apply(DecisionView view) {
        TrafficManager attached = manager;
        if (attached == null) {
            return;
        }
        Set<PolicyId> recorded =
                view.active(HOLD).stream().map(TrafficHolds::policy).collect(Collectors.toSet());
        Set<PolicyId> added = new HashSet<>(recorded);
        added.removeAll(imposed);
        imposed.stream()
                .filter(policy -> !recorded.contains(policy))
                .forEach(policy -> releasing.put(policy, "failback by " + view.cause(key(policy))));
        imposed = recorded;
        if (!added.isEmpty()) {
            releasing.keySet().removeAll(added);
            attached.hold(added);
        }
        UnprovenHolds doubts = unproven;
        if (doubts != null) {
            view.active(HOLD).stream().filter(Decision::shared).forEach(hold -> doubts.onShared(policy(hold)));
        }
        release(attached);
        List<Decision> failbacks = view.active(FAILBACK);
        for (Decision failback : failbacks) {
            PolicyId id = policy(failback);
            var target = new OverrideTarget.Policies(id.service(), id.policy().isEmpty() ? null : id.policy());
            if (!failbacksDone.contains(failback) && waiting(target).stream().noneMatch(recorded::contains)) {
                attached.failBack(target, failback.origin());
            }
        }
        failbacksDone = Set.copyOf(failbacks);
    }

    private void release(TrafficManager attached) {
        TrafficStatus status = attached.status();
        releasing.keySet().retainAll(status.holds());
        Map<PolicyId, String> due = new HashMap<>(releasing);
        due.keySet().removeIf(id -> {
            PolicyStatus policy = index.find(status, id);
            return policy == null || !policy.available(PoolRole.DEFAULT);
        });
        if (!due.isEmpty()) {
            releasing.keySet().removeAll(due.keySet());
            attached.release(due);
        }
    }

    /** Writes the holds that have begun or ended here. A policy that a reload removed keeps its record. */
    private void record() {
        TrafficManager attached = manager;
        UnprovenHolds doubts = unproven;
        if (attached == null || doubts == null) {
            return;
        }
        release(attached);
        List<PolicyId> policies = List.copyOf(changed);
        policies.forEach(changed::remove);
        TrafficStatus status = attached.status();
        DecisionView view = decisions.view();
        boolean voted = !decisions.inCluster() || peers.presence().complete();
        List<PolicyId> begun = new ArrayList<>();
        List<PolicyId> unused = new ArrayList<>();
        List<PolicyId> ended = new ArrayList<>();
        for (PolicyId id : policies) {
            PolicyStatus policy = index.find(status, id);
            Decision recorded = view.active(key(id));
            boolean held = status.holds().contains(id);
            doubts.remove(id);
            if (policy == null || releasing.containsKey(id)) {
                continue;
            }
            if (held && (recorded == null ? !voted : recorded.unused())) {
                doubts.add(id, PoolRole.DEFAULT);
            }
            if (held && recorded == null) {
                (voted ? begun : unused).add(id);
            } else if (!held && recorded != null) {
                if (!voted && recorded.shared() && !policy.available(PoolRole.BACKUP)) {
                    doubts.add(id, PoolRole.BACKUP);
                } else {
                    ended.add(id);
                }
            }
        }
        writeEnds(ended);
        writeHolds(scope(), decisions.automatic(FAILED_OVER), begun, status);
        writeHolds(OverrideScope.NODE, decisions.unused(FAILED_OVER), unused, status);
    }

    /**
     * Settles the holds that began or ended while a peer was missing, and takes over hold-downs. Call it several times a
     * second, under the lock of the decisions. Returns the holds for this node's {@link NodeCondition}.
     */
    public Map<Long, NodeCondition.PolicyHold> review() {
        TrafficManager attached = manager;
        UnprovenHolds doubts = unproven;
        if (attached == null || doubts == null) {
            return Map.of();
        }
        record();
        doubts.takeOverHoldDowns();
        UnprovenHolds.Outcome outcome = doubts.review();
        writeHolds(scope(), decisions.automatic(FAILED_OVER), outcome.begun(), attached.status());
        writeEnds(outcome.ended());
        writeEnds(outcome.dropped());
        return doubts.report();
    }

    /** What follows from an override of this node alone must not change the answers of the others. */
    private OverrideScope scope() {
        return TrafficOverrides.anyLocal(decisions.view()) ? OverrideScope.NODE : decisions.defaultScope();
    }

    private void writeHolds(OverrideScope scope, Origin origin, List<PolicyId> policies, TrafficStatus status) {
        List<Edit> edits = new ArrayList<>();
        for (PolicyId id : policies) {
            PolicyStatus policy = index.find(status, id);
            if (policy != null && policy.policy().manualFailback() && decisions.keepsHolds()) {
                edits.add(Edit.set(key(id), "backup", null));
            }
        }
        long replaced = edits.stream()
                .filter(edit -> decisions.view().active(edit.key()) != null)
                .count();
        int room = (int) Math.max(0, MAX_ACTIVE - decisions.view().active().size() + replaced);
        if (edits.size() > room) {
            LOG.warn("{} failback holds of DNS policies are neither shared nor stored: too many", edits.size() - room);
        }
        decisions.write(scope, origin, edits.subList(0, Math.min(room, edits.size())));
    }

    /** The end of an unused hold stays on this node, where it cannot end the hold of a peer. */
    private void writeEnds(List<PolicyId> policies) {
        Map<Boolean, List<Edit>> byUnused = policies.stream()
                .map(id -> decisions.view().active(key(id)))
                .filter(Objects::nonNull)
                .collect(Collectors.partitioningBy(
                        Decision::unused, Collectors.mapping(hold -> Edit.clear(hold.key()), Collectors.toList())));
        byUnused.forEach((unused, edits) -> decisions.write(
                unused ? OverrideScope.NODE : scope(),
                decisions.automatic("the policy uses its default pools again"),
                edits));
    }

    private static PolicyId policy(Decision decision) {
        String[] parts = decision.key().subject().split("/", 2);
        return new PolicyId(parts[0], parts.length < 2 ? "" : parts[1]);
    }

    private static RecordKey key(PolicyId policy) {
        return HOLD.key(TrafficOverrides.subject(policy.service(), policy.policy()));
    }

    /** Notices changes of a manager's holds, on the health loop. */
    private final class Observer {
        private final TrafficManager observed;
        private Set<PolicyId> before = Set.of();

        Observer(TrafficManager observed) {
            this.observed = observed;
        }

        void onStatus() {
            Set<PolicyId> now = observed.status().holds();
            now.stream().filter(policy -> !before.contains(policy)).forEach(changed::add);
            before.stream().filter(policy -> !now.contains(policy)).forEach(changed::add);
            before = now;
            if (!changed.isEmpty() || !releasing.isEmpty()) {
                decisions.executeOnce(queued, TrafficHolds.this::record);
            }
        }
    }
}
