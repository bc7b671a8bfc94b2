package io.millrace.proxy.feature.drill.report;

import io.millrace.gtm.answer.AddressStatus;
import io.millrace.gtm.answer.AnswerSet;
import io.millrace.gtm.answer.AnswerTable;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.manager.TrafficStatus;
import io.millrace.gtm.model.GtmService;
import io.millrace.gtm.model.PolicyId;
import io.millrace.gtm.zone.ServiceQuery;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Times when the DNS policies of one node stop and resume answering with the failed address pools. Not thread-safe. */
@NullMarked
final class DnsWatch {
    /** More policies are timed together, as one last entry. */
    private static final int MAX_LISTED = 50;

    private static final int MAX_ADDRESSES = 4;

    private final Set<String> failedPools;
    private final List<Watched> watched = new ArrayList<>();
    private @Nullable AnswerTable table;

    private static final class Watched {
        final PolicyId id;
        final int ttlSeconds;
        final List<String> before;
        List<String> during;

        @Nullable
        Long changeMillis;

        @Nullable
        Long returnMillis;

        Watched(PolicyStatus policy, int ttlSeconds) {
            this.id = policy.id();
            this.ttlSeconds = ttlSeconds;
            this.before = addresses(policy);
            this.during = before;
        }

        Watched(DnsChange saved) {
            this.id = new PolicyId(saved.service(), saved.policy());
            this.ttlSeconds = saved.ttlSeconds();
            this.before = saved.before();
            this.during = saved.during();
            this.changeMillis = saved.changeMillis();
            this.returnMillis = saved.returnMillis();
        }

        DnsChange change() {
            return new DnsChange(id.service(), id.policy(), ttlSeconds, changeMillis, returnMillis, before, during);
        }
    }

    /** Watches the policies that answer with one of the pools now. */
    DnsWatch(List<String> failedPools, @Nullable TrafficStatus before) {
        this.failedPools = Set.copyOf(failedPools);
        if (before == null || failedPools.isEmpty()) {
            return;
        }
        for (GtmService service : before.services()) {
            before.table().policies(service.name()).stream()
                    .filter(this::answersWithTarget)
                    .forEach(policy -> watched.add(new Watched(policy, service.ttlSeconds())));
        }
    }

    List<DnsChange> save() {
        return watched.stream().map(Watched::change).toList();
    }

    void restore(List<DnsChange> saved) {
        saved.forEach(change -> watched.add(new Watched(change)));
    }

    /** {@code millis} counts from the start of the drill, also after the rollback. */
    void update(@Nullable TrafficStatus status, long millis, boolean rolledBack) {
        if (status == null || failedPools.isEmpty() || status.table().equals(table)) {
            return;
        }
        AnswerTable current = status.table();
        table = current;
        for (Watched each : watched) {
            current.policies(each.id.service()).stream()
                    .filter(policy -> policy.id().equals(each.id))
                    .forEach(policy -> update(each, policy, millis, rolledBack));
        }
    }

    private void update(Watched each, PolicyStatus policy, long millis, boolean rolledBack) {
        boolean atTarget = answersWithTarget(policy);
        if (rolledBack) {
            if (atTarget && each.changeMillis != null && each.returnMillis == null) {
                each.returnMillis = millis;
            }
            return;
        }
        each.during = addresses(policy);
        if (atTarget) {
            each.changeMillis = null;
        } else if (each.changeMillis == null) {
            each.changeMillis = millis;
        }
    }

    /** Whether every address of the failed pools is out of service. */
    boolean detected() {
        AnswerTable current = table;
        return current == null
                || failedPools.stream()
                        .map(current::pool)
                        .filter(Objects::nonNull)
                        .flatMap(pool -> pool.addresses().stream())
                        .allMatch(address -> address.state() != AddressStatus.State.AVAILABLE);
    }

    boolean returned() {
        return watched.stream().allMatch(each -> each.changeMillis == null || each.returnMillis != null);
    }

    List<DnsChange> changes() {
        List<DnsChange> changes = new ArrayList<>();
        for (DnsChange change : save()) {
            if (changes.size() <= MAX_LISTED) {
                changes.add(change);
            } else {
                DnsChange others = changes.get(MAX_LISTED).slowest(change);
                changes.set(
                        MAX_LISTED,
                        new DnsChange(
                                "(others)",
                                "",
                                others.ttlSeconds(),
                                others.changeMillis(),
                                others.returnMillis(),
                                List.of(),
                                List.of()));
            }
        }
        return changes;
    }

    private boolean answersWithTarget(PolicyStatus policy) {
        return members(policy)
                .anyMatch(member -> failedPools.contains(member.pool().name()));
    }

    private static List<String> addresses(PolicyStatus policy) {
        List<String> all = members(policy)
                .map(member -> member.address().text())
                .distinct()
                .toList();
        return all.size() <= MAX_ADDRESSES
                ? all
                : Stream.concat(all.stream().limit(MAX_ADDRESSES), Stream.of("..."))
                        .toList();
    }

    private static Stream<AnswerSet.Member> members(PolicyStatus policy) {
        return Stream.of(ServiceQuery.Type.A, ServiceQuery.Type.AAAA)
                .flatMap(type -> policy.answers(type).members().stream());
    }
}
