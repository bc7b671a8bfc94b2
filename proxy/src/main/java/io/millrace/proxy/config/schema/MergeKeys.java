package io.millrace.proxy.config.schema;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * Replaces each YAML merge key ({@code <<: *a}, {@code <<: [*a, *b]}) with the entries that it names.
 *
 * <p>A mapping's own keys win over merged ones, and an earlier source wins over a later one. Merged entries are the
 * original nodes, so errors point to the line where a value is written.
 *
 * <p>Limits: at most {@value Reading#MAX_VALUES} merged sources and entries in all files, or as many as they have nodes.
 * Each node is visited once, in file order. An anchor precedes its aliases, so the recursion is no deeper than the nesting of the text.
 */
@NullMarked
final class MergeKeys {

    private static final String KEY = "<<";
    private static final String EXPECTED = "an alias of a mapping, <<: *a, or a list of them, <<: [ *a, *b ]";

    private final Reading reading;
    /** False while the children of a collection are being visited. */
    private final IdentityHashMap<Node, Boolean> finished = new IdentityHashMap<>();

    private final int maxMerged;
    private int merged;

    private MergeKeys(int maxMerged, Reading reading) {
        this.maxMerged = maxMerged;
        this.reading = reading;
    }

    /** Resolves all merge keys below {@code root} in place. Returns false if the limit was exceeded. */
    static boolean resolve(Node root, ParseBudget budget, Reading reading) {
        MergeKeys keys = new MergeKeys(Math.max(Reading.MAX_VALUES, budget.nodes), reading);
        keys.merged = budget.merged;
        keys.visit(root);
        budget.merged = keys.merged;
        return keys.merged <= keys.maxMerged;
    }

    private void visit(Node node) {
        ListItem item = ListItem.of(node);
        if (item != null) {
            // It merges when it is parsed. Its sources stand above it, so they are finished.
            for (ListItem.Alias alias : item.aliases) {
                merged += alias.merged && alias.target instanceof MappingNode source
                        ? 1 + source.getValue().size()
                        : 0;
                merged = Math.min(merged, maxMerged + 1);
            }
            return;
        }
        if (node instanceof ScalarNode || finished.putIfAbsent(node, false) != null) {
            return;
        }
        if (node instanceof SequenceNode list) {
            list.getValue().forEach(this::visit);
        } else if (node instanceof MappingNode mapping) {
            for (NodeTuple entry : mapping.getValue()) {
                visit(entry.getKeyNode());
                visit(entry.getValueNode());
            }
            List<NodeTuple> merges =
                    mapping.getValue().stream().filter(MergeKeys::isMerge).toList();
            if (merges.size() > 1) {
                refuse(
                        merges.get(1).getKeyNode(),
                        "duplicate key \"<<\" (expected: once, with a list: <<: [ *a, *b ])");
            }
            if (!merges.isEmpty()) {
                mapping.setValue(flattened(mapping.getValue(), this::entriesOf));
            }
        }
        finished.put(node, true);
    }

    /** The entries with the first merge key resolved. {@code entriesOf} gets a source and the merge key. */
    static List<NodeTuple> flattened(List<NodeTuple> written, BiFunction<Node, Node, List<NodeTuple>> entriesOf) {
        NodeTuple merge =
                written.stream().filter(MergeKeys::isMerge).findFirst().orElseThrow();
        List<NodeTuple> entries = new ArrayList<>(written);
        entries.removeIf(MergeKeys::isMerge);
        Set<@Nullable String> taken = new HashSet<>();
        entries.forEach(entry -> taken.add(name(entry)));
        Node key = merge.getKeyNode();
        Node value = merge.getValueNode();
        for (Node source : value instanceof SequenceNode list ? list.getValue() : List.of(value)) {
            // Duplicates within one source are kept, so that they are reported like any other duplicate key.
            List<NodeTuple> added = entriesOf.apply(source, key).stream()
                    .filter(entry -> !taken.contains(name(entry)))
                    .toList();
            added.forEach(entry -> taken.add(name(entry)));
            entries.addAll(added);
        }
        return entries;
    }

    private List<NodeTuple> entriesOf(Node source, Node key) {
        List<NodeTuple> entries = List.of();
        if (merged > maxMerged) {
            return entries;
        }
        if (!NodeKind.mapping(source)) {
            refuse(key, "cannot merge: " + NodeKind.wrong(source, EXPECTED));
        } else if (!finished.getOrDefault(source, false)) {
            refuse(key, "cannot merge a mapping into itself (expected: an anchor outside of this mapping)");
        } else {
            entries = ((MappingNode) source).getValue();
        }
        merged += 1 + entries.size();
        if (merged > maxMerged) {
            refuse(key, "too many values once merge keys are followed (expected: at most " + maxMerged + ")");
        }
        return entries;
    }

    private static boolean isMerge(NodeTuple entry) {
        return isMergeKey(entry.getKeyNode());
    }

    static boolean isMergeKey(Node node) {
        return node instanceof ScalarNode key && key.isPlain() && key.getValue().equals(KEY);
    }

    private static @Nullable String name(NodeTuple entry) {
        return entry.getKeyNode() instanceof ScalarNode key ? key.getValue() : null;
    }

    private void refuse(Node node, String message) {
        reading.refuse(Spot.of(node, ""), message);
    }
}
