package io.millrace.proxy.feature.drill;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.decision.NodeCondition;
import io.millrace.proxy.control.decision.NodeCondition.State;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class NodeTargetsTest {

    private final NodeTargets cluster = new NodeTargets(new TreeMap<>(), new TreeMap<>(), null);

    NodeTargetsTest() {
        add("a", State.READY, 1);
        add("b", State.READY, 1);
    }

    private void add(String name, State state, long addresses, String... pools) {
        Set<Long> served = Stream.of(pools).map(NodeCondition::id).collect(Collectors.toSet());
        cluster.reachable().put(name, true);
        cluster.reports()
                .put(name, new NodeCondition(state, addresses, served, Set.of(), Map.of(), Map.of(), List.of()));
    }

    @Test
    void onlyAReadyNodeOutsideThePlanWithTheSameAddressesTakesOver() {
        add("other-region", State.READY, 2);
        add("unready", State.YIELDING, 1);

        assertThat(cluster.survivors("a", List.of("a"))).containsExactly("b");
        assertThat(cluster.refusals(List.of("a"))).isEmpty();
        assertThat(cluster.refusals(List.of("a", "b"))).hasSize(2).allMatch(why -> why.startsWith("no ready node"));
        assertThat(cluster.refusals(List.of("a", "other-region")))
                .singleElement()
                .asString()
                .contains("take over from node other-region");
    }

    @Test
    void aNodeThatHasLostItsBackendsDoesNotTakeOver() {
        add("a", State.READY, 1, "web", "api");
        add("c", State.READY, 1, "api");
        add("d", State.READY, 1, "web");
        NodeTargets tracking = new NodeTargets(cluster.reachable(), cluster.reports(), List.of("web", "down"));

        assertThat(cluster.survivors("a", List.of("a"))).containsExactly("c", "d");
        assertThat(tracking.survivors("a", List.of("a"))).containsExactly("d");
    }

    @Test
    void anUnreachableNodeMattersOnlyAsATarget() {
        cluster.reachable().put("gone", false);

        assertThat(cluster.refusals(List.of("a"))).isEmpty();
        assertThat(cluster.refusals(List.of("gone"))).singleElement().asString().contains("gone is unreachable");
    }
}
