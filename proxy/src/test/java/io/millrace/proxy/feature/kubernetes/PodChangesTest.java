package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.gateway;
import static io.millrace.proxy.feature.kubernetes.Manifests.slice;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.ListDiff;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.feature.kubernetes.ingress.Ingresses;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A change of pods replaces only their pools, and gives what a fresh translation gives. */
@NullMarked
class PodChangesTest {

    private static final List<String> SERVICES = List.of("app", "b", "c", "unused");

    /** The fifth is Millrace's own admin port, which gives the Service a warning. */
    private static final List<String> PODS = List.of(
            "",
            "{ addresses: [ 10.0.0.1 ] }",
            "{ addresses: [ 10.0.0.1 ] }, { addresses: [ 10.0.0.2 ], zone: z }",
            "{ addresses: [ 10.0.0.2 ], conditions: { ready: false } }",
            "{ addresses: [ 127.0.0.1 ] }");

    private static final List<String> USERS = List.of(
            Ingresses.ingress("a", "a.test", "", "Prefix / app"),
            Ingresses.ingress("a", "a.test", "default-backend=b", "Prefix / app"),
            Ingresses.ingress("ewma", "b.test", "load-balance=ewma", "Prefix / app"),
            Manifests.httpRoute("r", "r.test", "{ backendRefs: [ { name: c, port: 80 }, { name: b, port: 80 } ] }"));

    private final TestCluster cluster = new TestCluster("")
            .apply(Ingresses.CLASS, Manifests.CLASS, gateway("edge", "{ name: http, port: 80, protocol: HTTP }"))
            .apply(SERVICES.stream().map(Manifests::service).toArray(String[]::new));

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @SuppressWarnings("ReferenceEquality") // It counts the objects that were kept.
    void anySequenceGivesWhatAFreshTranslationGives(int seed) {
        Random random = new Random(seed);
        Translation last = cluster.translate();
        int patched = 0;
        for (int step = 0; step < 150; step++) {
            for (int change = random.nextInt(2); change >= 0; change--) {
                String manifest = random.nextInt(6) == 0
                        ? pick(USERS, random)
                        : slice(pick(SERVICES, random), 9900, pick(PODS, random));
                if (random.nextInt(6) == 0) {
                    cluster.delete(manifest);
                } else {
                    cluster.apply(manifest);
                }
            }

            Translation next = cluster.translate();

            assertThat(next).as("step %d", step).isEqualTo(cluster.translateAfresh());
            patched += next.reports() == last.reports() && !next.equals(last) ? 1 : 0;
            last = next;
        }
        assertThat(patched).isGreaterThan(10);
    }

    @Test
    void aNewPodLeavesTheListenersAndTheOtherPoolsAsTheyAre() {
        cluster.apply(USERS.get(0), USERS.get(3));
        Config before = cluster.config();

        Config after = cluster.apply(slice("c", 80, PODS.get(1))).config();

        assertThat(after.listeners()).isSameAs(before.listeners());
        assertThat(ListDiff.byIdentity(before.pools(), after.pools()).added(after.pools()))
                .map(PoolConfig::name)
                .containsExactly("shop.c.80");
    }

    @Test
    void podsThatDoNotFitAreRefusedAsInAWholeTranslation() {
        String many = IntStream.range(1, 100)
                .mapToObj(host -> "{ addresses: [ 10.0.0." + host + " ] }")
                .collect(Collectors.joining(", "));
        cluster.apply(USERS.get(0));
        assertThat(cluster.translateWithin(200_000).allWarnings()).isEmpty();

        assertThat(cluster.apply(slice("app", 80, many))
                        .translateWithin(200_000)
                        .allWarnings())
                .anyMatch(text -> text.contains("too many routes, pools and endpoints"));
        assertThat(cluster.apply(slice("app", 80, PODS.get(1)))
                        .translateWithin(200_000)
                        .allWarnings())
                .isEmpty();
    }

    private static String pick(List<String> all, Random random) {
        return all.get(random.nextInt(all.size()));
    }
}
