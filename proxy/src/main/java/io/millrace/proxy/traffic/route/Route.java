package io.millrace.proxy.traffic.route;

import static java.util.Objects.requireNonNull;

import com.google.re2j.Pattern;
import java.util.Set;
import java.util.function.Predicate;

/**
 * One way to a target: requests for {@code host} and {@code path} go to {@code target}.
 *
 * @param host {@code null} for any; {@code api.example.com} for that one; {@code *.example.com} for every name below
 *     example.com but not for it; {@code [::1]} for an IPv6 literal. Without a port; ASCII, in any case.
 * @param path {@code null} for any, also for none; {@code /v1} or {@code /v1/} for /v1, /v1/ and everything below, but not
 *     for /v1x; {@code =/v1} for exactly that one
 * @param pathRegex searched for in the path, instead of {@code path}; {@code null} for none
 * @param condition what else the request must meet; {@code null} for nothing
 * @param aliasCondition the condition under the other readings of the paths that a guarded route takes, or that an open
 *     one excludes; {@code null} if they have none
 * @param rank a lower one wins over any host and path: rising with the position in file order, else 0 unless others come first
 * @param guarded whether the route is protected, so that no other spelling of a path may lead around it
 * @param checks what can deny a request on this route. Equal ones deny the same requests
 * @param pageChecks those that also hold for a file of this route that another one serves as an index or fallback
 * @param scope what its guards cover, and what it is exempt from; {@code null} if all routes of its table have none
 * @param target what a match answers, not {@code null}
 */
public record Route<T>(
        String host,
        String path,
        Pattern pathRegex,
        Predicate<RouteRequest> condition,
        Predicate<RouteRequest> aliasCondition,
        int rank,
        boolean guarded,
        Set<?> checks,
        Set<?> pageChecks,
        RouteScope scope,
        T target) {

    public Route(String host, String path, T target) {
        this(host, path, null, null, null, 0, false, Set.of(), Set.of(), null, target);
    }

    public Route<T> withRank(int next) {
        return next == rank
                ? this
                : new Route<>(
                        host,
                        path,
                        pathRegex,
                        condition,
                        aliasCondition,
                        next,
                        guarded,
                        checks,
                        pageChecks,
                        scope,
                        target);
    }

    Route<T> withChecks(Set<?> others, Set<?> otherPageChecks) {
        return new Route<>(
                host,
                path,
                pathRegex,
                condition,
                aliasCondition,
                rank,
                guarded,
                others,
                otherPageChecks,
                scope,
                target);
    }

    public Route {
        requireNonNull(target, "target");
        if (host != null && !Hosts.isPattern(host)) {
            throw new IllegalArgumentException(
                    "host: \"" + host + "\" (expected: a host name without port, or *. before one)");
        }
        if (path != null && !Paths.isPattern(path)) {
            throw new IllegalArgumentException("path: \"" + path + "\" (expected: /prefix or =/exact)");
        }
    }
}
