package io.millrace.proxy.feature.kubernetes;

import static io.millrace.proxy.feature.kubernetes.Manifests.CLASS;
import static io.millrace.proxy.feature.kubernetes.Manifests.caConfigMap;
import static io.millrace.proxy.feature.kubernetes.Manifests.gateway;
import static io.millrace.proxy.feature.kubernetes.Manifests.httpRoute;
import static io.millrace.proxy.feature.kubernetes.Manifests.portRoute;
import static io.millrace.proxy.feature.kubernetes.Manifests.service;
import static io.millrace.proxy.feature.kubernetes.Manifests.tlsPolicy;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.tls.PoolTlsConfig;
import io.millrace.proxy.testing.tls.Certificates;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * In random clusters, no namespace takes another's port, and no policy falls back to plain text. The expected results follow
 * from what each seed has generated. {@code -Dmillrace.test.seeds=N} runs more seeds.
 */
class GatewayGuardPropertyTest {
    private static final int SEEDS = Integer.getInteger("millrace.test.seeds", 20);
    private static final String PEM = Certificates.authority().getCertificatePEM();
    private static final String TWO_PORTS =
            "spec: { ports: [ { name: a, port: 80 }, { name: b, port: 81 }, { name: u, port: 80, protocol: UDP } ] }";
    private static final String BACKEND = "{ name: app, port: 80 }";

    private final Set<String> seen = new HashSet<>();
    private Random random;
    private int seed;

    private void forEachSeed(Runnable world) {
        for (seed = 0; seed < SEEDS; seed++) {
            random = new Random(new SplittableRandom(seed).nextLong());
            world.run();
        }
    }

