package io.millrace.proxy.lab.kubernetes;

import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.util.Locale;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * A stand-in for a cloud's load balancers and kube-proxy, which acts only in {@link #sync}. A Service's address leads to the
 * pod that writes status, so a request needs no retry once status is there. Its {@link #twin} leads to the other pod.
 */
final class LoadBalancers {
    static final String SERVICES = "/api/v1/namespaces/" + Helm.NAMESPACE + "/services";
    private static final String BLOCK = "192.0.2.";
    private static final String TWIN_BLOCK = "198.51.100.";

    private final ApiServer api;
    private int nextHost = 81;
    private String rules = "";

    LoadBalancers(ApiServer api) throws IOException, InterruptedException {
        this.api = api;
        // A port without a rule is then refused.
        Shell.HOST.run("for block; do ip route add local ${block}0/24 dev lo; done", BLOCK, TWIN_BLOCK);
    }

    static String twin(String address) {
        return address.replace(BLOCK, TWIN_BLOCK);
    }

    void sync() throws IOException, InterruptedException {
        String leader = api.get("/apis/coordination.k8s.io/v1/namespaces/" + Helm.NAMESPACE + "/leases")
                .findPath("holderIdentity")
                .asString();
        JsonNode slices = api.get("/apis/discovery.k8s.io/v1/namespaces/" + Helm.NAMESPACE + "/endpointslices")
                .get("items");
        StringBuilder next = new StringBuilder();
        for (JsonNode service :
                api.get(SERVICES + "?fieldSelector=spec.type=LoadBalancer").get("items")) {
            String address = addressOf(service);
            for (JsonNode slice : slices) {
                if (slice.at("/metadata/labels/kubernetes.io~1service-name")
                        .asString()
                        .equals(Manifests.name(service))) {
                    slice.path("endpoints")
                            .valueStream()
                            .filter(pod -> pod.at("/conditions/ready").asBoolean())
                            .forEach(pod -> next.append(rules(
                                    service,
                                    leader.startsWith(pod.at("/targetRef/name").asString()) ? address : twin(address),
                                    pod)));
                }
            }
        }
        if (!rules.contentEquals(next)) {
            rules = next.toString();
            Shell.HOST.run(
                    "echo \"$1\" | nft -f -",
                    "table ip services\ndelete table ip services\n"
                            + "table ip services {\nchain output {\ntype nat hook output priority -100\n" + rules
                            + "}\n}");
        }
    }

    private String addressOf(JsonNode service) {
        String address = service.at("/status/loadBalancer/ingress/0/ip").asString();
        if (address.isEmpty()) {
            address = service.at("/spec/loadBalancerIP").asString(BLOCK + nextHost++);
            api.patch(
                    SERVICES + "/" + Manifests.name(service) + "/status",
                    "status: { loadBalancer: { ingress: [ { ip: %s } ] } }".formatted(address));
        }
        return address;
    }

    private static String rules(JsonNode service, String address, JsonNode pod) {
        return service.at("/spec/ports")
                .valueStream()
                .map(port -> "ip daddr %s %s dport %s dnat to %s:%s\n"
                        .formatted(
                                address,
                                port.get("protocol").asString().toLowerCase(Locale.ROOT),
                                port.get("port"),
                                pod.at("/addresses/0").asString(),
                                port.get("targetPort")))
                .collect(Collectors.joining());
    }
}
