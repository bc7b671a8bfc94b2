package io.millrace.proxy.config.schema;

import java.util.List;
import java.util.Map;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/** A section, or in its place {@code off}, which has no values, or {@code on}, which is the section without keys. */
public record OffOr(Section section) implements ValueType<Values> {

    private static final List<String> SWITCH = List.of("off", "on");

    @Override
    public Values read(Node node, String path, Reading reading) {
        if (NodeKind.mapping(node) || NodeKind.empty(node)) {
            return section.read(node, path, reading);
        }
        String text =
                NodeKind.text(node) ? reading.expandOrNull((ScalarNode) node, Variables.Scope.ANYWHERE, path) : "";
        if (text == null || Keywords.is(text, "off")) {
            return null;
        }
        if (Keywords.is(text, "on")) {
            Node noKeys =
                    new MappingNode(Tag.MAP, true, List.of(), FlowStyle.FLOW, node.getStartMark(), node.getEndMark());
            return section.read(noKeys, path, reading);
        }
        reading.refuse(Spot.of(node, path), NodeKind.wrong(node, expected()));
        return null;
    }

    @Override
    public String expected() {
        return words() + ", or " + section.expected();
    }

    /** The words that can stand for the section. */
    public String words() {
        return section.keys().stream().anyMatch(Key::required) ? "off" : "on, off";
    }

    @Override
    public Map<String, Object> schema() {
        return ConfigSchema.anyOf(
                ConfigSchema.anyOf(Keywords.schema(SWITCH), ScalarType.WITH_VARIABLE), section.schema());
    }
}
