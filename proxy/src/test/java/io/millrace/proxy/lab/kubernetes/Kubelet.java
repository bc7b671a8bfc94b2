package io.millrace.proxy.lab.kubernetes;

import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import tools.jackson.databind.JsonNode;

/**
 * A stand-in for the scheduler, the kubelets and the DNS server. It has one Node in each of two zones, and acts only in
 * {@link #sync}. The chart's image runs as a {@link ChartPod}, and any other as an {@link EchoPod}.
 */
final class Kubelet {
    /** Where pods reach the API server. */
    static final String NODE_ADDRESS = "10.2.0.1";
    /** Addresses that are local in every pod of the chart, and routed to the last one that became ready. */
    static final String GATEWAY_ADDRESSES = "10.3.0.0/27";

    private static final String ZONE_LABEL = "topology.kubernetes.io/zone";
    private static final List<String> ZONES = List.of("zone-a", "zone-b");

    private final Map<String, Pod> pods = new LinkedHashMap<>();
    private final List<ChartPod> serving = new CopyOnWriteArrayList<>();
    private final ApiServer api;
    private final Path directory;
    private int started;

    Kubelet(ApiServer api, Path directory) throws IOException, InterruptedException {
        this.api = api;
        this.directory = directory;
        // Without a MAC address of its own, a bridge changes it as pods come and go.
        Shell.HOST.run("""
                ip link add pods address 02:00:00:00:00:01 up type bridge
                ip address add "$1/24" dev pods
                ip address add 10.1.0.0/24 dev lo
                """, NODE_ADDRESS);
        for (String zone : ZONES) {
            api.apply(
                    "",
                    "{ apiVersion: v1, kind: Node, metadata: { name: %s, labels: { %s: %1$s } } }"
                            .formatted(zone, ZONE_LABEL));
        }
    }

    /** Starts, probes and stops pods once, and returns the names of those that are not ready. */
    List<String> sync() throws IOException, InterruptedException {
        List<String> unsettled = new ArrayList<>();
        JsonNode objects = api.get("/api/v1/pods").get("items");
        for (JsonNode object : objects) {
            String path = "/api/v1/namespaces/" + Manifests.namespace(object) + "/pods/" + Manifests.name(object);
            boolean deleted = object.get("metadata").has("deletionTimestamp");
            if (deleted) {
                stop(path);
            } else if (!pods.containsKey(path)) {
                start(path, object);
            }
            if (deleted || !probe(path, object)) {
                unsettled.add(Manifests.name(object));
            }
        }
        publishHeadlessServices();
        return unsettled;
    }

    private void start(String path, JsonNode object) throws IOException {
        int number = 10 + started++;
        String zone = object.at("/spec/nodeSelector").path(ZONE_LABEL).asString(ZONES.get(number % ZONES.size()));
        api.post(
                path + "/binding",
                "{ metadata: { name: %s }, target: { name: %s } }".formatted(Manifests.name(object), zone));
        pods.put(
                path,
                object.at("/spec/containers/0/image").asString().startsWith(Helm.IMAGE)
                        ? new ChartPod(api, object.deepCopy(), "10.2.0." + number, directory)
                        : new EchoPod(object, "10.1.0." + number, zone));
    }

    private boolean probe(String path, JsonNode object) throws IOException, InterruptedException {
        Pod pod = pods.get(path);
        boolean ready = pod.ready();
        String status = ready ? "True" : "False";
        if (!object.get("status").has("podIP")
                || !object.at("/status/conditions/0/status").asString().equals(status)) {
            api.patch(path + "/status", """
                    status: { phase: Running, podIP: %s, podIPs: [ { ip: %1$s } ], conditions: [ { type: Ready, status: "%s" } ] }
                    """.formatted(pod.address(), status));
            if (pod instanceof ChartPod proxy) {
                serving.remove(proxy);
                if (ready) {
                    serving.add(proxy);
                    Shell.HOST.run("ip route replace \"$1\" via \"$2\"", GATEWAY_ADDRESSES, proxy.address());
                }
            }
        }
        return ready;
    }

    private void stop(String path) throws IOException, InterruptedException {
        Pod pod = pods.get(path);
        serving.remove(pod);
        // In place of a preStop hook that sleeps.
        if (pod instanceof EchoPod && serving.stream().anyMatch(proxy -> proxy.sendsTo(pod))) {
            return;
        }
        if (pod == null || pod.stop()) {
            api.delete(path + "?gracePeriodSeconds=0");
            pods.remove(path);
        }
    }

    private void publishHeadlessServices() throws IOException {
        String slices =
                "/apis/discovery.k8s.io/v1/namespaces/%s/endpointslices?labelSelector=service.kubernetes.io/headless";
        StringBuilder hosts = new StringBuilder();
        for (JsonNode slice : api.get(slices.formatted(Helm.NAMESPACE)).get("items")) {
            String service =
                    slice.at("/metadata/labels/kubernetes.io~1service-name").asString();
            for (JsonNode endpoint : slice.path("endpoints")) {
                if (endpoint.at("/conditions/ready").asBoolean()) {
                    hosts.append(endpoint.at("/addresses/0").asString() + " " + service + "\n");
                }
            }
        }
        Files.move(
                Files.writeString(directory.resolve("hosts.new"), hosts),
                directory.resolve("hosts"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    int podCount() {
        return pods.size();
    }

    /** The ready pods of the chart. Threading: any. */
    List<ChartPod> proxies() {
        return List.copyOf(serving);
    }

    /** The echo pods with this label {@code app}. */
    List<EchoPod> backends(String app) {
        return pods.values().stream()
                .filter(EchoPod.class::isInstance)
                .map(EchoPod.class::cast)
                .filter(pod -> pod.app().equals(app))
                .toList();
    }
}
