package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.answer.Catalog;
import io.millrace.gtm.answer.PolicyStatus;
import io.millrace.gtm.manager.TrafficStatus;
import io.millrace.gtm.model.PolicyId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds the status of a DNS policy in constant time, however many its service has. Threading: one thread at a time. */
@NullMarked
final class PolicyIndex {

    private @Nullable Catalog catalog;
    private Map<PolicyId, Integer> places = Map.of();

    @Nullable
    PolicyStatus find(TrafficStatus status, PolicyId id) {
        List<PolicyStatus> policies = status.table().policies();
        if (!status.table().catalog().equals(catalog)) {
            catalog = status.table().catalog();
            places = new HashMap<>();
            for (int place = 0; place < policies.size(); place++) {
                places.put(policies.get(place).id(), place);
            }
        }
        Integer place = places.get(id);
        return place == null ? null : policies.get(place);
    }
}
