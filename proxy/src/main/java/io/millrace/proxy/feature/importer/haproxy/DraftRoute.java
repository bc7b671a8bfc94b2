package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.OutputRoutes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A route of the output. The first in a list whose criteria all hold takes a request.
 *
 * @param body its action and policies; empty if the connection is rejected
 */
@NullMarked
record DraftRoute(List<Criterion> match, Mapping body) {

    /** Removing routes takes quadratic time. */
    private static final int MAX_SIMPLIFIED = 1000;

    boolean rejects() {
        return body.isEmpty();
    }

    boolean refuses() {
        return body.get("respond") instanceof Mapping respond
                && respond.get("status") instanceof Integer status
                && status >= 400;
    }

    /** The meaning of {@code rewrite.prefix} depends on the match. */
    private List<Criterion> replacedPrefix() {
        return body.get("rewrite") instanceof Mapping rewrite && rewrite.has("prefix")
                ? match.stream()
                        .filter(criterion -> criterion.subject() == Criterion.Subject.PATH && !criterion.negated())
                        .toList()
                : List.of();
    }

    /** Fewer routes that give every request the same body. */
    static List<DraftRoute> simplified(List<DraftRoute> all) {
        List<DraftRoute> routes = new ArrayList<>(all);
        for (int i = routes.size() - 2; i >= 0 && all.size() <= MAX_SIMPLIFIED; i--) {
            DraftRoute route = routes.get(i);
            for (int later = i + 1; later < routes.size(); later++) {
                DraftRoute other = routes.get(later);
                if (!other.body.equals(route.body) || !other.replacedPrefix().equals(route.replacedPrefix())) {
                    if (RequestSet.areDisjoint(route.match, other.match)) {
                        continue;
                    }
                    break;
                }
                List<Criterion> both = RequestSet.entails(route.match, other.match)
                        ? other.match
                        : Condition.joined(route.match, other.match);
                if (both != null) {
                    routes.set(later, new DraftRoute(both, other.body));
                    routes.remove(i);
                    break;
                }
            }
        }
        return routes;
    }

    /**
     * Whether a key needs file order, or two routes with a match could take the same request. In the default order, the
     * guard of a catch-all could also apply to the other routes.
     */
    static boolean needOrder(List<DraftRoute> routes) {
        if (routes.stream()
                .anyMatch(route -> MatchWriter.needsFileOrder(route.match)
                        || (route.match.isEmpty() && OutputRoutes.isProtected(route.body)))) {
            return true;
        }
        List<DraftRoute> conditional =
                routes.stream().filter(route -> !route.match.isEmpty()).toList();
        for (int i = 0; i < conditional.size(); i++) {
            for (int earlier = 0; earlier < i; earlier++) {
                if (!RequestSet.areDisjoint(conditional.get(earlier).match, conditional.get(i).match)) {
                    return true;
                }
            }
        }
        return false;
    }
}
