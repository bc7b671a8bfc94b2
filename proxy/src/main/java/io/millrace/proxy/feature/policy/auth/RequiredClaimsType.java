package io.millrace.proxy.feature.policy.auth;

import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.value.LogPart;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;

/** Claim names, each with one or more accepted values. */
@NullMarked
final class RequiredClaimsType implements ValueType<Map<String, List<String>>> {
    private static final int MAX_CLAIMS = 32;
    private static final ScalarType<String> NAME = LogPart.Claim.nameType();
    private static final ListType<String> VALUES = new ListType<>("values", JwtSpec.text("a value"), 1, 64, true);

    @Override
    public @Nullable Map<String, List<String>> read(Node node, String path, Reading reading) {
        if (!NodeKind.mapping(node)) {
            reading.refuse(Spot.of(node, path), NodeKind.wrong(node, expected()));
            return null;
        }
        List<NodeTuple> entries = ((MappingNode) node).getValue();
        if (entries.size() > MAX_CLAIMS) {
            reading.refuse(Spot.of(node, path), entries.size() + " claims (expected: " + expected() + ")");
            return null;
        }
        Map<String, List<String>> claims = new LinkedHashMap<>();
        for (NodeTuple entry : entries) {
            Node key = entry.getKeyNode();
            boolean visited = reading.tryVisit(key, path) && reading.tryVisit(entry.getValueNode(), path);
            String name = visited ? NAME.read(key, path, reading) : null;
            List<Located<String>> values =
                    name == null ? null : VALUES.read(entry.getValueNode(), path + "." + name, reading);
            if (values != null
                    && claims.put(name, values.stream().map(Located::value).toList()) != null) {
                reading.refuse(Spot.of(key, path), new Refused("duplicate claim", "once, with a list of values"), name);
            }
        }
        return claims;
    }

    @Override
    public String expected() {
        return "claim names, each with a value or a list, at most " + MAX_CLAIMS;
    }

    @Override
    public Map<String, Object> schema() {
        Map<String, Object> schema = new LinkedHashMap<>();
        schema.put("type", "object");
        schema.put("maxProperties", MAX_CLAIMS);
        schema.put("propertyNames", NAME.schema());
        schema.put("additionalProperties", Map.of("type", List.of("string", "number", "boolean", "array")));
        return schema;
    }
}
