package io.millrace.proxy.feature.kubernetes.api;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/** A Service and each of its EndpointSlices rename a port at different times. The former name connects them meanwhile. */
@NullMarked
public final class PortRenames {

    private static final String FORMER_NAME = "formerName";

    private PortRenames() {}

    /** Adds the former name to each port that has kept its number, protocol and target under a new name. */
    static void remember(JsonNode object, String pointer, @Nullable ApiObject before) {
        if (before == null) {
            return;
        }
        Map<List<JsonNode>, JsonNode> byIdentity = new HashMap<>();
        Set<String> names = names(object.at(pointer));
        for (JsonNode old : before.json().at(pointer)) {
            // Several ports of a slice can have one number. The one whose name is gone was renamed.
            byIdentity.merge(identity(old), old, (one, other) -> names.contains(name(one)) ? other : one);
        }
        for (JsonNode port : object.at(pointer)) {
            JsonNode old = byIdentity.get(identity(port));
            if (old != null && port instanceof ObjectNode kept) {
                if (!names.contains(name(old))) {
                    kept.put(FORMER_NAME, name(old));
                } else if (old.has(FORMER_NAME)) {
                    kept.set(FORMER_NAME, old.get(FORMER_NAME));
                }
            }
        }
    }

    /** Gives the Service's name for a port to each slice that has it under another name. */
    public static void align(JsonNode servicePorts, String portName, List<JsonNode> slices) {
        JsonNode own = servicePorts
                .valueStream()
                .filter(port -> name(port).equals(portName))
                .findFirst()
                .orElse(MissingNode.getInstance());
        Set<String> current = names(servicePorts);
        for (JsonNode slice : slices) {
            if (!names(slice.path("ports")).contains(portName)) {
                slice.path("ports")
                        .valueStream()
                        .filter(port -> !current.contains(name(port)))
                        .filter(port -> port.path("port").equals(own.path("targetPort"))
                                || hadNameOf(own, port)
                                || hadNameOf(port, own))
                        .findFirst()
                        .ifPresent(port -> ((ObjectNode) port).put("name", portName));
            }
        }
    }

    private static boolean hadNameOf(JsonNode port, JsonNode other) {
        return name(other).equals(port.path(FORMER_NAME).stringValue(null));
    }

    private static List<JsonNode> identity(JsonNode port) {
        return List.of(port.path("port"), port.path("protocol"), port.path("targetPort"));
    }

    private static Set<String> names(JsonNode ports) {
        return ports.valueStream().map(PortRenames::name).collect(Collectors.toSet());
    }

    private static String name(JsonNode port) {
        return port.path("name").asString("");
    }
}
