package io.millrace.proxy.lab.kubernetes;

import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/** Backends for a real node: an {@link EchoPod} in this JVM for each label {@code app} that a Service selects. */
final class EchoEndpoints {
    private final Map<String, EchoPod> byApp = new HashMap<>();
    private final Set<JsonNode> serviceUids = new HashSet<>();
    private final ApiClient api;

    EchoEndpoints(ApiClient api) throws IOException, InterruptedException {
        this.api = api;
        Shell.HOST.run("ip address add 10.1.0.0/24 dev lo");
    }

    List<EchoPod> backends(String app) {
        return List.of(byApp.computeIfAbsent(
                app,
                name -> new EchoPod(
                        Manifests.parse("metadata: { name: %s, labels: { app: %1$s } }".formatted(name))
                                .get(0),
                        "10.1.0." + (byApp.size() + 1),
                        "zone-a")));
    }

    /** Writes an EndpointSlice for each new Service. */
    void sync() {
        for (JsonNode service : api.get("/api/v1/services").get("items")) {
            String app = service.at("/spec/selector/app").asString();
            if (app.isEmpty() || !serviceUids.add(service.at("/metadata/uid"))) {
                continue;
            }
            List<String> ports = service.at("/spec/ports")
                    .valueStream()
                    .map(port -> "{ name: '%s', protocol: %s, port: %s }"
                            .formatted(port.path("name").asString(), port.get("protocol"), port.get("targetPort")))
                    .toList();
            api.apply(Manifests.namespace(service), """
                    apiVersion: discovery.k8s.io/v1
                    kind: EndpointSlice
                    metadata: { name: %s, labels: { kubernetes.io/service-name: %1$s } }
                    addressType: IPv4
                    ports: %s
                    endpoints: [ { addresses: [ %s ] } ]
                    """.formatted(
                            Manifests.name(service), ports, backends(app).get(0).address()));
        }
    }
}
