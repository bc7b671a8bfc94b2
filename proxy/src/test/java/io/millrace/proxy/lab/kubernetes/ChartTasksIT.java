package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.lab.Terminal;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Follows the manual's tasks for the chart on a real node. The reader's terminal is the client 203.0.113.7. */
@Tag("kubelet")
@ExtendWith(OnRealNode.class)
class ChartTasksIT {
    private static final Path PAGE = Path.of("../docs/tasks/KUBERNETES.md");
    private static final String HOST = "shop.example.com";
    private static final String CTL = "kubectl -n millrace exec deploy/edge -- millrace ctl ";
    private static final String SECRET = "/api/v1/namespaces/millrace/secrets/edge";
    private static final int REQUESTS_TO_REACH_BOTH_PODS = 20;

    @TempDir
    static Path directory;

    private RealNode node;
    private Terminal terminal;

    @Test
    void everyTaskWorksAsWritten() throws Exception {
        node = RealNode.prepare(directory);
        Shell client = Shell.HOST.through("nsenter", "--net=/run/netns/client", "env", "HOME=" + directory);
        try (Terminal opened = new Terminal(client)) {
            terminal = opened;
            provideFiles();
            terminal.run("kubectl label node node topology.kubernetes.io/zone=eu-west-1a");

            install(Helm.CHART);
            terminal.follow(task("Put a site behind it"));
            for (String name : List.of("Add a server", "Deploy without errors", "Replace a certificate")) {
                withoutErrors(() -> {
                    terminal.follow(task(name));
                    awaitEndOfOldPods();
                });
            }
            withoutErrors(this::blockAClient);
            failBack();
            restoreANode();
            upgrade();
        }
    }

    private void provideFiles() {
        Path ca = Certificates.writeAuthority(directory, "ca", Certificates.authority());
        terminal.run("cd && mkdir -p packaging/helm && export CURL_CA_BUNDLE=" + ca);
        for (String name : List.of("shop", "renewed")) {
            Certificates.PemFiles files = Certificates.write(directory, "issued", Certificates.ecdsa(HOST));
            terminal.run("mv %1$s %3$s.crt && mv %2$s %3$s.key".formatted(files.chain(), files.key(), name));
        }
    }

    private void unpack(Path chart) {
        terminal.run("rm -rf packaging/helm/millrace && cp -r %s packaging/helm".formatted(chart.toAbsolutePath()));
    }

    private void install(Path chart) throws IOException {
        unpack(chart);
        terminal.follow(task("Install"));
    }

    private void awaitEndOfOldPods() throws Exception {
        eventually(() -> assertThat(node.api().get("/api/v1/pods").findValues("deletionTimestamp"))
                .isEmpty());
    }

    private void blockAClient() throws Exception {
        Deque<String> parts = parts("Block a client", "It survives a rollout", "To block a client from one site");

        terminal.follow(parts.remove());
        assertThat(statuses()).as("with a ban").containsOnly("000");
        terminal.follow(parts.remove());
        assertThat(statuses()).containsOnly("200");
        terminal.follow(parts.remove());
        eventually(() -> assertThat(statuses()).containsOnly("403"));

        terminal.run("kubectl annotate ingress shop nginx.ingress.kubernetes.io/denylist-source-range-");
    }

    /** The node has one zone, so an EndpointSlice puts a pod of version 1 into another. */
    private void failBack() throws Exception {
        Deque<String> parts = parts("Fail back", "That zone takes over");
        terminal.follow(parts.remove());
        String backup = terminal.run("""
                kubectl run backup --image registry.example.com/shop:1 >/dev/null
                kubectl wait pod/backup --for condition=Ready --timeout 3m -o 'jsonpath={.status.podIP}'
                """);
        node.api().apply("default", """
                apiVersion: discovery.k8s.io/v1
                kind: EndpointSlice
                metadata: { name: backup, labels: { kubernetes.io/service-name: shop } }
                addressType: IPv4
                ports: [ { name: http, port: 8080 } ]
                endpoints: [ { addresses: [ %s ], zone: eu-west-1c, conditions: { ready: true } } ]
                """.formatted(backup));
        eventually(() -> assertThat(terminal.run(CTL + "endpoints")).contains("eu-west-1c"));
        assertThat(responses()).containsOnly("shop 2");

        withoutErrors(() -> {
            terminal.run("kubectl scale deployment shop --replicas 0");
            eventually(() -> assertThat(responses()).containsOnly("shop 1"));
            awaitEndOfOldPods();
            terminal.run("kubectl scale deployment shop --replicas 2 && kubectl rollout status deployment/shop");
            assertThat(responses()).as("in the hold-down").containsOnly("shop 1");

            terminal.follow(parts.remove());
            eventually(() -> assertThat(responses()).contains("shop 2"));
        });
    }

