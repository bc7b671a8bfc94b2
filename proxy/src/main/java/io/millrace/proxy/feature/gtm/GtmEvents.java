package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.manager.TrafficEvent;
import io.millrace.gtm.manager.TrafficManager;
import io.millrace.gtm.manager.TrafficStatus;
import io.millrace.gtm.model.PoolRole;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Change;
import io.millrace.healthcheck.event.Journal;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes the traffic manager's changes to the node's journal. They have the same kinds as the balancer's events, so that
 * one alarm covers both; their pool is {@code gtm:} plus the name of the address pool or service.
 */
@NullMarked
final class GtmEvents {

    /** One failed pool can switch 10,000 policies, whose events would push their own cause out of the journal. */
    static final int MAX_POLICY_EVENTS = 100;

    private static final String PREFIX = "gtm:";

    /** The pool of an event that concerns several address pools or services. */
    private static final String SEVERAL = PREFIX + "*";

    private static final String POLICY = "policy ";
    private static final String MORE_POLICIES = "more policies";

    private GtmEvents() {}

    /** Records the events of one update. Threading: the health thread. */
    static void record(List<TrafficEvent> events, Journal journal, long nowNanos) {
        Map<Kind, List<TrafficEvent>> ofPolicies = new EnumMap<>(Kind.class);
        for (TrafficEvent event : events) {
            Kind kind = kindOf(event.kind());
            String subject = event.subject();
            if (isOfPolicy(kind)) {
                List<TrafficEvent> ofKind = ofPolicies.computeIfAbsent(kind, unused -> new ArrayList<>());
                ofKind.add(event);
                if (ofKind.size() > MAX_POLICY_EVENTS) {
                    continue;
                }
                subject = POLICY + subject;
            }
            String pool = event.group().isEmpty() ? SEVERAL : PREFIX + event.group();
            journal.record(
                    change(event, pool, subject.equals(event.group()) ? pool : subject, event.causes()), nowNanos);
        }
        for (List<TrafficEvent> ofKind : ofPolicies.values()) {
            if (ofKind.size() > MAX_POLICY_EVENTS) {
                TrafficEvent first = ofKind.get(MAX_POLICY_EVENTS);
                List<String> causes = new ArrayList<>(first.causes());
                causes.add(
                        0,
                        (ofKind.size() - MAX_POLICY_EVENTS) + " more policies changed, such as " + first.subject()
                                + " of " + first.group());
                journal.record(change(first, SEVERAL, MORE_POLICIES, causes), nowNanos);
            }
        }
    }

    private static Change change(TrafficEvent event, String pool, String subject, List<String> causes) {
        return new Change(
                kindOf(event.kind()),
                pool,
                subject,
                event.before(),
                event.after(),
                causes.stream()
                        .map(words -> new Cause(Cause.NO_TRANSITION, words, event.drill()))
                        .toList(),
                Times.UNKNOWN);
    }

    private static Kind kindOf(TrafficEvent.Kind kind) {
        return switch (kind) {
            case ADDRESS_UP -> Kind.ENDPOINT_UP;
            case ADDRESS_DOWN -> Kind.ENDPOINT_DOWN;
            case ADDRESS_DEGRADED -> Kind.ENDPOINT_DEGRADED;
            case POOL_AVAILABLE -> Kind.POOL_BACK;
            case POOL_UNAVAILABLE -> Kind.POOL_EMPTY;
            case FAILOVER -> Kind.FAILOVER;
            case FAILBACK -> Kind.FAILBACK_DONE;
            case ALL_DOWN -> Kind.PANIC_ENTERED;
            case RECOVERED -> Kind.PANIC_LEFT;
            case OVERRIDE_SET, OVERRIDE_ENDED -> Kind.ADMIN_CHANGED;
            case GEOIP_RELOADED -> Kind.GEOIP_RELOADED;
            case GEOIP_FAILED -> Kind.GEOIP_FAILED;
            case CHECK_BLOCKED -> Kind.CHECK_BLOCKED;
            case CHECK_RESUMED -> Kind.CHECK_RESUMED;
        };
    }

    private static boolean isOfPolicy(Kind kind) {
        return kind == Kind.FAILOVER
                || kind == Kind.FAILBACK_DONE
                || kind == Kind.PANIC_ENTERED
                || kind == Kind.PANIC_LEFT;
    }

    /** Whether {@code event} was recorded here and its problem still exists. Alertmanager alerts resolve when it does not. */
    static boolean isOpen(Transition event, TrafficManager manager) {
        if (!event.pool().startsWith(PREFIX)) {
            return false;
        }
        TrafficStatus status = manager.status();
        String name = event.pool().substring(PREFIX.length());
        AddressPoolStatus pool = status.table().pool(name);
        Stream<PolicyStatus> policies = event.pool().equals(SEVERAL)
                ? status.table().policies().stream()
                : status.table().policies(name).stream()
                        .filter(policy ->
                                event.subject().equals(POLICY + policy.id().policy()));
        return switch (event.kind()) {
            case ENDPOINT_DOWN -> hasHealth(pool, event.subject(), Health.DOWN);
            case ENDPOINT_DEGRADED -> hasHealth(pool, event.subject(), Health.DEGRADED);
            case POOL_EMPTY -> pool != null && !pool.available();
            case FAILOVER ->
                policies.anyMatch(
                        policy -> policy.role() == PoolRole.BACKUP || policy.reason() == PolicyStatus.Reason.ALL_DOWN);
            case PANIC_ENTERED ->
                policies.anyMatch(policy -> !policy.available(PoolRole.DEFAULT) && !policy.available(PoolRole.BACKUP));
            case CHECK_BLOCKED -> manager.blockedChecks().containsKey(name);
            case GEOIP_FAILED ->
                status.geoFiles().stream()
                        .anyMatch(file ->
                                file.problem() != null && file.path().toString().equals(event.subject()));
            default -> false;
        };
    }

    private static boolean hasHealth(@Nullable AddressPoolStatus pool, String address, Health health) {
        return pool != null
                && pool.addresses().stream()
                        .anyMatch(each -> each.verdict().health() == health
                                && each.address().text().equals(address));
    }
}
