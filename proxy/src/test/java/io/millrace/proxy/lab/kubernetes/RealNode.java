package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.JsonApi;
import io.millrace.proxy.lab.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The cluster that {@link OnRealNode} has started, with the Gateway API's CRDs and a restricted namespace for the chart. */
record RealNode(ApiClient api, Path directory) {
    static final String LOAD_BALANCERS = "10.200.";
    private static final String PODS = "/api/v1/namespaces/" + Helm.NAMESPACE + "/pods";

    static RealNode prepare(Path directory) throws Exception {
        Files.copy(Path.of(System.getenv("KUBECONFIG")), directory.resolve("kubeconfig"));
        ApiClient api = new ApiClient(new JsonApi("http://127.0.0.1:8001", null));
        GatewayApiFiles.installCrds(api);
        api.createNamespace(Helm.NAMESPACE);
        api.patch(
                "/api/v1/namespaces/" + Helm.NAMESPACE,
                "metadata: { labels: { pod-security.kubernetes.io/enforce: restricted } }");
        return new RealNode(api, directory);
    }

    static Path releasedChart() {
        return Path.of(System.getenv("MILLRACE_RELEASED_CHART"));
    }

    /** Installs or upgrades, and waits for the pods. */
    void helm(String command, Path chart, String values) throws Exception {
        new Helm(directory, chart).run(command, values);
        awaitRollout(chart);
    }

    /** Runs helm or kubectl in the chart's namespace. */
    String run(String program, String arguments) throws Exception {
        return Shell.HOST.run("HOME=$1 \"$2\" --namespace \"$3\" " + arguments, directory, program, Helm.NAMESPACE);
    }

    /** Waits until the old pods have ended, and two pods run this chart's image without a restart. */
    void awaitRollout(Path chart) throws Exception {
        String version = Manifests.parse(Files.readString(chart.resolve("Chart.yaml")))
                .get(0)
                .get("appVersion")
                .asString();
        run("kubectl", "rollout status deployment/edge --timeout 8m");
        eventually(() ->
                assertThat(api.get(PODS).findValuesAsString("restartCount")).containsExactly("0", "0"));
        assertThat(api.get(PODS).findValuesAsString("image")).containsOnly(Helm.IMAGE + ":" + version);
    }

    /** Checks that no Service and no pod remains. */
    void uninstall() throws Exception {
        run("helm", "uninstall edge --ignore-not-found");
        eventually(() -> assertThat(services()).isEmpty());
        eventually(() -> assertThat(api.get(PODS).get("items")).isEmpty());
    }

    List<String> services() {
        return api.get(LoadBalancers.SERVICES)
                .get("items")
                .valueStream()
                .map(Manifests::name)
                .toList();
    }
}
