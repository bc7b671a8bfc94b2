package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.tls.Certificates;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The image and the chart's default values under a real kubelet, with clients that come through kube-proxy. */
@Tag("kubelet")
@ExtendWith(OnRealNode.class)
class RealNodeIT {
    private static final String GATEWAYS = "/apis/gateway.networking.k8s.io/v1/namespaces/shop/gateways";
    private static final String INGRESSES = "/apis/networking.k8s.io/v1/namespaces/shop/ingresses";
    private static final String GATEWAY_HOST = "gateway.test";
    private static final int CONNECTIONS_TO_REACH_BOTH_PODS = 20;

    private static final FutureTask<RealNode> NODE = new FutureTask<>(RealNodeIT::prepare);

    @TempDir
    static Path directory;

    private RealNode node;

    @Test
    void theDefaultsServeEveryGatewayThroughARolloutAndLeaveNoServiceBehind() throws Exception {
        install(Helm.CHART, "");
        List<Client> gateways = List.of(
                addGateway("first", 80),
                addGateway("second", 80),
                addGateway("third", 80),
                addGateway("other-port", 8080),
                addGateway("passthrough", 443));
        assertThat(gateways).map(Client::address).doesNotHaveDuplicates();
        gateways.get(4).expectCertificate(GATEWAY_HOST, EchoPod.CERTIFICATE);
        assertThat(node.run("kubectl", "exec deploy/edge -- java -XshowSettings:system -version"))
                .as("a small CPU request must not limit Java")
                .contains("Effective CPU Count: " + Shell.HOST.run("nproc").strip());

        underLoad(gateways, () -> {
            node.run("kubectl", "rollout restart deployment/edge");
            node.awaitRollout(Helm.CHART);
        });

        assertThat(node.services()).hasSize(6);
        node.api().delete(GATEWAYS + "/second");
        eventually(() -> assertThat(node.services()).hasSize(5));
        gateways.get(1).expectRefusal(GATEWAY_HOST);
        node.uninstall();
    }

    @Test
    void anUpgradeFromTheLastReleaseAndItsRollbackKeepAddressesAndLoseNoRequest() throws Exception {
        install(RealNode.releasedChart(), "");
        List<Client> gateways = List.of(addGateway("first", 80));

        underLoad(gateways, () -> node.helm("upgrade", Helm.CHART, ""));
        underLoad(gateways, () -> {
            node.run("helm", "rollback edge");
            node.awaitRollout(RealNode.releasedChart());
        });
    }

    /** Helm then renders the new templates without the defaults of new values. */
    @Test
    void anUpgradeThatReusesTheValuesOfTheLastReleaseServesASecondGateway() throws Exception {
        install(RealNode.releasedChart(), "");
        Client first = addGateway("first", 80);

        underLoad(List.of(first), () -> node.helm("upgrade --reuse-values", Helm.CHART, ""));

        assertThat(addGateway("second", 80).address()).isNotEqualTo(first.address());
    }

    private static RealNode prepare() throws Exception {
        RealNode prepared = RealNode.prepare(directory);
        ApiClient api = prepared.api();
        api.createNamespace(Shop.NAMESPACE);
        api.apply(Shop.NAMESPACE, Manifests.tlsSecret("certificate", Certificates.ecdsa(Shop.HOST)));
        api.apply(Shop.NAMESPACE, """
                apiVersion: v1
                kind: Service
                metadata: { name: shop }
                spec:
                  selector: { app: shop }
                  ports: [ { name: http, port: 80, targetPort: 3000 }, { name: tls, port: 443, targetPort: 8443 } ]
                """);
        new EchoEndpoints(api).sync();
        return prepared;
    }

    /** Removes what the previous test left, and installs a chart and an Ingress. */
    private void install(Path chart, String values) throws Exception {
        NODE.run();
        node = NODE.get();
        node.uninstall();
        node.api().delete(GATEWAYS);
        node.api().delete(INGRESSES);
        node.api().apply(Shop.NAMESPACE, Shop.ingress("shop", "shop", ""));
        node.helm("install", chart, values);
        eventually(() -> new Client(ingressAddress(), 80, false).expect(Shop.HOST + "/ -> shop"));
    }

    /** Checks that clients connect as soon as it is programmed. Port 443 passes TLS through. */
    private Client addGateway(String name, int port) throws Exception {
        boolean tls = port == 443;
        node.api().apply(Shop.NAMESPACE, """
                apiVersion: gateway.networking.k8s.io/v1
                kind: %2$s
                metadata: { name: %1$s }
                spec:
                  parentRefs: [ { name: %1$s } ]
                  hostnames: [ %3$s ]
                  rules: [ { backendRefs: [ { name: shop, port: %4$d } ] } ]
                """.formatted(
                        name, tls ? "TLSRoute" : "HTTPRoute", GATEWAY_HOST, tls ? 443 : 80));
        node.api().apply(Shop.NAMESPACE, """
                apiVersion: gateway.networking.k8s.io/v1
                kind: Gateway
                metadata: { name: %s }
                spec: { gatewayClassName: millrace, listeners: [ { name: only, port: %d, protocol: %s } ] }
                """.formatted(name, port, tls ? "TLS, tls: { mode: Passthrough }" : "HTTP"));
        String address = Shell.HOST
                .run(
                        "kubectl -n shop wait \"gateway/$1\" --for condition=Programmed --timeout 3m -o 'jsonpath={.status.addresses[0].value}'",
                        name)
                .strip();
        assertThat(address).as("the address of %s", name).startsWith(RealNode.LOAD_BALANCERS);
        Client client = new Client(address, port, tls);
        for (int i = 0; i < CONNECTIONS_TO_REACH_BOTH_PODS; i++) {
            new Client(address, port, false).connect(GATEWAY_HOST).close();
        }
        client.expect((GATEWAY_HOST + "/ -> shop\n").repeat(CONNECTIONS_TO_REACH_BOTH_PODS));
        return client;
    }

    /** Checks that a change loses no request to the Ingress or the Gateways, and that all keep their addresses. */
    private void underLoad(List<Client> gateways, Eventually.Check change) throws Exception {
        String address = ingressAddress();
        List<Client> ingress = List.of(new Client(address, 80, false), new Client(address, 443, true));
        List<JsonNode> addresses = node.api().get(GATEWAYS).findValues("addresses");
        List<String> services = node.services();

        Load.during(() -> ingress, Shop.HOST, "shop", () -> Load.during(() -> gateways, GATEWAY_HOST, "shop", change));

        assertThat(ingressAddress()).isEqualTo(address);
        assertThat(node.api().get(GATEWAYS).findValues("addresses")).isEqualTo(addresses);
        assertThat(node.services()).isEqualTo(services);
    }

    private String ingressAddress() {
        List<String> addresses = node.api().get(INGRESSES).findValuesAsString("ip");
        assertThat(addresses).hasSize(1);
        return addresses.get(0);
    }
}
