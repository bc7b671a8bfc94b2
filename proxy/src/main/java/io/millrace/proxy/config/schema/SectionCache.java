package io.millrace.proxy.config.schema;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/**
 * The values of the routes and pools of the last valid reading, by their content. A reload gets the same objects for
 * those that it does not change. A section is not cached if reading it has {@linkplain Reading#effects effects}.
 *
 * <p>Threading: any thread. Limits: the sections of one configuration, each of up to {@value #MAX_CHARACTERS} characters.
 */
@NullMarked
public final class SectionCache {
    private static final int MAX_CHARACTERS = 4096;

    private record Content(Section type, String text) {}

    /** {@code positions} is a hash of where the values were read, and {@code visits} is their number. */
    private record Entry(Content content, Values values, long positions, int visits) {}

    private volatile Map<Content, Entry> entries = Map.of();

    /** The use of the cache by one reading. Threading: one thread. */
    public final class Pass {
        private final Map<Content, Entry> used = new HashMap<>();
        private final StringBuilder text = new StringBuilder();
        private final boolean exactPositions;
        private boolean stalePositions;
        private long positions;

        private Pass(boolean exactPositions) {
            this.exactPositions = exactPositions;
        }

        /** Whether some values have the positions of an earlier text, so that messages may name the wrong line. */
        public boolean hasStalePositions() {
            return stalePositions;
        }

        /** Replaces the cached sections with those of this reading. */
        public void commit() {
            entries = used;
        }

        @Nullable
        Values read(Section type, Node node, String path, Reading reading, Supplier<@Nullable Values> reader) {
            text.setLength(0);
            positions = path.hashCode();
            if (!append(node, 0)) {
                return reader.get();
            }
            Content content = new Content(type, text.toString());
            Entry known = entries.get(content);
            if (known != null && (!exactPositions || known.positions == positions) && reading.tryCount(known.visits)) {
                stalePositions |= known.positions != positions;
                used.put(known.content, known);
                return known.values;
            }
            int effects = reading.effects();
            int visits = reading.visits();
            Values values = reader.get();
            if (values != null && reading.effects() == effects) {
                if (known != null) {
                    values.shareBuilt(known.values);
                }
                used.put(content, new Entry(content, values, positions, reading.visits() - visits));
            }
            return values;
        }

        /** Returns false if the node is too large. An alias can make it endless. */
        private boolean append(Node node, int depth) {
            Mark mark = node.getStartMark().orElseThrow();
            mix(mark.getName().hashCode());
            mix(mark.getLine());
            mix(mark.getColumn());
            if (!NodeKind.mapping(node) && !NodeKind.sequence(node) && !isString(node)) {
                append('!', node.getTag().getValue());
            }
            boolean fits = depth < YamlTree.MAX_DEPTH;
            if (node instanceof MappingNode mapping) {
                text.append('{');
                for (int i = 0; fits && i < mapping.getValue().size(); i++) {
                    NodeTuple entry = mapping.getValue().get(i);
                    fits = append(entry.getKeyNode(), depth + 1) && append(entry.getValueNode(), depth + 1);
                }
                text.append('}');
            } else if (node instanceof SequenceNode list) {
                text.append('[');
                for (int i = 0; fits && i < list.getValue().size(); i++) {
                    fits = append(list.getValue().get(i), depth + 1);
                }
                text.append(']');
            } else {
                ScalarNode scalar = (ScalarNode) node;
                append(scalar.isPlain() ? ' ' : '"', scalar.getValue());
            }
            return fits && text.length() <= MAX_CHARACTERS;
        }

        /** The length keeps a word from passing for structure. */
        private void append(char kind, String word) {
            int length = Math.min(word.length(), MAX_CHARACTERS);
            text.append(kind).append((char) length).append(word.substring(0, length));
        }

        private void mix(int value) {
            positions = Long.rotateLeft((positions + value) * 0x9E3779B97F4A7C15L, 29);
        }
    }

    private static boolean isString(Node node) {
        return node instanceof ScalarNode && node.getTag().equals(Tag.STR);
    }

    /** Begins a reading. With {@code exactPositions}, it reads the sections again that have moved. */
    public Pass begin(boolean exactPositions) {
        return new Pass(exactPositions);
    }
}
