package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.ingress.HostShare.Entry;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * When the tenant of a path came to its host.
 *
 * @param scope starts with the scope of each path that encloses this one
 * @param position lower for earlier tenants
 */
@NullMarked
record Seniority(Entry entry, String scope, int position) {

    /** For each path, the lowest position among itself and the paths that enclose it. */
    static Map<Entry, Integer> inherited(List<Seniority> paths) {
        Map<Entry, Integer> positions = new HashMap<>();
        Deque<Seniority> enclosing = new ArrayDeque<>();
        var outerFirst = Comparator.comparing(Seniority::scope).thenComparingInt(Seniority::position);
        for (Seniority path : paths.stream().sorted(outerFirst).toList()) {
            while (!enclosing.isEmpty() && !path.scope.startsWith(enclosing.getFirst().scope)) {
                enclosing.pop();
            }
            if (enclosing.isEmpty() || path.position < enclosing.getFirst().position) {
                enclosing.push(path);
            }
            positions.put(path.entry, enclosing.getFirst().position);
        }
        return positions;
    }
}
