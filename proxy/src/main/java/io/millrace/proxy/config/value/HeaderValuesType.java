package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.ForeignVariables;
import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Variables;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/**
 * Header names with a value each, which may hold variables.
 *
 * @param secret whether the values may be credentials, which neither messages nor the admin API show
 * @param parameters whether they are FastCGI parameters instead, whose values may have several lines
 */
@NullMarked
public record HeaderValuesType(ScalarType<String> name, ValueTemplate.Phase phase, boolean secret, boolean parameters)
        implements ValueType<Map<String, ValueTemplate>> {

    private static final int MAX_HEADERS = 64;
    private static final int MAX_VALUE = 8192;
    private static final String VALUE_EXPECTED = "one line of text, at most " + MAX_VALUE + " characters";

    public HeaderValuesType(ScalarType<String> name, ValueTemplate.Phase phase, boolean secret) {
        this(name, phase, secret, false);
    }

    public static HeaderValuesType ofParameters(ScalarType<String> name) {
        return new HeaderValuesType(name, ValueTemplate.Phase.REQUEST, true, true);
    }

    private String item() {
        return parameters ? "parameter" : "header";
    }

    @Override
    public @Nullable Map<String, ValueTemplate> read(Node node, String path, Reading reading) {
        if (!NodeKind.mapping(node)) {
            reading.refuse(Spot.of(node, path), NodeKind.wrong(node, expected()));
            return null;
        }
        List<NodeTuple> entries = ((MappingNode) node).getValue();
        if (entries.size() > MAX_HEADERS) {
            reading.refuse(Spot.of(node, path), entries.size() + " " + item() + "s (expected: " + expected() + ")");
            return null;
        }
        Map<String, ValueTemplate> headers = new LinkedHashMap<>();
        Map<String, Spot> seen = new HashMap<>();
        for (NodeTuple entry : entries) {
            Node key = entry.getKeyNode();
            boolean visited = reading.tryVisit(key, path) && reading.tryVisit(entry.getValueNode(), path);
            String header = visited ? name.read(key, path, reading) : null;
            if (header == null) {
                continue;
            }
            Spot first = seen.putIfAbsent(header.toLowerCase(Locale.ROOT), Spot.of(key, path));
            if (first != null) {
                Refused duplicate = new Refused("duplicate " + item(), "once; first on line " + first.line());
                reading.refuse(Spot.of(key, path), duplicate, header);
            }
            ValueTemplate value = value(entry.getValueNode(), path + "." + header, header, reading);
            if (value != null) {
                headers.put(header, value);
            }
        }
        return headers;
    }

    private @Nullable ValueTemplate value(Node node, String path, String header, Reading reading) {
        if (secret) {
            reading.hide(node);
        }
        if (!(node instanceof ScalarNode scalar) || !NodeKind.text(node)) {
            reading.refuse(Spot.of(node, path), "wrong type (expected: " + VALUE_EXPECTED + ")");
            return null;
        }
        String text = reading.expandOrNull(scalar, Variables.Scope.ANYWHERE, path);
        if (text == null) {
            return null;
        }
        if (text.length() > MAX_VALUE || text.strip().chars().anyMatch(this::isForbidden)) {
            reading.refuse(Spot.of(node, path), "not valid (expected: " + VALUE_EXPECTED + ")");
            return null;
        }
        ForeignVariables.warn(scalar.getValue(), Spot.of(node, path), reading);
        try {
            return ValueTemplate.parse(text.strip(), phase);
        } catch (Refused refused) {
            reading.refuse(Spot.of(node, path), refused, header);
            return null;
        }
    }

    private boolean isForbidden(int c) {
        return (c < ' ' && c != '\t' && !(parameters && c == '\n')) || c == 0x7f;
    }

    @Override
    public String expected() {
        return item() + " names with their values, at most " + MAX_HEADERS;
    }

    @Override
    public Map<String, Object> schema() {
        Map<String, Object> schema = new LinkedHashMap<>();
        schema.put("type", "object");
        schema.put("maxProperties", MAX_HEADERS);
        schema.put("propertyNames", name.schema());
        schema.put("additionalProperties", Map.of("type", List.of("string", "number", "boolean")));
        return schema;
    }
}
