package io.millrace.proxy.config.schema;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.comments.CommentLine;
import org.snakeyaml.engine.v2.common.Anchor;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.parser.Parser;

/**
 * Builds the nodes of an {@link Outline}, and puts the items back in place of their markers.
 *
 * <p>Errors: a {@link YamlEngineException} where only the whole text can show what is meant.
 */
@NullMarked
final class OutlineComposer extends CompactComposer {
    private static final int MAX_DESCRIPTION = 1 << 18;

    private final List<Outline.Run> runs;
    private final ParseBudget budget;
    private final IdentityHashMap<Node, Outline.Run> markers = new IdentityHashMap<>();

    /** Only those whose node is complete. */
    private final Map<String, Node> anchors = new HashMap<>();

    private final IdentityHashMap<Node, String> descriptions = new IdentityHashMap<>();
    private int found;
    private int depth;
    private boolean aliases;

    OutlineComposer(LoadSettings settings, Parser parser, Reading reading, List<Outline.Run> runs, ParseBudget budget) {
        super(settings, parser, reading);
        this.runs = runs;
        this.budget = budget;
    }

    /** Whether each marker was an item of a list. */
    boolean isComplete() {
        return found == runs.size() && markers.isEmpty();
    }

    /** Whether an item has an alias, and so perhaps a merge key. */
    boolean hasAliases() {
        return aliases;
    }

    @Override
    public Node next() {
        anchors.clear();
        return super.next();
    }

    @Override
    protected Node composeScalarNode(Optional<Anchor> anchor, List<CommentLine> comments) {
        Node node = compose(anchor, () -> super.composeScalarNode(anchor, comments));
        if (found < runs.size() && ((ScalarNode) node).getValue().equals(Outline.MARKER)) {
            Outline.Run run = runs.get(found++);
            Mark mark = node.getStartMark().orElseThrow();
            require(mark.getLine() == run.line && mark.getColumn() == run.column);
            require(depth + ItemParser.MAX_DEPTH <= YamlTree.MAX_DEPTH);
            markers.put(node, run);
            budget.nodes += run.nodes - 1;
            run.withAliases.forEach(this::bind);
        }
        return node;
    }

    @Override
    protected SequenceNode composeSequenceNode(Optional<Anchor> anchor) {
        return compose(anchor, () -> super.composeSequenceNode(anchor));
    }

    @Override
    protected Node composeMappingNode(Optional<Anchor> anchor) {
        return compose(anchor, () -> super.composeMappingNode(anchor));
    }

    private <N extends Node> N compose(Optional<Anchor> anchor, Supplier<N> composer) {
        anchor.ifPresent(name -> anchors.remove(name.getValue()));
        depth++;
        N node = composer.get();
        depth--;
        // An anchor of the same name within the node comes later, and so wins.
        anchor.ifPresent(name -> anchors.putIfAbsent(name.getValue(), node));
        return node;
    }

    @Override
    void onSequence(SequenceNode list) {
        if (markers.isEmpty() || list.getFlowStyle() != FlowStyle.BLOCK) {
            return;
        }
        List<Node> nodes = list.getValue();
        List<Node> written = new ArrayList<>(nodes);
        nodes.clear();
        for (Node node : written) {
            Outline.Run run = markers.remove(node);
            if (run == null) {
                nodes.add(node);
            } else {
                nodes.addAll(run.items);
            }
        }
    }

    /** An item loses its value if what its aliases stand for has changed or moved. */
    private void bind(ListItem item) {
        for (ListItem.Alias alias : item.aliases) {
            Node target = anchors.get(alias.name);
            require(target != null && (!alias.merged || NodeKind.mapping(target)));
            String description = descriptions.computeIfAbsent(target, OutlineComposer::describe);
            if (description.equals(alias.description)) {
                // The next comparison is then one of identity.
                descriptions.put(target, alias.description);
            } else {
                alias.description = description;
                item.type = null;
            }
            alias.target = target;
            aliases = true;
        }
    }

    private static String describe(Node node) {
        StringBuilder text = new StringBuilder();
        describe(node, 0, text);
        return text.toString();
    }

    /** An alias can make a node endless. */
    private static void describe(Node node, int level, StringBuilder text) {
        require(level < YamlTree.MAX_DEPTH && text.length() < MAX_DESCRIPTION && ListItem.of(node) == null);
        Mark mark = node.getStartMark().orElseThrow();
        text.append(mark.getLine()).append(':').append(mark.getColumn());
        append('!', node.getTag().getValue(), text);
        if (node instanceof MappingNode mapping) {
            text.append('{');
            for (NodeTuple entry : mapping.getValue()) {
                describe(entry.getKeyNode(), level + 1, text);
                describe(entry.getValueNode(), level + 1, text);
            }
            text.append('}');
        } else if (node instanceof SequenceNode list) {
            text.append('[');
            list.getValue().forEach(item -> describe(item, level + 1, text));
            text.append(']');
        } else {
            ScalarNode scalar = (ScalarNode) node;
            require(!scalar.getValue().equals(Outline.MARKER));
            append(scalar.isPlain() ? ' ' : '"', scalar.getValue(), text);
        }
    }

    /** The length keeps a word from passing for structure. */
    private static void append(char kind, String word, StringBuilder text) {
        text.append(kind).append(word.length()).append(':').append(word);
    }

    private static void require(boolean certain) {
        if (!certain) {
            throw new YamlEngineException("the outline does not stand for the file");
        }
    }
}
