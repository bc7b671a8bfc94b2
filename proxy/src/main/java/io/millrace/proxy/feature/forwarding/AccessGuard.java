package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.AccessConfig;
import io.millrace.proxy.feature.forwarding.ForwardingConfig.Binding;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The order in which the access list and the endpoints of a service are written. An endpoint enters the table only
 * behind the list of its configuration, and that list stays until the endpoint has left. Any write may be the last.
 *
 * <p>Threading: both forwarding threads.
 */
@NullMarked
final class AccessGuard {
    private final Steering steering;
    private final Supplier<Forwarder.@Nullable Wanted> wanted;

    /** The settings of the rules that this process has installed. */
    private @Nullable Binding enforced;

    /** The settings of the rules that may replace those at any moment. */
    private @Nullable Binding loading;

    /** Settings whose list protects all the endpoints in the table; null if that list is unknown. */
    private @Nullable Binding steered;

    AccessGuard(Steering steering, Supplier<Forwarder.@Nullable Wanted> wanted) {
        this.steering = steering;
        this.wanted = wanted;
    }

    /** Starts from what the table holds. That must not change between a check and its write. */
    synchronized void attach() throws IOException {
        steering.attach();
    }

    /** Applies the latest health decision, unless its endpoints must wait for their access list. */
    synchronized void steer() throws IOException {
        // Read under the lock, so that an older version never overwrites a newer one.
        Forwarder.Wanted next = wanted.get();
        if (next == null || needsRulesFirst(next.binding())) {
            return;
        }
        Binding before = steered;
        // A failed write can leave the endpoints of both.
        steered = before != null && sameAccess(before, next.binding()) ? before : null;
        steering.follow(next.pool());
        boolean switched = !next.binding().equals(before) && steering.decided() && !steering.leadsOutside(next.pool());
        steered = switched ? next.binding() : before;
    }

    synchronized boolean knowsRules() {
        return enforced != null;
    }

    /** Whether new endpoints could get clients that only the rules in the kernel allow. */
    synchronized boolean needsRulesFirst(Binding next) {
        return steering.decided()
                && (enforced == null || !protects(enforced, next) || (loading != null && !protects(loading, next)));
    }

    /** Returns the list that the new rules must apply besides their own; null for none. */
    synchronized @Nullable AccessConfig beginLoad(@Nullable Binding binding, Policy policy) {
        loading = binding;
        if (binding == null || policy.retired()) {
            return null;
        }
        if (steered != null) {
            return sameAccess(steered, binding) ? null : steered.listener().access();
        }
        Forwarder.Wanted next = wanted.get();
        return next != null && sameAccess(next.binding(), binding) && !steering.leadsOutside(next.pool())
                ? null
                : Policy.UNKNOWN_ACCESS;
    }

    synchronized void endLoad(boolean inKernel) {
        enforced = inKernel ? loading : enforced;
        loading = null;
    }

    private boolean protects(Binding rules, Binding next) {
        Forwarder.Wanted latest = wanted.get();
        return sameAccess(rules, next)
                || (rules.pool().equals(next.pool()) && (latest == null || !steering.leadsOutside(latest.pool())));
    }

    private static boolean sameAccess(Binding one, Binding other) {
        return Objects.equals(one.listener().access(), other.listener().access());
    }
}
