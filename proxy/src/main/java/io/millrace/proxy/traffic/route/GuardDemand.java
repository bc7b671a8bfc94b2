package io.millrace.proxy.traffic.route;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * What a protected route asks of the requests that it covers and that one other route takes.
 *
 * @param types the keys of the policies that they must pass, or of a refusing action; empty if that route is exempt
 * @param refuses whether its action is among them
 * @param ambiguous whether one of them might miss this spelling, so that the request must be refused
 * @param checks their part of {@link Route#checks}
 * @param pageChecks their part of {@link Route#pageChecks}
 * @param spellings the starts of the paths that the other route has on purpose, and that are exempt
 */
@NullMarked
public record GuardDemand(
        Set<?> types, boolean refuses, boolean ambiguous, Set<?> checks, Set<?> pageChecks, List<String> spellings) {

    static final GuardDemand NONE = new GuardDemand(Set.of(), false, false, Set.of(), Set.of(), List.of());

    /** Whether it asks anything of a request with this path. */
    boolean appliesTo(RouteRequest request) {
        return !types.isEmpty() && !exempts(request);
    }

    boolean exempts(RouteRequest request) {
        for (int i = 0; i < spellings.size(); i++) {
            if (request.pathStartsWith(spellings.get(i))) {
                return true;
            }
        }
        return false;
    }
}
