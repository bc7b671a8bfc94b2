package io.millrace.proxy.feature.policy.buffering;

import io.millrace.proxy.config.policy.ActionConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.traffic.policy.PolicyContext;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.RoutePlan;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Links the versions of a route that differ only in their action. An upload holds no endpoint, so after a switch to
 * another pool the old one looks idle, and may be stopped before the upload ends.
 *
 * <p>Threading: the thread that applies a configuration.
 */
@NullMarked
final class RouteVersions {
    private final AtomicReference<RoutePlan> latest = new AtomicReference<>();
    private @Nullable PolicyScope claimedIn;

    /** Of equal routes in one configuration, only the first gets requests, and so only it is linked. */
    static AtomicReference<RoutePlan> latest(PolicyContext context) {
        Policies own = Objects.requireNonNull(context.route()).policies();
        List<List<Object>> policies = Stream.concat(
                        own.inheritedFrom(context.listenerPolicies()).values().stream(), own.all().stream())
                .filter(policy -> !(policy instanceof ActionConfig))
                .map(policy -> List.of(
                        policy.describe(),
                        policy.requestEdits(),
                        policy.protects() ? policy.check(context.match()) : ""))
                .toList();
        RouteVersions versions =
                context.scope().keep(List.of(context.match(), policies), RouteVersions.class, RouteVersions::new);
        if (versions.claimedIn == context.scope()) {
            return new AtomicReference<>();
        }
        versions.claimedIn = context.scope();
        return versions.latest;
    }
}
