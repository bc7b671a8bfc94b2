package io.millrace.proxy.feature.cache;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.Policies;
import io.millrace.proxy.config.policy.PolicyConfig;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.value.Sha256;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The IDs under which routes store responses. An ID changes only with the route's match, request header edits or
 * {@code bypass}, so entries survive other reloads, and an upgrade. The pool and the rewritten URL are in each entry's
 * scope.
 */
@NullMarked
final class RouteIds {

    private RouteIds() {}

    /** All routes with a cache, by their IDs. */
    static Map<String, CachedRoute> of(Config config) {
        Map<String, CachedRoute> routes = new HashMap<>();
        CacheSpec type = Extensions.of(CacheSpec.class).get(0);
        for (ListenerConfig listener : config.listeners()) {
            for (RouteConfig route : listener.routes()) {
                CacheConfig cache = route.policies().mergedWith(listener.policies(), type);
                if (cache != null) {
                    routes.putIfAbsent(
                            of(listener.name(), listener.policies(), route, cache), CachedRoute.of(listener, route));
                }
            }
        }
        return routes;
    }

    /** The listener's policies that apply to a route, and then its own. */
    static List<PolicyConfig> policies(Policies ofListener, RouteConfig route) {
        return Stream.concat(
                        route.policies().inheritedFrom(ofListener).values().stream(), route.policies().all().stream())
                .toList();
    }

    static String of(String listener, Policies ofListener, RouteConfig route, CacheConfig cache) {
        List<String> edits = policies(ofListener, route).stream()
                .map(PolicyConfig::requestEdits)
                .filter(text -> !text.isEmpty())
                .toList();
        String bypass = cache.bypass().isEmpty() ? "" : "\n" + MatchText.of(cache.bypass());
        // Stored IDs have these two conditions only where the match uses one.
        String match = MatchText.of(route.match()).replace(", raw=[], file=null", "");
        byte[] text = (listener + "\n" + match + "\n" + edits + bypass).getBytes(UTF_8);
        return Sha256.hex(text).substring(0, 32);
    }
}