    private String any(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private static String listener(String protocol, String port) {
        return "{ name: '%s%s', protocol: %1$s, port: %2$s, allowedRoutes: { namespaces: { from: All } } }"
                .formatted(protocol, port);
    }

    private static TestCluster cluster(String keys, long bytes) {
        return new TestCluster(keys, "", bytes)
                .apply(
                        CLASS,
                        Manifests.object("Service", "bank/app", TWO_PORTS),
                        Manifests.object("Service", "guest/app", TWO_PORTS));
    }

    /** More than fits. A route or policy leaves its outline, unless that has the long field too. */
    private String oversized(String manifest) {
        return manifest.replace(
                "spec: {", "spec: { " + any("padding", "hostnames") + ": [ " + "a".repeat(150_000) + " ],");
    }

    @Test
    void noNamespaceTakesAnothersPortOrOneOfTheNode() {
        forEachSeed(() -> {
            String protocol = any("TCP", "UDP");
            TestCluster cluster =
                    cluster(any("", "publish-service: system/edge, gateway-services: { max: 0 }"), 160_000);
            // The guest's objects are older, and are edited later.
            cluster.apply(
                    gateway("guest/edge", listener("TCP", "7000")),
                    portRoute(protocol, "guest/r", "guest/edge", BACKEND));
            String edge = gateway("bank/edge", listener(protocol, "5432"));
            String route = portRoute(protocol, "bank/r", "bank/edge", BACKEND);
            cluster.apply(edge, route).recordHosts();
            boolean isWhole = true;
            for (int step = 0; step < 6; step++) {
                switch (random.nextInt(6)) {
                    case 0, 1 ->
                        cluster.apply(gateway(
                                "guest/edge",
                                listener(any("TCP", "HTTP"), any("5432", "5432", "9900")) + ", "
                                        + listener(any("UDP", "UDP", "TCP"), any("5432", "80", "443", "9900"))));
                    case 2, 3 ->
                        cluster.apply(
                                portRoute(protocol, "guest/r", any("bank/edge", "bank/edge", "guest/edge"), BACKEND));
                    case 4 -> cluster = cluster.restarted(random);
                    default -> {
                        isWhole = random.nextBoolean();
                        cluster.apply(edge, route, isWhole ? route : oversized(any(edge, route)));
                    }
                }
                checkPorts(cluster.recordHosts().config(), protocol, isWhole);
            }
            checkPorts(cluster.apply(edge, route).config(), protocol, true);
        });
        assertThat(seen)
                .as("the guest gets free ports, also the bank's number in the other protocol")
                .contains("guest TCP 5432", "guest UDP 5432");
    }

    private void checkPorts(Config config, String protocol, boolean isServed) {
        Set<String> pools = new HashSet<>();
        for (ListenerConfig each :
                config.listeners().subList(2, config.listeners().size())) {
            int port = each.binds().get(0).getPort();
            String socket = (each.protocol() == Protocol.UDP ? "UDP " : "TCP ") + port;
            assertThat(port).as("seed %d", seed).isNotIn(80, 443, 9900);
            if (socket.equals(protocol + " 5432")) {
                assertThat(each.name()).as("seed %d", seed).startsWith("gateway.bank.");
                pools.addAll(each.pools());
            } else {
                seen.add("guest " + socket);
            }
        }
        String own = "bank.app.80." + protocol.toLowerCase(Locale.ROOT);
        assertThat(pools).as("seed %d", seed).isSubsetOf(own).hasSizeGreaterThanOrEqualTo(isServed ? 1 : 0);
    }

    @Test
    void aPortWithAPolicyGetsVerifiedTlsOrNothing() {
        forEachSeed(() -> {
            TestCluster cluster = cluster("", 160_000);
            String mirrored =
                    "{ backendRefs: [ { name: other, port: 80 } ], filters: [ { type: RequestMirror, requestMirror: { backendRef: "
                            + BACKEND + " } } ] }";
            List<String> users = List.of(
                    gateway(
                            "bank/edge",
                            listener("HTTP", "8080") + ", " + listener("TCP", "5432") + ", " + listener("UDP", "53")),
                    service("bank/other"),
                    portRoute("HTTP", "bank/r", "bank/edge", BACKEND),
                    portRoute("GRPC", "bank/r", "bank/edge", BACKEND),
                    portRoute("TCP", "bank/r", "bank/edge", BACKEND),
                    portRoute("HTTP", "guest/r", "bank/edge", "{ name: app, namespace: bank, port: 80 }"),
                    Manifests.grant("bank", "HTTPRoute", "Service").replace("shop", "guest"),
                    httpRoute("bank/mirror", "m.test", mirrored).replace("shop", "bank"));
            cluster.apply(policy("bank/p")).apply(users.toArray(String[]::new));
            for (int step = 0; step < 8; step++) {
                String ca = caConfigMap("bank/ca", any(PEM, PEM, PEM, "", "junk", PEM.substring(0, 99)));
                switch (step == 0 ? 0 : random.nextInt(8)) {
                    case 0, 1 -> cluster.apply(ca);
                    case 2 -> cluster.delete(ca);
                    case 3 -> cluster.apply(policy(any("bank/p", "bank/q", "guest/p")));
                    case 4 -> cluster.apply(oversized(policy("bank/p")));
                    case 5 -> cluster = cluster.restarted(random);
                    case 6 -> {
                        for (int n = 0; n < 40; n++) {
                            cluster.apply(caConfigMap(any("bank", "guest") + "/unused" + n, PEM));
                        }
                    }
                    default -> {
                        TestCluster blind = cluster("", 160_000).apply(users.toArray(String[]::new));
                        blind.setPoliciesUnknown(true);
                        checkTls(blind.config());
                    }
                }
                checkTls(cluster.config());
            }
        });
        assertThat(seen)
                .contains("none", "bank.app.80.verified", "bank.app.80.verified.h2", "bank.app.80.tcp.verified");
    }

    private String policy(String name) {
        String reference = "caCertificateRefs: [ { kind: ConfigMap, name: ca } ]";
        return tlsPolicy(
                name,
                any("app", "app", "app, sectionName: a", "app, sectionName: misspelt"),
                "hostname: app.test, "
                        + any(
                                reference,
                                reference,
                                reference,
                                reference.replace("ConfigMap", "Other"),
                                "wellKnownCACertificates: a.test/set"));
    }

    private void checkTls(Config config) {
        List<PoolConfig> pools = config.pools().stream()
                .filter(pool -> pool.name().startsWith("bank.app."))
                .toList();
        seen.add(pools.isEmpty() ? "none" : "some");
        for (PoolConfig pool : pools) {
            seen.add(pool.name());
            PoolTlsConfig tls = pool.upstream().tls();
            assertThat(tls).as("seed %d: %s", seed, pool.name()).isNotNull();
            assertThat(tls.verify() && tls.verifyName()).isTrue();
            assertThat(tls.serverName()).isEqualTo("app.test");
            assertThat(tls.trust().authorities())
                    .containsExactly(Certificates.authority().getCertificate());
        }
    }
}