    private void restoreANode() throws Exception {
        Deque<String> parts = parts("Restore a node", "After a loss");
        String secret = node.api().get(SECRET).get("data").toString();
        terminal.run(CTL + "ban 203.0.113.7");

        withoutErrors(() -> terminal.follow(parts.remove()));
        assertThat(statuses()).as("the new pod has the ban").containsOnly("000");

        terminal.run("kubectl delete namespace millrace");
        terminal.follow(parts.remove());

        assertThat(node.api().get(SECRET).get("data")).hasToString(secret);
        terminal.run("address=$(kubectl -n millrace get service edge -o 'jsonpath={..ip}')");
        eventually(() -> assertThat(statuses()).containsOnly("200"));
        eventually(() -> assertThat(terminal.run("kubectl get ingress shop")).contains(address()));
    }

    /** With an HTTPRoute too, because the rights that it needs differ between the releases. */
    private void upgrade() throws Exception {
        Deque<String> parts = parts("Upgrade", "To go back");
        node.uninstall();
        install(RealNode.releasedChart());
        node.api().apply("default", """
                apiVersion: gateway.networking.k8s.io/v1
                kind: Gateway
                metadata: { name: shop }
                spec: { gatewayClassName: millrace, listeners: [ { name: http, port: 80, protocol: HTTP } ] }
                ---
                apiVersion: gateway.networking.k8s.io/v1
                kind: HTTPRoute
                metadata: { name: shop }
                spec:
                  parentRefs: [ { name: shop } ]
                  hostnames: [ gateway.test ]
                  rules: [ { backendRefs: [ { name: shop, port: 80 } ] } ]
                """);
        Client gateway = new Client(address(), 80, false);
        gateway.expect("gateway.test/ -> shop\n".repeat(REQUESTS_TO_REACH_BOTH_PODS));
        unpack(Helm.CHART);

        withoutErrors(() -> Load.during(() -> List.of(gateway), "gateway.test", "shop", () -> {
            terminal.follow(parts.remove());
            node.awaitRollout(Helm.CHART);
            assertThat(terminal.run(CTL + "status")).contains("default.shop.80");

            terminal.follow(parts.remove());
            node.awaitRollout(RealNode.releasedChart());
        }));
    }

    private void withoutErrors(Eventually.Check change) throws Exception {
        Client client = new Client(address(), 443, true);
        client.expect((HOST + "/ -> shop\n").repeat(REQUESTS_TO_REACH_BOTH_PODS));
        Load.during(() -> List.of(client), HOST, "shop", change);
    }

    private String address() {
        return terminal.run("echo $address").strip();
    }

    private List<String> responses() {
        return curl("");
    }

    private List<String> statuses() {
        return curl("-o /dev/null -w '%{http_code}\\n'");
    }

    /** Each request has its own connection. */
    private List<String> curl(String options) {
        String command = "curl -s %s --connect-to \"::$address:\" -H 'Connection: close' --http1.1 'https://%s/?[1-%d]'"
                .formatted(options, HOST, REQUESTS_TO_REACH_BOTH_PODS);
        return terminal.run(command + " || :").lines().toList();
    }

    private static String task(String heading) throws IOException {
        return Files.readString(PAGE).split("\n## " + heading + "\n", -1)[1].split("\n## ", -1)[0];
    }

    /** A task, cut before each of these texts. */
    private static Deque<String> parts(String heading, String... cuts) throws IOException {
        List<String> parts =
                List.of(Pattern.compile("(?=" + String.join("|", cuts) + ")").split(task(heading), -1));
        assertThat(parts).as("the parts of %s", heading).hasSize(cuts.length + 1);
        return new ArrayDeque<>(parts);
    }
}
