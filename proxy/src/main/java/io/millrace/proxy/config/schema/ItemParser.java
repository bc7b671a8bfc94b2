package io.millrace.proxy.config.schema;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.resolver.ScalarResolver;

/**
 * Parses one item of a block list, if it uses only everyday YAML: mappings, lists, scalars on one line, aliases, merge
 * keys and comments. It gives the nodes that the library would give, many times faster. It reports no errors: all
 * other text is left to the library.
 */
@NullMarked
final class ItemParser {
    /** The most levels within an item. */
    static final int MAX_DEPTH = 12;

    /** YAML allows 1024. */
    private static final int MAX_KEY_LENGTH = 256;

    private static final char END = 0;
    private static final String INDICATORS = "-?:,[]{}#&*!|>'\"%@`";
    private static final String ESCAPES = "\"\\nrt";
    private static final String ESCAPED = "\"\\\n\r\t";
    private static final ScalarResolver TAGS = new QuickJsonSchema().getScalarResolver();

    private static final class Unusual extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Unusual() {
            super(null, null, false, false);
        }
    }

    private final String file;
    private final char[] text;
    private final int firstLine;
    private final @Nullable List<ListItem.Alias> bound;
    private final List<ListItem.Alias> aliases = new ArrayList<>();
    private int at;
    private int line;
    private int lineStart;
    private int depth;
    private int nodes;

    /** @param bound the aliases with their targets; null to only list them */
    ItemParser(String file, byte[] bytes, int firstLine, @Nullable List<ListItem.Alias> bound) {
        this.file = file;
        this.text = new String(bytes, StandardCharsets.UTF_8).toCharArray();
        this.firstLine = firstLine;
        this.bound = bound;
    }

    /** The mapping or scalar after the dash that the text begins with. */
    @Nullable
    Node itemOrNull() {
        try {
            if (bound == null) {
                checkCharacters();
            }
            skipSpaces();
            require(atDash());
            skipDash();
            require(peek() != '*');
            Node item = block();
            require(peek() == END && !(item instanceof SequenceNode));
            return item;
        } catch (Unusual unusual) {
            return null;
        }
    }

    /** The number of line breaks. */
    int lines() {
        return line;
    }

    /** The number of keys, values and aliases. */
    int nodes() {
        return nodes;
    }

    List<ListItem.Alias> aliases() {
        return List.copyOf(aliases);
    }

    /** Leaves out tabs, other line breaks, malformed UTF-8, and characters that take two chars. */
    private void checkCharacters() {
        for (int i = 0; i < text.length; i++) {
            char c = text[i];
            require((c >= ' ' && c < 0x7f)
                    || c == '\n'
                    || (c == '\r' && i + 1 < text.length && text[i + 1] == '\n')
                    || (c > 0xa0 && c < Character.MIN_SURROGATE && c != 0x2028 && c != 0x2029));
        }
    }

    /** A value that begins here and has the rest of its last line. It stops at the next content. */
    private Node block() {
        if (atDash()) {
            return blockSequence();
        }
        int column = column();
        Optional<Mark> start = mark();
        boolean mayBeKey = peek() != '{' && peek() != '[' && peek() != '*';
        Node first = inline(false, false);
        if (mayBeKey && peek() == ':') {
            return blockMapping((ScalarNode) first, column, start);
        }
        endLine();
        return first;
    }

    private Node blockSequence() {
        int column = column();
        Optional<Mark> start = open();
        List<Node> items = new ArrayList<>();
        do {
            skipDash();
            items.add(block());
        } while (continues(column) && atDash());
        return sequence(items, start);
    }

    private Node blockMapping(ScalarNode firstKey, int column, Optional<Mark> start) {
        open();
        List<NodeTuple> entries = new ArrayList<>(4);
        for (ScalarNode key = firstKey; ; key = scalar(false)) {
            skipColon(key);
            skipSpaces();
            Node value;
            if (peek() == '#' || isLineEnd(peek())) {
                endLine();
                require(!MergeKeys.isMergeKey(key) && peek() != END);
                require(column() > column || (column() == column && atDash()));
                value = block();
            } else {
                value = inline(false, MergeKeys.isMergeKey(key));
                endLine();
            }
            entries.add(new NodeTuple(key, value));
            if (!continues(column)) {
                return mapping(entries, start);
            }
        }
    }

    /** Whether the next content belongs to the collection at this column. Further right it would continue a scalar. */
    private boolean continues(int column) {
        require(peek() == END || column() <= column);
        return peek() != END && column() == column;
    }

    /** The value of a merge key must be an alias or a list of them. */
    private Node inline(boolean inFlow, boolean merged) {
        if (peek() == '*') {
            return alias(merged);
        }
        if (peek() == '[') {
            return flowSequence(merged);
        }
        require(!merged);
        return peek() == '{' ? flowMapping() : scalar(inFlow);
    }

    private Node flowSequence(boolean merged) {
        Optional<Mark> start = open();
        List<Node> items = new ArrayList<>(2);
        for (at++; hasEntry(']', items.isEmpty()); ) {
            require(!merged || peek() == '*');
            items.add(inline(true, merged));
        }
        return sequence(items, start);
    }

    private Node flowMapping() {
        Optional<Mark> start = open();
        List<NodeTuple> entries = new ArrayList<>(4);
        for (at++; hasEntry('}', entries.isEmpty()); ) {
            ScalarNode key = scalar(true);
            skipColon(key);
            skipBlank();
            entries.add(new NodeTuple(key, inline(true, MergeKeys.isMergeKey(key))));
        }
        return mapping(entries, start);
    }

    /** Moves to the next entry of a flow collection, or past its end. */
    private boolean hasEntry(char close, boolean first) {
        skipBlank();
        if (!first && peek() != close) {
            require(peek() == ',');
            at++;
            skipBlank();
        }
        if (peek() == close) {
            at++;
            return false;
        }
        return true;
    }

    private Optional<Mark> open() {
        nodes++;
        require(++depth <= MAX_DEPTH);
        return mark();
    }

    private Node sequence(List<Node> items, Optional<Mark> start) {
        depth--;
        return new SequenceNode(Tag.SEQ, true, items, FlowStyle.AUTO, start, Optional.empty());
    }

    private Node mapping(List<NodeTuple> written, Optional<Mark> start) {
        depth--;
        int merges = 0;
        for (NodeTuple entry : written) {
            merges += MergeKeys.isMergeKey(entry.getKeyNode()) ? 1 : 0;
        }
        require(merges <= 1);
        List<NodeTuple> entries = merges == 0 || bound == null
                ? written
                : MergeKeys.flattened(written, (source, key) -> ((MappingNode) source).getValue());
        return new MappingNode(Tag.MAP, true, entries, FlowStyle.AUTO, start, Optional.empty());
    }

    private Node alias(boolean merged) {
        nodes++;
        int start = ++at;
        while (Character.isLetterOrDigit(peek()) || peek() == '-' || peek() == '_') {
            at++;
        }
        require(at > start && (isSpace(peek()) || peek() == ',' || peek() == ']' || peek() == '}'));
        aliases.add(new ListItem.Alias(word(start, at), merged));
        return bound == null
                ? new ScalarNode(Tag.NULL, "", ScalarStyle.PLAIN)
                : Objects.requireNonNull(bound.get(aliases.size() - 1).target);
    }

    private ScalarNode scalar(boolean inFlow) {
        nodes++;
        Optional<Mark> start = mark();
        ScalarStyle style = peek() == '"'
                ? ScalarStyle.DOUBLE_QUOTED
                : peek() == '\'' ? ScalarStyle.SINGLE_QUOTED : ScalarStyle.PLAIN;
        boolean plain = style == ScalarStyle.PLAIN;
        String value = plain ? plain(inFlow) : quoted();
        return new ScalarNode(TAGS.resolve(value, plain), true, value, style, start, Optional.empty());
    }

    private String plain(boolean inFlow) {
        require(!isSpace(peek()) && INDICATORS.indexOf(peek()) < 0);
        int start = at;
        int end = at;
        for (char c = peek(); !isLineEnd(c); c = charAt(++at)) {
            if (c == ':' ? isSpace(charAt(at + 1)) : c == '#' ? end < at : inFlow && endsWordInFlow(c)) {
                break;
            }
            end = c == ' ' ? end : at + 1;
        }
        require(text[end - 1] != ':');
        at = end;
        return word(start, end);
    }

    private static boolean endsWordInFlow(char c) {
        return c == ',' || c == '[' || c == ']' || c == '{' || c == '}' || c == '?';
    }

    private String quoted() {
        char quote = text[at++];
        StringBuilder value = new StringBuilder();
        for (char c = peek(); c != quote || (quote == '\'' && charAt(at + 1) == '\''); c = charAt(++at)) {
            require(!isLineEnd(c));
            if (c == '\\' && quote == '"') {
                int escape = ESCAPES.indexOf(charAt(++at));
                require(escape >= 0);
                value.append(ESCAPED.charAt(escape));
            } else {
                at += c == quote ? 1 : 0;
                value.append(c);
            }
        }
        at++;
        return Words.shared(value.toString());
    }

    private String word(int start, int end) {
        return Words.shared(new String(text, start, end - start));
    }

    private void skipColon(ScalarNode key) {
        require(peek() == ':' && isSpace(charAt(at + 1)) && key.getValue().length() <= MAX_KEY_LENGTH);
        at++;
    }

    private boolean atDash() {
        return peek() == '-' && charAt(at + 1) == ' ';
    }

    private void skipDash() {
        at++;
        skipSpaces();
    }

    private void endLine() {
        int before = line;
        skipBlank();
        require(line > before || peek() == END);
    }

    /** Skips spaces, comments and line breaks. */
    private void skipBlank() {
        boolean comment = false;
        for (char c = peek(); c != END; c = charAt(++at)) {
            if (c == '\n') {
                comment = false;
                line++;
                lineStart = at + 1;
            } else if (c == '#' && isSpace(text[at - 1])) {
                comment = true;
            } else if (!comment && !isSpace(c)) {
                return;
            }
        }
    }

    private void skipSpaces() {
        while (peek() == ' ') {
            at++;
        }
    }

    private static boolean isSpace(char c) {
        return c == ' ' || isLineEnd(c);
    }

    private static boolean isLineEnd(char c) {
        return c == '\n' || c == '\r' || c == END;
    }

    private char peek() {
        return charAt(at);
    }

    private char charAt(int index) {
        return index < text.length ? text[index] : END;
    }

    private int column() {
        return at - lineStart;
    }

    private Optional<Mark> mark() {
        return CompactComposer.markAt(file, firstLine + line, column());
    }

    private static void require(boolean usual) {
        if (!usual) {
            throw new Unusual();
        }
    }
}
