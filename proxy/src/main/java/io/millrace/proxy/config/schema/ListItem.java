package io.millrace.proxy.config.schema;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * The text of one route, pool or certificate, with the value that was read from it. It lasts while its file has that
 * text anywhere. Its node is parsed only when someone looks inside.
 *
 * <p>Threading: the reading that holds the {@link SectionCache}. Other threads may read the text and the position.
 */
@NullMarked
final class ListItem {
    /** The node of an item. */
    private interface Holder {
        ListItem item();
    }

    /** One use of an alias, and what it stands for in the current reading. */
    static final class Alias {
        final String name;
        final boolean merged;

        @Nullable
        Node target;

        /** The content and position of the target. */
        String description = "";

        Alias(String name, boolean merged) {
            this.name = name;
            this.merged = merged;
        }
    }

    final String file;

    /** Whole lines, from the one with the dash. */
    final byte[] text;

    final int hash;
    final int lines;
    final int nodes;
    final List<Alias> aliases;
    final Node node;

    /** The first line, from 0. */
    int line;

    private String listPath = "";
    private int index;

    // The numbers of the last readings that found it in the file, gave it a path, and read it.
    int foundIn;
    int placedIn;
    int readIn;

    /** Null unless its value can be used again. */
    @Nullable
    ValueType<?> type;

    @Nullable
    Located<?> value;

    int visits;
    List<Reading.Step> steps = List.of();

    private ListItem(String file, byte[] text, int hash, ItemParser parser, Node parsed) {
        this.file = file;
        this.text = text;
        this.hash = hash;
        lines = parser.lines();
        nodes = parser.nodes();
        aliases = parser.aliases();
        int column = parsed.getStartMark().orElseThrow().getColumn();
        node = parsed instanceof ScalarNode scalar ? new Scalar(scalar, column) : new Mapping(column);
    }

    /** Null unless the {@link ItemParser} accepts the text. */
    static @Nullable ListItem parseOrNull(String file, byte[] text, int hash) {
        ItemParser parser = new ItemParser(file, text, 0, null);
        Node parsed = parser.itemOrNull();
        return parsed == null ? null : new ListItem(file, text, hash, parser, parsed);
    }

    /** The item that this is the node of, if any. */
    static @Nullable ListItem of(Node node) {
        return node instanceof Holder holder ? holder.item() : null;
    }

    void place(String list, int position) {
        // An equal string would only replace one that lives in the old generation already.
        if (!listPath.equals(list)) {
            listPath = list;
        }
        index = position;
    }

    String path() {
        return listPath + "[" + index + "]";
    }

    private final class Scalar extends ScalarNode implements Holder {
        private final int column;

        Scalar(ScalarNode parsed, int column) {
            super(parsed.getTag(), parsed.getValue(), parsed.getScalarStyle());
            this.column = column;
        }

        @Override
        public ListItem item() {
            return ListItem.this;
        }

        @Override
        public Optional<Mark> getStartMark() {
            return CompactComposer.markAt(file, line, column);
        }
    }

    private final class Mapping extends MappingNode implements Holder {
        private final int column;

        Mapping(int column) {
            super(Tag.MAP, List.of(), FlowStyle.AUTO);
            this.column = column;
        }

        @Override
        public ListItem item() {
            return ListItem.this;
        }

        @Override
        public List<NodeTuple> getValue() {
            return ((MappingNode) Objects.requireNonNull(new ItemParser(file, text, line, aliases).itemOrNull()))
                    .getValue();
        }

        @Override
        public Optional<Mark> getStartMark() {
            return CompactComposer.markAt(file, line, column);
        }
    }
}
