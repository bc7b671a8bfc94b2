package io.millrace.proxy.config;

import java.util.HashSet;
import java.util.Set;

/**
 * A match, with what happens to the requests that meet it.
 *
 * @param name null for a route without one
 */
public record RouteConfig(MatchConfig match, String name, ActionConfig action, Policies policies) {

    /** A route to one pool, without policies. */
    public RouteConfig(String host, String path, String pool) {
        this(MatchConfig.of(host, path), null, new ForwardConfig(pool), Policies.NONE);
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
        boolean exempt = listener.all().stream().anyMatch(policy -> policy.protects() && skips(policy));
        return exempt || action.protects() || policies.all().stream().anyMatch(PolicyConfig::protects);
    }

    /**
     * What can deny a request on this route, apart from rate limits. A request that has passed the checks of one route
     * would pass equal checks of another.
     */
    public Set<Object> checks(Policies listener) {
        Set<Object> checks = new HashSet<>();
        AuthConfig listenerAuth = listener.find(AuthConfig.class);
        if (listenerAuth != null && listenerAuth.protects() && !skipsListenerAuth()) {
            checks.add(AuthConfig.class);
        }
        if (action.protects()) {
            checks.add(action);
        }
        for (PolicyConfig policy : policies.all()) {
            if (policy instanceof AuthConfig.Basic basic) {
                checks.add(basic.users().path());
            } else if (policy instanceof AuthConfig.Forward) {
                // The service may decide by the path, so its verdict holds for this route only.
                checks.add(match);
            } else if (policy.protects() && !(policy instanceof RateLimitConfig)) {
                checks.add(policy);
            }
        }
        return Set.copyOf(checks);
    }

    /** Whether the route is exempt from this policy of its listener, because it sets the key to {@code off}. */
    public boolean skips(PolicyConfig ofListener) {
        return ofListener instanceof AuthConfig
                ? skipsListenerAuth()
                : policies.all().stream().anyMatch(own -> own instanceof PolicyOff off && off.cancels(ofListener));
    }

    /** Whether the route has {@code auth: off}. */
    public boolean skipsListenerAuth() {
        return policies.find(AuthConfig.Off.class) != null;
    }

    /** Its one pool; null for a route with another action. */
    public String pool() {
        return action instanceof ForwardConfig forward ? forward.pool() : null;
    }

    /** What it is called in logs and metrics: its name, or else its match, or else {@code *}. */
    public String label() {
        if (name != null) {
            return name;
        }
        String matched = match.label();
        return matched.isEmpty() ? "*" : matched;
    }

    RouteConfig withMatch(MatchConfig other) {
        return new RouteConfig(other, name, action, policies);
    }
}
