package io.millrace.proxy.config.schema;

import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * A list of sections that is read only after the keys beside it. Each item is converted as soon as it is read, so the
 * positions of its values do not stay in memory. That keeps lists of many thousand items small.
 */
@NullMarked
public record DeferredList(ListType<Values> list) implements ValueType<Node> {

    public static DeferredList of(String itemName, Section item, int min, int max) {
        return new DeferredList(ListType.of(itemName, item, min, max));
    }

    /** Reads the list under {@code key}, if there is one, and passes on each item that is a section. */
    public static void forEach(Values parent, Key<Node> key, Reading reading, Consumer<Located<Values>> action) {
        Located<Node> node = parent.located(key);
        if (node != null && node.value() != null && key.type() instanceof DeferredList deferred) {
            ListType<Values> list = deferred.list();
            ListType.of(list.itemName(), new Item(list.item(), action), list.min(), list.max())
                    .read(node.value(), node.spot().path(), reading);
        }
    }

    @Override
    public Node read(Node node, String path, Reading reading) {
        return node;
    }

    @Override
    public String expected() {
        return list.expected();
    }

    @Override
    public Map<String, Object> schema() {
        return list.schema();
    }

    @Override
    public Section section() {
        return list.section();
    }

    @Override
    public String pathSuffix() {
        return list.pathSuffix();
    }

    private record Item(ValueType<Values> type, Consumer<Located<Values>> action) implements ValueType<Boolean> {
        @Override
        public Boolean read(Node node, String path, Reading reading) {
            Values values = type.read(node, path, reading);
            if (values != null) {
                action.accept(new Located<>(values, Spot.of(node, path)));
            }
            return values != null;
        }

        @Override
        public String expected() {
            return type.expected();
        }

        @Override
        public Map<String, Object> schema() {
            return type.schema();
        }

        @Override
        public Section section() {
            return type.section();
        }
    }
}
