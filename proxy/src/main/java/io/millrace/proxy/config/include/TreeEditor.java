package io.millrace.proxy.config.include;

import io.millrace.proxy.config.schema.NodeKind;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Spot;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * Looks into YAML nodes that nothing has checked yet, and makes changed copies. It changes no node, since aliases share
 * them. Aliases also multiply the work, so past a limit it reports a problem and finds every node empty.
 */
@NullMarked
final class TreeEditor {
    private static final int STEPS_PER_VALUE = 20;

    private final Reading reading;
    private long steps;

    TreeEditor(Reading reading) {
        this.reading = reading;
    }

    /** The text of a scalar; empty for anything else. */
    static String text(@Nullable Node node) {
        return node instanceof ScalarNode scalar ? scalar.getValue() : "";
    }

    /** Where a node is written, if this editor returned it. */
    Spot spot(Node node) {
        return Spot.of(node, reading.pathOf(node, ""));
    }

    List<NodeTuple> entries(Node node) {
        return NodeKind.mapping(node) ? counted(node, ((MappingNode) node).getValue()) : List.of();
    }

    @Nullable
    Node get(Node mapping, String key) {
        return entries(mapping).stream()
                .filter(entry -> text(entry.getKeyNode()).equals(key))
                .map(NodeTuple::getValueNode)
                .findFirst()
                .orElse(null);
    }

    /** The values that these mappings have for a key, without the empty ones. Each keeps its path when it is moved. */
    List<Node> values(List<Node> mappings, String key) {
        List<Node> values = new ArrayList<>();
        for (Node mapping : mappings) {
            Node value = get(mapping, key);
            if (value != null && !NodeKind.empty(value)) {
                String parent = spot(mapping).path();
                reading.writtenAt(value, parent.isEmpty() ? key : parent + "." + key);
                values.add(value);
            }
        }
        return values;
    }

    /** The items of a list, or the single item that stands for one. */
    List<Node> items(Node list) {
        if (!NodeKind.sequence(list)) {
            return List.of(list);
        }
        List<Node> items = counted(list, ((SequenceNode) list).getValue());
        String path = spot(list).path();
        for (int i = 0; i < items.size(); i++) {
            reading.writtenAt(items.get(i), path, i);
        }
        return items;
    }

    /** A list at the place of another node. */
    Node list(Node place, List<Node> items) {
        return at(
                place, new SequenceNode(Tag.SEQ, true, items, FlowStyle.BLOCK, place.getStartMark(), Optional.empty()));
    }

    /** A copy of a mapping with this value, or without the key for null. A duplicate key stays, to be reported. */
    Node with(Node mapping, String key, @Nullable Node value) {
        List<NodeTuple> entries = new ArrayList<>(entries(mapping));
        List<String> keys =
                entries.stream().map(entry -> text(entry.getKeyNode())).toList();
        int index = keys.indexOf(key);
        if (index >= 0 && value != null) {
            entries.set(index, new NodeTuple(entries.get(index).getKeyNode(), value));
        } else if (value != null) {
            Node name = new ScalarNode(Tag.STR, true, key, ScalarStyle.PLAIN, value.getStartMark(), Optional.empty());
            entries.add(new NodeTuple(name, value));
        } else if (index >= 0 && index == keys.lastIndexOf(key)) {
            entries.remove(index);
        }
        return at(
                mapping,
                new MappingNode(Tag.MAP, true, entries, FlowStyle.BLOCK, mapping.getStartMark(), Optional.empty()));
    }

    private Node at(Node place, Node copy) {
        reading.writtenAt(copy, spot(place).path());
        return copy;
    }

    private <T> List<T> counted(Node node, List<T> children) {
        int maxSteps = STEPS_PER_VALUE * reading.maxValues();
        if (steps <= maxSteps && steps + children.size() > maxSteps) {
            reading.refuse(
                    spot(node),
                    "too many values once aliases are followed (expected: at most " + reading.maxValues() + ")");
        }
        steps += children.size();
        return steps > maxSteps ? List.of() : children;
    }
}
