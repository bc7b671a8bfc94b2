package io.millrace.proxy.feature.kubernetes.model;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A Service that the controller has created for one Gateway. It is the only record of the Gateway's private ports, so all
 * nodes agree on them.
 *
 * @param privatePorts the port of the pods for each port of the Gateway
 */
@NullMarked
public record GatewayService(ObjectKey key, Owner owner, Map<Port, Integer> privatePorts, List<String> addresses) {

    /** The annotation with {@code NAMESPACE/NAME/UID} of the Gateway. Its name has the version of the format. */
    public static final String OWNER = "millrace.io/gateway.v1";

    /** Linux's ephemeral ports end at 60999. */
    public static final int FIRST_PORT = 61_000;

    public static final int LAST_PORT = 65_535;

    /** A Gateway. One that is created again under its name is another. */
    public record Owner(ObjectKey key, String uid) {
        private static final int MAX_PREFIX = 42;

        public static Owner of(ApiObject gateway) {
            return new Owner(gateway.key(), gateway.uid());
        }

        public String text() {
            return key.namespace() + "/" + key.name() + "/" + uid;
        }

        public String serviceName(ObjectKey published) {
            String name = published.name();
            return name.substring(0, Math.min(name.length(), MAX_PREFIX)) + "-" + ObjectNames.hash(name + "/" + text());
        }
    }

    /** All of them, oldest first. */
    public record FindAll() implements Inputs.Query<List<GatewayService>> {
        @Override
        public List<GatewayService> compute(Inputs inputs) {
            ObjectKey published = inputs.settings().publishService();
            return published == null || inputs.settings().gatewayServices() == null
                    ? List.of()
                    : inputs.in(ObjectKind.SERVICE, published.namespace()).stream()
                            .flatMap(each -> Stream.ofNullable(read(each.key(), each.json(), published)))
                            .toList();
        }
    }

    /** Returns null for any other Service, including a copy of ours and one of another release. */
    public static @Nullable GatewayService read(ObjectKey key, JsonNode service, ObjectKey published) {
        String[] parts =
                service.at("/metadata/annotations").path(OWNER).asString("").split("/", -1);
        Owner owner =
                parts.length == 3 ? new Owner(new ObjectKey(ObjectKind.GATEWAY, parts[0], parts[1]), parts[2]) : null;
        if (owner == null || !owner.serviceName(published).equals(key.name())) {
            return null;
        }
        return new GatewayService(key, owner, portsOf(service), PublishedAddresses.of(service));
    }

    /** The target port for each port of a Service. */
    public static Map<Port, Integer> portsOf(JsonNode service) {
        Map<Port, Integer> ports = new TreeMap<>();
        service.at("/spec/ports")
                .forEach(
                        each -> ports.put(Port.of(each), each.path("targetPort").asInt(0)));
        return ports;
    }
}
