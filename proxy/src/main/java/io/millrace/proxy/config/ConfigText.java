package io.millrace.proxy.config;

import io.millrace.proxy.config.schema.ConfigFile;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.YamlTree;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.value.Sha256;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * The text of a valid configuration, for those who are to see what runs.
 *
 * <p>Threading: immutable. Why the text is kept: the file may have changed since.
 */
public final class ConfigText {

    /** What stands in place of a secret. */
    public static final String HIDDEN = "***";

    private final String file;
    private final byte[] bytes;
    private final Map<String, String> environment;
    /** Computed on first use. */
    private String sha256;

    ConfigText(String file, byte[] bytes, Map<String, String> environment) {
        this.file = file;
        this.bytes = bytes;
        this.environment = environment;
    }

    /** The file as the user called it. */
    public String file() {
        return file;
    }

    /** The file's content, with its secrets. */
    public byte[] bytes() {
        return bytes.clone();
    }

    /** The SHA-256 of the file's bytes as {@code sha256sum} prints it. */
    public String sha256() {
        String known = sha256;
        if (known == null) {
            known = Sha256.hex(bytes);
            sha256 = known;
        }
        return known;
    }

    /** The hash of what a file holds now; null if it cannot be read as a configuration. */
    public static String sha256OrNull(Path file) {
        byte[] content = ConfigFile.bytesOrNull(file, new Reading(file.toString(), Map.of()));
        return content == null ? null : Sha256.hex(content);
    }

    /**
     * What the file says, as maps, lists, text, numbers and truth values, with {@value #HIDDEN} for each secret.
     *
     * <p>Merge keys and variables are resolved. Top-level {@code x-} keys are left out: nothing has checked them for
     * secrets or for aliases without end.
     *
     * <p>Why not the text itself: comments may hold anything, former passwords too.
     */
    public Map<String, Object> withoutSecrets() {
        return tree(secret -> HIDDEN);
    }

    /** As {@link #withoutSecrets}, but a secret only prints as {@value #HIDDEN}, and equals only the same secret. */
    public Map<String, Object> forComparison() {
        return tree(secret -> new Masked(content(secret)));
    }

    private record Masked(Object content) {
        @Override
        public String toString() {
            return HIDDEN;
        }
    }

    private static Object content(Node node) {
        if (node instanceof MappingNode map) {
            return map.getValue().stream()
                    .map(entry -> Map.entry(content(entry.getKeyNode()), content(entry.getValueNode())))
                    .toList();
        }
        return node instanceof SequenceNode list
                ? list.getValue().stream().map(ConfigText::content).toList()
                : ((ScalarNode) node).getValue();
    }

    private Map<String, Object> tree(Function<Node, Object> mask) {
        Reading reading = new Reading(file, environment);
        Node root = YamlTree.parseOrNull(ConfigReader.textOrNull(bytes, reading), ConfigSpec.ROOT, reading);
        ConfigSpec.read(root, reading);
        List<NodeTuple> entries = ((MappingNode) root).getValue();
        return shown(
                entries.stream().filter(entry -> !Section.isExtension(entry)).toList(), reading, mask);
    }

    private static Map<String, Object> shown(List<NodeTuple> entries, Reading reading, Function<Node, Object> mask) {
        Map<String, Object> map = new LinkedHashMap<>();
        for (NodeTuple entry : entries) {
            map.put(((ScalarNode) entry.getKeyNode()).getValue(), shown(entry.getValueNode(), reading, mask));
        }
        return map;
    }

    private static Object shown(Node node, Reading reading, Function<Node, Object> mask) {
        if (reading.hidden(node)) {
            return mask.apply(node);
        }
        if (node instanceof MappingNode map) {
            return shown(map.getValue(), reading, mask);
        }
        if (node instanceof SequenceNode list) {
            List<Object> items = new ArrayList<>();
            list.getValue().forEach(item -> items.add(shown(item, reading, mask)));
            return items;
        }
        return reading.shown((ScalarNode) node);
    }
}
