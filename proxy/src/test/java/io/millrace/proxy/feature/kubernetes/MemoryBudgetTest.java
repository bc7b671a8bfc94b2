package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.gateway;
import static io.millrace.proxy.feature.kubernetes.Manifests.httpRoute;
import static io.millrace.proxy.feature.kubernetes.Manifests.object;
import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static io.millrace.proxy.feature.kubernetes.Manifests.slice;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.api.ObjectStore;
import io.millrace.proxy.feature.kubernetes.model.Budget;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {
    private static final long BYTES = 1_000_000;

    private TestCluster cluster = withGateway(BYTES);

    private static TestCluster withGateway(long objectBytes) {
        return new TestCluster("", "", objectBytes)
                .apply(
                        Manifests.CLASS,
                        gateway(
                                "edge",
                                "{ name: http, port: 80, protocol: HTTP, allowedRoutes: { namespaces: { from: All } } }"));
    }

    private void addSite(String namespace, int number, int pods) {
        String name = namespace + "/s" + number;
        cluster.apply(
                service(name),
                slice(
                        name,
                        8080,
                        IntStream.rangeClosed(1, pods)
                                .mapToObj(n -> "{ addresses: [ 10.1.0." + n + " ] }")
                                .collect(Collectors.joining(", "))),
                httpRoute(
                        name,
                        "s" + number + ".example.test",
                        "{ backendRefs: [ { name: s" + number + ", port: 80 } ] }"));
    }

    private List<String> served() {
        return cluster.translateWithin(BYTES).config().listeners().get(0).routes().stream()
                .map(RouteConfig::name)
                .toList();
    }

    @Test
    void theGrowthOfAnOlderServiceDisplacesNothing() {
        addSite("old", 0, 1);
        addSite("young", 0, 110);
        assertThat(served()).hasSize(2);
        addSite("old", 0, 100);
        assertThat(served()).contains("httproute.young.s0_0");
    }

    @Test
    void aServiceCanScaleUpAfterOthersHaveFilledTheBudget() {
        addSite("shop", 0, 100);
        IntStream.range(0, 30).forEach(n -> addSite("n" + n / 5, n, 8));
        List<String> before = served();
        assertThat(before).hasSizeBetween(2, 20);
        addSite("shop", 0, 120);
        assertThat(served()).isEqualTo(before);
    }

    @Test
    void aStoredObjectCanGrowAfterOthersHaveFilledTheStore() {
        ObjectStore store = TestCluster.storeInUse(40_000);
        IntStream.range(0, 100)
                .forEach(n -> store.put(ObjectKind.SERVICE, Manifests.parse(service("n" + n / 20 + "/s" + n))));
        store.put(ObjectKind.SERVICE, Manifests.parse(service("n0/s0", "millrace.io/health-check: /")));
        assertThat(store.ignored()).isNotEmpty().noneMatch(key -> key.name().equals("s0"));
    }

    @Test
    void theHostsOfAnIngressCountAlthoughTheirTextIsShort() {
        ObjectStore store = TestCluster.storeInUse(BYTES);
        String rules =
                IntStream.range(0, 900).mapToObj(n -> "{ host: h" + n + " }").collect(Collectors.joining(", "));
        store.put(
                ObjectKind.INGRESS,
                Manifests.parse(
                        object("Ingress", "wide", "spec: { ingressClassName: millrace, rules: [ " + rules + " ] }")));
        assertThat(store.ignored()).hasSize(1);
    }

    @Test
    @Tag("kubernetes")
    void fiveThousandRoutesOfOneNamespaceFitIntoHalfOfTheChartsHeap() {
        // What the JVM reports of 60 % of 1 GiB.
        long heap = 546 << 20;
        Budget.Limits limits = Budget.Limits.ofHeap(heap);
        assertThat(limits.objectBytes() + limits.routeBytes() + limits.poolBytes() + limits.items() * Budget.ITEM_BYTES)
                .isLessThanOrEqualTo(heap / 2);
        cluster = withGateway(limits.objectBytes());
        IntStream.range(0, 5000).forEach(n -> addSite("shop", n, 1));
        Translation result = cluster.translateWithin(new Budget(limits));
        assertThat(result.allWarnings()).isEmpty();
        assertThat(result.config().pools()).hasSize(5001);
    }
}
