package io.millrace.proxy.feature.plugin;

import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.ValueType;
import io.millrace.proxy.config.schema.Variables;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * The free-form {@code settings} of a filter or source. Any value may be a secret.
 *
 * @param values maps, lists and strings
 * @param origins where each top-level key is written
 * @param directory where relative file names start
 */
@NullMarked
record PluginSettings(Map<String, Object> values, Map<String, Origin> origins, Path directory) {
    static final PluginSettings NONE = new PluginSettings(Map.of(), Map.of(), Path.of(""));

    @Override
    public String toString() {
        return values.keySet().toString();
    }

    /** Reads scalars as they are written, so that 007 and 1.10 lose nothing. */
    static final class Type implements ValueType<PluginSettings> {
        /** Aliases can nest deeper than the text does. */
        private static final int MAX_DEPTH = 16;

        @Override
        public @Nullable PluginSettings read(Node node, String path, Reading reading) {
            if (NodeKind.empty(node)) {
                return NONE;
            }
            if (!NodeKind.mapping(node)) {
                reading.refuse(Spot.of(node, path), "wrong type (expected: " + expected() + ")");
                return null;
            }
            Map<String, Origin> origins = new HashMap<>();
            for (NodeTuple entry : ((MappingNode) node).getValue()) {
                reading.hide(entry.getValueNode());
                if (entry.getKeyNode() instanceof ScalarNode key) {
                    origins.put(
                            key.getValue(),
                            reading.origin(Spot.of(key, path + "." + Refused.printable(key.getValue()))));
                }
            }
            return new PluginSettings(map((MappingNode) node, path, reading, 0), origins, reading.beside(""));
        }

        private static Map<String, Object> map(MappingNode node, String path, Reading reading, int depth) {
            Map<String, Object> map = new LinkedHashMap<>();
            for (NodeTuple entry : node.getValue()) {
                if (!(entry.getKeyNode() instanceof ScalarNode key)) {
                    reading.refuse(Spot.of(entry.getKeyNode(), path), NodeKind.wrong(entry.getKeyNode(), "a name"));
                } else if (map.put(key.getValue(), value(entry.getValueNode(), path, reading, depth + 1)) != null) {
                    reading.refuse(Spot.of(key, path), new Refused("duplicate key", "once"), key.getValue());
                }
            }
            return Collections.unmodifiableMap(map);
        }

        private static Object value(Node node, String path, Reading reading, int depth) {
            if (!reading.tryVisit(node, path)) {
                return "";
            }
            if (depth > MAX_DEPTH) {
                reading.refuse(Spot.of(node, path), "nested too deeply (expected: at most " + MAX_DEPTH + " levels)");
            } else if (NodeKind.mapping(node)) {
                return map((MappingNode) node, path, reading, depth);
            } else if (NodeKind.sequence(node)) {
                return ((SequenceNode) node)
                        .getValue().stream()
                                .map(item -> value(item, path, reading, depth + 1))
                                .toList();
            } else if (NodeKind.text(node)) {
                String text = Objects.requireNonNullElse(
                        reading.expandOrNull((ScalarNode) node, Variables.Scope.PAYLOAD, path), "");
                noteIfFile(text, reading);
                return text;
            } else {
                reading.refuse(Spot.of(node, path), NodeKind.wrong(node, "text, a list or a mapping"));
            }
            return "";
        }

        /** Only the plug-in knows which of its settings name files of secrets. */
        private static void noteIfFile(String text, Reading reading) {
            try {
                Path file = reading.beside(text);
                if (Files.isRegularFile(file)) {
                    reading.notePrivate(file);
                }
            } catch (InvalidPathException noFileName) {
                // Any text is a valid setting.
            }
        }

        @Override
        public String expected() {
            return "keys and values that the plug-in defines";
        }

        @Override
        public Map<String, Object> schema() {
            return Map.of("type", List.of("object", "null"));
        }
    }
}
