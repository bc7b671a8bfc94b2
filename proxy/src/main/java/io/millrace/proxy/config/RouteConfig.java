package io.millrace.proxy.config;

import io.millrace.proxy.config.policy.ActionConfig;
import io.millrace.proxy.config.policy.ForwardConfig;
import io.millrace.proxy.config.policy.MatchConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A match, with what happens to the requests that meet it.
 *
 * @param name null for a route without one
 * @param pool null for a route with another action, which is then the first of its policies
 */
public record RouteConfig(MatchConfig match, String name, String pool, Policies policies) {

    /** A route to one pool, without policies. */
    public RouteConfig(String host, String path, String pool) {
        this(MatchConfig.of(host, path), null, pool, Policies.NONE);
    }

    /** Its hosts as one text; null for any. */
    public String host() {
        return match.hosts().isEmpty() ? null : String.join(",", match.hosts());
    }

    /** Its paths as one text, with {@code ~} before a regular expression; null for any. */
    public String path() {
        return match.pathText().isEmpty() ? null : match.pathText();
    }

    /**
     * Whether a request could gain something by reaching a backend through another route. The policies of the listener
     * apply on every route, so they count only where this route is exempt from them.
     */
    public boolean isProtected(Policies listener) {
        if (policies.byType().isEmpty()) {
            return false;
        }
        return policies.all().stream().anyMatch(PolicyConfig::protects) || isExempt(listener);
    }

    /** Whether it skips a guard of the listener. */
    public boolean isExempt(Policies listener) {
        return !policies.byType().isEmpty()
                && listener.byType().entrySet().stream()
                        .anyMatch(policy -> policy.getValue().protects() && policies.overrides(policy.getKey()));
    }

    /**
     * What can deny a request on this route, apart from rate limits. A request that has passed the checks of one route
     * would pass equal checks of another.
     */
    public Set<Object> checks(Policies listener) {
        Set<Object> checks = new HashSet<>();
        policies.inheritedFrom(listener).forEach((type, policy) -> {
            if (isCheck(policy)) {
                checks.add(type);
            }
        });
        for (PolicyConfig policy : policies.all()) {
            if (isCheck(policy)) {
                checks.add(policy.check(match));
            }
        }
        return Set.copyOf(checks);
    }

    /**
     * The checks that also hold when another route serves a file of this one as an index or fallback. The listener's are
     * left out: the other route has them too, or is exempt on purpose.
     */
    public Set<Object> pageChecks() {
        if (policies.byType().isEmpty()) {
            return Set.of();
        }
        return policies.all().stream()
                .filter(RouteConfig::isCheck)
                .map(policy -> policy.pageCheck(match))
                .filter(Objects::nonNull)
                .collect(Collectors.toUnmodifiableSet());
    }

    private static boolean isCheck(PolicyConfig policy) {
        return policy.protects() && policy.protection() != PolicyConfig.Protection.RATE_LIMIT;
    }

    public ActionConfig action() {
        return pool == null ? (ActionConfig) policies.all().iterator().next() : new ForwardConfig(pool);
    }

    /** What it is called in logs and metrics: its name, or else its match, or else {@code *}. */
    public String label() {
        if (name != null) {
            return name;
        }
        String matched = match.label();
        return matched.isEmpty() ? "*" : matched;
    }

    public RouteConfig withMatch(MatchConfig other) {
        return new RouteConfig(other, name, pool, policies);
    }
}
