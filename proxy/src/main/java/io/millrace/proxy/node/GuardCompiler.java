package io.millrace.proxy.node;

import io.millrace.proxy.backend.pool.Pools;
import io.millrace.proxy.config.AuthConfig;
import io.millrace.proxy.config.PolicyConfig;
import io.millrace.proxy.config.RateLimitConfig;
import io.millrace.proxy.config.RouteAccessConfig;
import io.millrace.proxy.feature.policy.guard.AccessList;
import io.millrace.proxy.feature.policy.guard.BasicAuth;
import io.millrace.proxy.feature.policy.guard.ForwardAuth;
import io.millrace.proxy.feature.policy.guard.RateLimiter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.RequestFilter;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Compiles access lists, rate limits and authentication into request filters. */
@NullMarked
final class GuardCompiler {

    private GuardCompiler() {}

    /**
     * Null for any other policy.
     *
     * @param owner equal for the same listener or route in the next configuration
     */
    static @Nullable RequestFilter filter(PolicyConfig policy, Object owner, PolicyScope scope, Pools pools) {
        if (policy instanceof RouteAccessConfig access) {
            return new AccessList(access, scope);
        }
        if (policy instanceof RateLimitConfig limit) {
            return new RateLimiter(limit, owner, scope);
        }
        if (policy instanceof AuthConfig.Basic basic) {
            return new BasicAuth(basic, scope);
        }
        if (policy instanceof AuthConfig.Forward forward) {
            return new ForwardAuth(forward, pools.named(forward.pool()), scope);
        }
        return null;
    }

    /** A listener's filters for a route with {@code auth: off}. */
    static List<RequestFilter> withoutAuth(List<RequestFilter> filters) {
        return filters.stream()
                .filter(filter -> !(filter instanceof BasicAuth))
                .map(filter -> filter instanceof ForwardAuth forward ? forward.exempt() : filter)
                .toList();
    }

    /** A listener's filters for a route with {@code rate-limit: off}. */
    static List<RequestFilter> withoutRateLimit(List<RequestFilter> filters) {
        return filters.stream()
                .filter(filter -> !(filter instanceof RateLimiter))
                .toList();
    }
}
