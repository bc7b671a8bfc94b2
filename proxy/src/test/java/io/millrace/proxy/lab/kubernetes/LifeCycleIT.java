package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.testing.Fields;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.pkitesting.X509Bundle;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The life of one release with two replicas, from the default values on. The steps share a cluster and run in order. */
@Tag("kubernetes")
@ExtendWith(OwnNetwork.class)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class LifeCycleIT {
    private static final String LEASE = "/apis/coordination.k8s.io/v1/namespaces/millrace/leases/millrace-millrace";
    private static final String SECRET = "/api/v1/namespaces/millrace/secrets/edge";
    private static final String CONFIG_MAP = "/api/v1/namespaces/millrace/configmaps/edge";
    private static final String INGRESSES = "/apis/networking.k8s.io/v1/namespaces/shop/ingresses/";
    private static final String GATEWAY_API = "/apis/gateway.networking.k8s.io/v1/namespaces/";
    /** A failed start fails every step, and is not repeated. */
    private static final FutureTask<LabCluster> CLUSTER = new FutureTask<>(LifeCycleIT::install);

    @TempDir
    static Path directory;

    @BeforeEach
    void skipWithoutPrograms() {
        LabCluster.skipWithoutPrograms();
    }

    private static LabCluster install() throws Exception {
        LabCluster cluster = LabCluster.start(directory);
        ApiServer api = cluster.api();
        api.createNamespace(Shop.NAMESPACE);
        api.apply(Shop.NAMESPACE, Shop.app("shop", 1));
        api.apply(Shop.NAMESPACE, Manifests.tlsSecret("certificate", Certificates.ecdsa(Shop.HOST)));
        api.apply(Shop.NAMESPACE, Shop.ingress("shop", "shop", ""));
        api.apply(Shop.NAMESPACE, Shop.ingress("sticky", "shop", "nginx.ingress.kubernetes.io/affinity: cookie"));
        cluster.awaitRollouts();
        cluster.install("");
        return cluster;
    }

    @Test
    @Order(1)
    void twoPodsFormAClusterAndServeAnIngressWithoutTheCrds() throws Exception {
        assertThat(proxies()).hasSize(2);
        for (ChartPod pod : proxies()) {
            pod.http().expect("shop.test/ -> shop\nother.test/ -> 404");
            pod.https().expect("shop.test/ -> shop");
            assertThat(pod.probe("startup")).isEqualTo(200);
            assertThat(new JsonApi(pod.admin().url(), null).status("/status")).isEqualTo(401);
        }
        awaitMembers();
        awaitPublished("shop");
        awaitRecorded("shop/shop.test");
        eventually(() -> assertThat(api().get("/apis/policy/v1/namespaces/millrace/poddisruptionbudgets/edge")
                        .at("/status/disruptionsAllowed")
                        .asInt())
                .isOne());
    }

    @Test
    @Order(2)
    void noRequestFailsWhileRoutesCertificatesAndPodsChange() throws Exception {
        underLoad(() -> {
            for (int version = 2; version <= 4; version++) {
                apply(Shop.ingress("added", "shop", ""));
                apply(Shop.ingress(
                        "shop", "shop", "nginx.ingress.kubernetes.io/proxy-read-timeout: '6" + version + "'"));
                awaitOnEveryPod("added.test/ -> shop");
                X509Bundle renewed = Certificates.ecdsa(Shop.HOST);
                apply(Manifests.tlsSecret("certificate", renewed));
                for (ChartPod pod : proxies()) {
                    eventually(() -> pod.https().expectCertificate(Shop.HOST, renewed));
                }
                apply(Shop.app("shop", version));
                cluster().awaitRollouts();
                api().delete(INGRESSES + "added");
                awaitOnEveryPod("added.test/ -> 404");
            }
        });
    }

    @Test
    @Order(2)
    void noRequestFailsWhileAServicePortIsRenamed() throws Exception {
        apply(Shop.ingress("shop", "shop", "").replace("name: http", "number: 80"));
        catchUp("numbered");
        underLoad(() -> {
            for (String name : List.of("renamed", "http")) {
                api().patch(
                                "/api/v1/namespaces/shop/services/shop",
                                "spec: { ports: [ { name: " + name + ", port: 80, targetPort: echo } ] }");
                eventually(() -> assertThat(api().get("/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices")
                                .at("/items/0/ports/0/name")
                                .asString())
                        .isEqualTo(name));
            }
            catchUp("restored");
        });
    }

    @Test
    @Order(3)
    void anIngressWithASnippetFailsAloneAndGetsAnEvent() throws Exception {
        underLoad(() -> {
            apply(Shop.ingress(
                    "snippet", "shop", "nginx.ingress.kubernetes.io/server-snippet: 'auth_request /check;'"));
            eventually(() -> assertThat(
                            api().get("/api/v1/namespaces/shop/events?fieldSelector=involvedObject.name=snippet")
                                    .findValuesAsString("message"))
                    .anyMatch(message -> message.contains("server-snippet")));
            awaitOnEveryPod("snippet.test/ -> 503");
        });
    }

    @Test
    @Order(4)
    void aBackupZoneServesOnceThePrimaryFailsItsHealthCheck() throws Exception {
        apply(Shop.app("zoned", 1));
        api().patch("/api/v1/namespaces/shop/services/zoned", """
                metadata:
                  annotations:
                    millrace.io/backup-zones: zone-b
                    millrace.io/health-check: /health
                    millrace.io/health-check-interval: 1s
                """);
        cluster().awaitRollouts();
        apply(Shop.ingress("zoned", "zoned", ""));
        awaitOnEveryPod("zoned.test/ -> zoned zone:zone-a\n".repeat(20));
        cluster()
                .kubelet()
                .backends("zoned")
                .forEach(pod -> pod.healthy(pod.zone().equals("zone-b")));
        awaitOnEveryPod("zoned.test/ -> zoned zone:zone-b\n".repeat(20));
    }

    @Test
    @Order(5)
    @EnabledIfEnvironmentVariable(
            named = GatewayApiFiles.VARIABLE,
            matches = ".+",
            disabledReason = GatewayApiFiles.MISSING)
    void runningPodsFindNewCrdsAndADeletedGrantEndsAccess() throws Exception {
        List<ChartPod> before = proxies();
        GatewayApiFiles.installCrds(api());
        api().createNamespace("stock");
        api().apply("stock", Shop.app("stock", 1));
        cluster().install("service: { extraPorts: [ { name: own, port: 8080 } ] }");
        assertThat(proxies())
                .as("the pods after an upgrade with the same configuration")
                .isEqualTo(before);
        underLoad(() -> {
            apply(Shop.GATEWAY);
            awaitOnEveryPod("stock.test/ -> stock");
        });
        new Client(before.get(0).address(), 8080, false).expect("stock.test/ -> stock\nshop.test/ -> 404");
        eventually(() -> assertThat(api().get(GATEWAY_API + "shop/gateways/shop")
                        .at("/status/addresses")
                        .findValuesAsString("value"))
                .containsExactly(LabCluster.PUBLISHED_ADDRESS));

        String route = GATEWAY_API + "shop/httproutes/stock";
        awaitCondition(route, "ResolvedRefs");
        api().patch(route + "/status", """
                - op: add
                  path: /status/parents/0
                  value:
                    controllerName: example.com/other
                    parentRef: { name: foreign }
                    conditions:
                      - { type: Accepted, status: "True", reason: Accepted, message: "", lastTransitionTime: "2020-01-01T00:00:00Z" }
                """);
        JsonNode foreign = Manifests.find(api().get(route).at("/status/parents"), "/parentRef/name", "foreign");
        try (RawClient open = before.get(0).http().connect("stock.test")) {
            String request = Client.Request.parse("stock.test/").head();
            assertThat(open.exchange(request).status()).isEqualTo(200);
            api().delete(GATEWAY_API + "stock/referencegrants/shop");
            awaitOnEveryPod("stock.test/ -> 500");
            assertThat(open.exchange(request).status()).isEqualTo(500);
        }
        awaitCondition(route, "ResolvedRefs=False/RefNotPermitted");
        assertThat(api().get(route).at("/status/parents")).hasSize(2).contains(foreign);
    }

    @Test
    @Order(6)
    void onlyTheLeaseIsWrittenWhileNothingChanges() throws Exception {
        callsDuringRenewals(1);
        assertThat(callsDuringRenewals(3)).noneMatch(call -> call.startsWith("patch") || call.startsWith("create"));
    }

    @Test
    @Order(7)
    void theServiceAccountHasTheRightsThatItUsesAndNoWriteAccess() throws Exception {
        assertThat(api().auditLog()).isNotEmpty().noneMatch(call -> call.endsWith(" 403"));
        JsonApi account = new JsonApi(ApiServer.URL, api().token(Helm.NAMESPACE, Helm.RELEASE));
        for (String path : List.of("/api/v1/pods", "/api/v1/nodes", LEASE + "-other", CONFIG_MAP)) {
            assertThat(account.status(path)).as(path).isEqualTo(403);
        }
        for (String path : List.of(SECRET, CONFIG_MAP, INGRESSES + "shop", "/api/v1/namespaces/shop/services/shop")) {
            assertThat(account.send("PATCH", path, "application/merge-patch+json", "{}")
                            .statusCode())
                    .as(path)
                    .isEqualTo(403);
        }
    }

    @Test
    @Order(8)
    void anUpgradeReplacesThePodsAndKeepsSecretsAndStickySessions() throws Exception {
        List<ChartPod> before = proxies();
        JsonNode secrets = api().get(SECRET).get("data");
        Fields first = before.get(0).http().send("sticky.test/").fields();
        String sticky = "sticky.test/ cookie:%s -> shop pod:%s set-cookie:\n"
                .formatted(first.one("set-cookie").split(";", 2)[0], first.one("pod"))
                .repeat(10);
        before.get(1).http().expect(sticky);

        underLoad(() -> cluster().install("listeners: { web: { response-headers: { set: { x-release: second } } } }"));

        assertThat(proxies()).hasSize(2).doesNotContainAnyElementsOf(before);
        assertThat(api().get(SECRET).get("data")).isEqualTo(secrets);
        for (ChartPod pod : proxies()) {
            pod.http().expect(sticky + "shop.test/ -> shop x-release:second");
        }
        awaitMembers();
    }

    @Test
    @Order(9)
    void theOtherPodWritesStatusWhenTheHolderOfTheLeaseIsKilled() throws Exception {
        eventually(LifeCycleIT::leader);
        ChartPod killed = leader();
        killed.kill();
        apply(Shop.ingress("takeover", "shop", ""));
        awaitPublished("takeover");
        awaitRecorded("shop/takeover.test");
        assertThat(leader()).isNotSameAs(killed);
        killed.start();
        cluster().awaitRollouts();
    }

    @Test
    @Order(10)
    void podsServeWhileTheApiServerIsFrozenAndThenCatchUp() throws Exception {
        underLoad(() -> {
            api().process().signal("STOP");
            try {
                // The length of the outage: longer than the Lease.
                Pace.pause(Duration.ofSeconds(20));
                assertThat(proxies()).allMatch(ChartPod::ready);
            } finally {
                api().process().signal("CONT");
            }
            catchUp("thawed");
        });
    }

    @Test
    @Order(11)
    void withoutTheApiServerARunningPodServesAndAStartingOneIsNotReady() throws Exception {
        underLoad(() -> {
            api().process().signal("KILL");
            api().process().awaitExit();
        });
        ChartPod running = proxies().get(0);
        ChartPod restarted = proxies().get(1);
        restarted.kill();
        restarted.start();
        eventually(() -> {
            if (restarted.ready()) {
                throw new IllegalStateException("ready before the first lists: " + restarted.log());
            }
            restarted.http().connect(Shop.HOST).close();
        });
        assertThat(restarted.probe("liveness")).isEqualTo(200);
        assertThat(restarted.probe("readiness")).isEqualTo(503);
        assertThat(running.probe("readiness")).isEqualTo(200);
        running.https().expect("shop.test/ -> shop");

        api().start();
        eventually(() -> assertThat(restarted.ready()).isTrue());
        underLoad(() -> catchUp("restarted"));
    }

    private static LabCluster cluster() throws Exception {
        CLUSTER.run();
        return CLUSTER.get();
    }

    private static ApiServer api() throws Exception {
        return cluster().api();
    }

    private static List<ChartPod> proxies() throws Exception {
        return cluster().kubelet().proxies();
    }

    private static void apply(String manifests) throws Exception {
        api().apply(Shop.NAMESPACE, manifests);
    }

    private static void underLoad(Eventually.Check change) throws Exception {
        Load.during(cluster().kubelet(), Shop.HOST, "shop", change);
    }

    private static ChartPod leader() throws Exception {
        String holder = api().get(LEASE).at("/spec/holderIdentity").asString();
        return proxies().stream()
                .filter(pod -> holder.startsWith(pod.name()))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no pod is the holder " + holder));
    }

    private static List<String> callsDuringRenewals(int renewals) throws Exception {
        int before = api().auditLog().size();
        eventually(() -> assertThat(api().auditLog().stream().skip(before).filter("update leases 200"::equals))
                .hasSizeGreaterThanOrEqualTo(renewals));
        return api().auditLog().stream().skip(before).toList();
    }

    private static void catchUp(String newIngress) throws Exception {
        eventually(() -> apply(Shop.ingress(newIngress, "shop", "")));
        awaitOnEveryPod(newIngress + ".test/ -> shop");
        awaitPublished(newIngress);
    }

    private static void awaitOnEveryPod(String table) throws Exception {
        for (ChartPod pod : proxies()) {
            eventually(() -> pod.http().expect(table));
        }
    }

    private static void awaitMembers() throws Exception {
        for (ChartPod pod : proxies()) {
            eventually(
                    () -> assertThat(pod.admin().get("/cluster").get("members").toString())
                            .contains(proxies().stream().map(ChartPod::name).toList()));
        }
    }

    private static void awaitRecorded(String claim) throws Exception {
        eventually(() -> assertThat(
                        api().get("/api/v1/namespaces/millrace/configmaps").findValuesAsString("hosts.v1"))
                .singleElement()
                .asString()
                .contains(claim));
    }

    private static void awaitPublished(String ingress) throws Exception {
        eventually(() -> assertThat(api().get(INGRESSES + ingress).get("status").findValuesAsString("ip"))
                .containsExactly(LabCluster.PUBLISHED_ADDRESS));
    }

    private static void awaitCondition(String path, String condition) throws Exception {
        eventually(() -> {
            JsonNode route = api().get(path);
            Scenario.assertConditions(
                    route,
                    Manifests.find(route.at("/status/parents"), "/controllerName", LabCluster.CONTROLLER),
                    condition);
        });
    }
}
