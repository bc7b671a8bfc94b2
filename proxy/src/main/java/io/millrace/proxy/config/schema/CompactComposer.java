package io.millrace.proxy.config.schema;

import java.util.AbstractList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.comments.CommentLine;
import org.snakeyaml.engine.v2.common.Anchor;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.parser.Parser;

/**
 * Builds YAML nodes that take about a quarter of the usual memory. A node keeps its line and column in place of two marks,
 * which also hold on to the text, and repeated words share one string. Nodes with an anchor stay as they are, since
 * aliases refer to them.
 */
@NullMarked
class CompactComposer extends Composer {
    private static final int[] NO_TEXT = {};

    private final String file;
    private final Reading reading;

    CompactComposer(LoadSettings settings, Parser parser, Reading reading) {
        super(settings, parser);
        file = settings.getLabel();
        this.reading = reading;
    }

    @Override
    protected Node composeScalarNode(Optional<Anchor> anchor, List<CommentLine> comments) {
        reading.watchHeap();
        Node node = super.composeScalarNode(anchor, comments);
        return anchor.isEmpty() && node instanceof ScalarNode scalar
                ? new Scalar(
                        scalar.getTag(),
                        Words.shared(scalar.getValue()),
                        scalar.getScalarStyle(),
                        file,
                        positionOf(scalar))
                : node;
    }

    @Override
    protected SequenceNode composeSequenceNode(Optional<Anchor> anchor) {
        SequenceNode node = super.composeSequenceNode(anchor);
        onSequence(node);
        return anchor.isEmpty() ? new Sequence(node, file) : node;
    }

    @Override
    protected Node composeMappingNode(Optional<Anchor> anchor) {
        reading.pace();
        Node node = super.composeMappingNode(anchor);
        return anchor.isEmpty() && node instanceof MappingNode mapping ? new Mapping(mapping, file) : node;
    }

    /** Runs when a list has its items, which can still be changed. */
    void onSequence(SequenceNode list) {}

    private static long positionOf(Node node) {
        Mark mark = node.getStartMark().orElseThrow();
        return ((long) mark.getLine() << 32) | mark.getColumn();
    }

    private static Optional<Mark> markAt(String file, long position) {
        return markAt(file, (int) (position >>> 32), (int) position);
    }

    static Optional<Mark> markAt(String file, int line, int column) {
        return Optional.of(new Mark(file, 0, line, column, NO_TEXT, 0));
    }

    private static final class Scalar extends ScalarNode {
        private final String file;
        private final long position;

        Scalar(Tag tag, String value, ScalarStyle style, String file, long position) {
            super(tag, value, style);
            this.file = file;
            this.position = position;
        }

        @Override
        public Optional<Mark> getStartMark() {
            return markAt(file, position);
        }
    }

    private static final class Sequence extends SequenceNode {
        private final String file;
        private final long position;

        Sequence(SequenceNode node, String file) {
            super(
                    node.getTag(),
                    node.isResolved(),
                    List.copyOf(node.getValue()),
                    node.getFlowStyle(),
                    Optional.empty(),
                    Optional.empty());
            this.file = file;
            position = positionOf(node);
        }

        @Override
        public Optional<Mark> getStartMark() {
            return markAt(file, position);
        }
    }

    private static final class Mapping extends MappingNode {
        private final String file;
        private final long position;

        Mapping(MappingNode node, String file) {
            super(
                    node.getTag(),
                    node.isResolved(),
                    Entries.of(node.getValue(), file),
                    node.getFlowStyle(),
                    Optional.empty(),
                    Optional.empty());
            this.file = file;
            position = positionOf(node);
        }

        @Override
        public Optional<Mark> getStartMark() {
            return markAt(file, position);
        }
    }

    /** The entries of a mapping whose keys are all plain words. Their key nodes are made anew for each access. */
    private static final class Entries extends AbstractList<NodeTuple> {
        private final String file;
        private final String[] keys;
        private final long[] keyPositions;
        private final Node[] values;

        private Entries(int size, String file) {
            this.file = file;
            keys = new String[size];
            keyPositions = new long[size];
            values = new Node[size];
        }

        static List<NodeTuple> of(List<NodeTuple> tuples, String file) {
            Entries entries = new Entries(tuples.size(), file);
            for (int i = 0; i < tuples.size(); i++) {
                if (!(tuples.get(i).getKeyNode() instanceof Scalar key
                        && key.isPlain()
                        && key.getTag().equals(Tag.STR))) {
                    return List.copyOf(tuples);
                }
                entries.keys[i] = key.getValue();
                entries.keyPositions[i] = key.position;
                entries.values[i] = tuples.get(i).getValueNode();
            }
            return entries;
        }

        @Override
        public NodeTuple get(int index) {
            return new NodeTuple(
                    new Scalar(Tag.STR, keys[index], ScalarStyle.PLAIN, file, keyPositions[index]), values[index]);
        }

        @Override
        public int size() {
            return keys.length;
        }
    }
}
