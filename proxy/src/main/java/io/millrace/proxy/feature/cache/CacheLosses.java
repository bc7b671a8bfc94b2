package io.millrace.proxy.feature.cache;

import io.millrace.proxy.control.report.Words;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** The notes about the cache in the preview of a reload. */
@NullMarked
final class CacheLosses {

    private CacheLosses() {}

    static List<String> of(
            CacheStore store, Map<String, CachedRoute> routes, Map<String, CachedRoute> next, long nextBytes) {
        Map<String, Long> lost = new TreeMap<>();
        for (Map.Entry<String, List<StoredResponse>> entry : store.all()) {
            for (StoredResponse response : entry.getValue()) {
                Variant.Scope scope = response.variant.scope();
                CachedRoute route = routes.get(scope.route());
                if (route != null && route.loses(scope.pool(), next.get(scope.route()))) {
                    lost.merge(route.label(), 1L, Long::sum);
                }
            }
        }
        List<String> notes = new ArrayList<>();
        lost.forEach((route, count) -> notes.add(route + ": the cache would lose " + CacheStatusMember.responses(count)
                + ", which a rollback restores"));
        if (!next.isEmpty()
                && nextBytes < store.memory.limitBytes()
                && store.memory.usedBytes() > CacheStore.indexLimit(nextBytes)) {
            notes.add("the cache would lose responses to fit into " + Words.bytes(nextBytes)
                    + ", which a rollback does not restore");
        }
        return notes;
    }
}
