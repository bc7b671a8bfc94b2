package io.millrace.proxy.config.schema;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * A list of values of one type. A single item may stand in place of a list of one.
 *
 * @param itemName what one item is called
 * @param loneItem whether a single item is the usual form, which messages and the reference then name first
 */
public record ListType<T>(String itemName, ValueType<T> item, int min, int max, boolean loneItem)
        implements ValueType<List<Located<T>>> {

    public static <T> ListType<T> of(String itemName, ValueType<T> item, int min, int max) {
        return new ListType<>(itemName, item, min, max, false);
    }

    @Override
    public List<Located<T>> read(Node node, String path, Reading reading) {
        if (min == 0 && NodeKind.empty(node)) {
            reading.show(node, List.of());
            return List.of();
        }
        if (isSingleItem(node)) {
            Located<T> single = new Located<>(item.read(node, path, reading), Spot.of(node, path));
            if (single.value() == null
                    && node instanceof ScalarNode text
                    && text.getValue().contains(",")) {
                reading.advise(single.spot(), "several values need brackets: [ a, b ]");
            }
            return List.of(single);
        }
        if (!NodeKind.sequence(node)) {
            reading.refuse(Spot.of(node, path), NodeKind.wrong(node, expected()));
            return null;
        }
        List<Node> nodes = ((SequenceNode) node).getValue();
        if (nodes.size() < min || nodes.size() > max) {
            String problem = nodes.isEmpty() ? "empty list" : nodes.size() + " items";
            reading.refuse(Spot.of(node, path), problem + " (expected: " + expected() + ")");
        }
        return items(nodes, path, reading);
    }

    /** A mapping without any key of an item, such as pools keyed by their names, is rather a misshapen list. */
    private boolean isSingleItem(Node node) {
        if (NodeKind.mapping(node) && item.section() != null) {
            return item.section().recognizes((MappingNode) node);
        }
        return loneItem
                ? !NodeKind.sequence(node)
                : NodeKind.text(node) && !NodeKind.empty(node) && !(item instanceof Section);
    }

    private List<Located<T>> items(List<Node> nodes, String path, Reading reading) {
        List<Located<T>> items = new ArrayList<>(Math.min(nodes.size(), max));
        SectionCache.Pass cache = item.section() != null && item.section().isCached() ? reading.cacheOrNull() : null;
        for (int i = 0; i < Math.min(nodes.size(), max); i++) {
            Located<T> cached = cache == null ? null : cache.readOrNull(item, nodes.get(i), path, i, reading);
            if (cached != null) {
                items.add(cached);
                continue;
            }
            String inside = reading.pathOf(nodes.get(i), path + "[" + i + "]");
            if (!reading.tryVisit(nodes.get(i), inside)) {
                break;
            }
            items.add(new Located<>(item.read(nodes.get(i), inside, reading), Spot.of(nodes.get(i), inside)));
        }
        return List.copyOf(items);
    }

    @Override
    public String expected() {
        String list = "a list of " + min + ".." + max + " " + itemName;
        return loneItem ? item.expected() + ", or " + list : list;
    }

    @Override
    public Map<String, Object> schema() {
        Map<String, Object> list =
                new TreeMap<>(Map.of("type", "array", "items", item.schema(), "minItems", min, "maxItems", max));
        // A copy of a section's schema at each level of lists would multiply the size of the whole.
        Map<String, Object> single = item instanceof Section ? Map.of("type", "object") : item.schema();
        Map<String, Object> forms = ConfigSchema.anyOf(list, single);
        return min == 0 ? ConfigSchema.anyOf(forms, ConfigSchema.NULL) : forms;
    }

    @Override
    public Section section() {
        return item.section();
    }

    @Override
    public String pathSuffix() {
        return "[]";
    }
}
