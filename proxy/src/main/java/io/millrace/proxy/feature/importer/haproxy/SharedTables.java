package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The placement of rate limits. HAProxy counts all users of a stick table together, and Millrace each route and listener
 * alone. A limit that routes share moves to their listener, and a table that still has two counts is refused.
 */
@NullMarked
final class SharedTables {
    private static final String KEY = "rate-limit";

    /** The {@code rate-limit} of a draft route or listener. */
    record Limit(String table, Object by, String rate) {}

    private record Count(String table, Object by) {}

    private final Translation out;
    private final Set<Count> counts = new HashSet<>();

    SharedTables(Translation out) {
        this.out = out;
    }

    /** A route with a limit of its own cannot skip the listener's, so all limited routes must agree. */
    static void moveToListener(List<DraftRoute> routes, Mapping listener) {
        List<Mapping> limited = routes.stream()
                .map(DraftRoute::body)
                .filter(body -> body.has(KEY))
                .toList();
        if (limited.size() > 1
                && limited.stream().map(body -> body.get(KEY)).distinct().count() == 1) {
            listener.put(KEY, limited.get(0).get(KEY));
            routes.forEach(route -> route.body().put(KEY, route.body().has(KEY) ? null : "off"));
        }
    }

    /** A copy of the keys of a listener or route, with the policy in place of each {@link Limit}. */
    Mapping write(Mapping keys, Directive frontend) {
        Mapping written = new Mapping().putAll(keys);
        if (keys.get(KEY) instanceof Limit limit) {
            written.put(
                    KEY,
                    Mapping.of("by", limit.by().equals("source") ? null : limit.by())
                            .put("rate", limit.rate()));
            if (ListenerRouting.serves(keys) && !counts.add(new Count(limit.table(), limit.by()))) {
                out.refusedGuard(
                        frontend,
                        "routes or listeners that share a stick table would each count alone;"
                                + " divide the rate-limit between them");
            }
        }
        if (keys.get("routes") instanceof List<?> routes) {
            written.put(
                    "routes",
                    routes.stream()
                            .map(route -> write((Mapping) route, frontend))
                            .toList());
        }
        return written;
    }
}
