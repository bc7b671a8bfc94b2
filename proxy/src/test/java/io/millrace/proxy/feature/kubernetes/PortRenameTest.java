package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.gateway;
import static io.millrace.proxy.feature.kubernetes.Manifests.httpRoute;
import static io.millrace.proxy.feature.kubernetes.Manifests.object;
import static io.millrace.proxy.feature.kubernetes.Manifests.slice;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PortRenameTest {
    private static final String SERVICE = object(
            "Service",
            "app",
            "spec: { ports: [ { name: old-a, port: 80, targetPort: web }, { name: old-b, port: 81, targetPort: admin } ] }");
    private static final String SLICE =
            slice("app", 8080).replace("name: http", "name: old-b, port: 8081 }, { name: old-a");
    private static final String SECOND_SLICE =
            SLICE.replaceFirst("name: app", "name: second").replace("808", "909");

    private final TestCluster cluster = new TestCluster("")
            .apply(
                    Manifests.CLASS,
                    gateway("edge", "{ name: http, port: 80, protocol: HTTP }"),
                    httpRoute("app", "", "{ backendRefs: [ { name: app, port: 80 } ] }"),
                    SERVICE,
                    SLICE,
                    SECOND_SLICE);

    private Stream<Integer> ports() {
        return cluster.config().pools().get(1).zones().stream()
                .flatMap(zone -> zone.endpoints().stream())
                .map(each -> each.address().getPort());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void allPodsStayInAnyOrderOfTheUpdates(int placeOfService) {
        List<String> updates = new ArrayList<>(List.of(SLICE, SECOND_SLICE));
        updates.add(placeOfService, SERVICE);
        for (String update : updates) {
            // A new list delivers an object again.
            cluster.apply(update.replace("old-", "new-"), update.replace("old-", "new-"));
            assertThat(ports()).containsExactlyInAnyOrder(8080, 9090);
        }
    }

    @Test
    void aPortWithAnotherTargetIsNotARenamedOne() {
        cluster.apply(SERVICE.replace("old-a", "new-a").replace("web", "other"));
        assertThat(ports()).isEmpty();
    }

    @Test
    void aNameThatHasMovedToAnotherPortIsNotFollowed() {
        cluster.apply(SERVICE.replace("old-a", "new-a").replace("old-b", "old-a"));
        assertThat(ports()).isEmpty();
    }

    @Test
    void theSliceOfAnotherPortWithTheSameNumberStaysOut() {
        // A Service without a selector can send each port to other machines.
        cluster.apply(
                SERVICE.replace("web", "9090"),
                slice("app", 9090).replaceFirst("name: app", "name: second").replace("name: http", "name: old-b"));
        assertThat(ports()).containsExactly(8080);
    }
}
