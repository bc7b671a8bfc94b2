package io.millrace.proxy.feature.drill;

import io.millrace.proxy.control.decision.NodeCondition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The cluster at one instant, and the rules for failing its nodes.
 *
 * @param reachable every known node including this one, with whether it can be reached; empty without a cluster
 * @param reports of the reachable nodes, including this one
 * @param tracked the pools of {@code ha.track}; null for its default
 */
@NullMarked
public record NodeTargets(
        SortedMap<String, Boolean> reachable,
        SortedMap<String, NodeCondition> reports,
        @Nullable List<String> tracked) {

    public List<String> names() {
        return List.copyOf(reachable.keySet());
    }

    /** The nodes outside {@code targets} that can take over from {@code target}. */
    public List<String> survivors(String target, List<String> targets) {
        NodeCondition failed = reports.get(target);
        return failed == null ? List.of() : survivors(failed, reports, targets, tracked);
    }

    static List<String> survivors(
            NodeCondition failed,
            SortedMap<String, NodeCondition> reports,
            List<String> targets,
            @Nullable List<String> tracked) {
        return reports.entrySet().stream()
                .filter(node -> !targets.contains(node.getKey()))
                .filter(node -> node.getValue().canReplace(failed, tracked))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Why these nodes must not be failed. {@code --force} overrides none of it. */
    public List<String> refusals(List<String> targets) {
        List<String> refusals = new ArrayList<>();
        reachable.forEach((name, reached) -> {
            if (!reached && targets.contains(name)) {
                refusals.add("node " + name + " is unreachable, so it would not learn of the drill");
            } else if (targets.contains(name) && survivors(name, targets).isEmpty()) {
                refusals.add("no ready node would be left to take over from node " + name
                        + " (expected: a ready node outside the plan with the same virtual addresses"
                        + " and working backends)");
            }
        });
        return refusals;
    }
}
