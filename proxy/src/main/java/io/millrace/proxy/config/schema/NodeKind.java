package io.millrace.proxy.config.schema;

import java.util.Set;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/** What a node of another type than expected is called. */
public final class NodeKind {
    private static final Set<Tag> TEXT_TAGS = Set.of(Tag.STR, Tag.INT, Tag.FLOAT, Tag.BOOL, Tag.ENV_TAG);
    private static final Set<String> NULL_SPELLINGS = Set.of("~", "Null", "NULL");

    private NodeKind() {}

    public static boolean mapping(Node node) {
        return node instanceof MappingNode && node.getTag().equals(Tag.MAP);
    }

    public static boolean sequence(Node node) {
        return node instanceof SequenceNode && node.getTag().equals(Tag.SEQ);
    }

    /** A scalar whose text a type may parse: anything but null and unknown tags. */
    public static boolean text(Node node) {
        return node instanceof ScalarNode && TEXT_TAGS.contains(node.getTag());
    }

    /** No value, in any of YAML's spellings. */
    public static boolean empty(Node node) {
        return node instanceof ScalarNode scalar
                && (node.getTag().equals(Tag.NULL) || (scalar.isPlain() && NULL_SPELLINGS.contains(scalar.getValue())));
    }

    /** The message for a node that should have been something else. */
    public static String wrong(Node node, String expected) {
        return wrong(node) + " (expected: " + expected + ")";
    }

    private static String wrong(Node node) {
        if (mapping(node)) {
            return "wrong type, keys and values";
        }
        if (sequence(node)) {
            return "wrong type, a list";
        }
        return node instanceof ScalarNode scalar
                ? scalar(scalar)
                : "unknown tag " + Refused.quoted(node.getTag().getValue());
    }

    private static String scalar(ScalarNode node) {
        Tag tag = node.getTag();
        if (tag.equals(Tag.NULL)) {
            return "no value";
        }
        if (tag.equals(Tag.STR) || tag.equals(Tag.ENV_TAG)) {
            return "wrong type, text " + Refused.quoted(node.getValue());
        }
        if (tag.equals(Tag.INT) || tag.equals(Tag.FLOAT)) {
            return "wrong type, number " + Refused.quoted(node.getValue());
        }
        return tag.equals(Tag.BOOL)
                ? "wrong type, " + Refused.quoted(node.getValue())
                : "unknown tag " + Refused.quoted(tag.getValue());
    }
}
