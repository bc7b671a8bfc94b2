package io.millrace.proxy.config.schema;

import java.io.IOException;
import java.io.StringReader;
import java.util.Map;
import java.util.regex.Matcher;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ReaderException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.parser.Parser;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.scanner.StreamReader;

/**
 * The YAML 1.2 nodes of a text, with line and column; plain words have the types of JSON, and merge keys are resolved.
 *
 * <p>Limits: nesting of {@value #MAX_DEPTH} and {@link FileLimits#nodes} nodes; parsing stops there, so neither the
 * stack nor the heap grows with what is behind. Aliases are references to one node and cost nothing here.
 */
public final class YamlTree {
    public static final int MAX_DEPTH = 32;

    /** The library copies what it holds of a long word each time it reads on, so it had better read much at a time. */
    private static final int READ_CHARACTERS = 64 * 1024;

    private static final QuickJsonSchema SCHEMA = new QuickJsonSchema();

    private YamlTree() {}

    private static LoadSettings settings(String file, String text) {
        return LoadSettings.builder()
                .setLabel(file)
                .setSchema(SCHEMA)
                .setAllowNonScalarKeys(true)
                .setCodePointLimit(Integer.MAX_VALUE)
                .setMaxAliasesForCollections(FileLimits.MAX_NODES)
                .setBufferSize(Math.min(READ_CHARACTERS, text.length() + 2))
                .build();
    }

    /**
     * The root node; null when there is none, in which case the reading knows why. The message for an empty file names
     * the keys of {@code expected}; if that is null, an empty file is no problem.
     */
    public static Node parseOrNull(String text, Section expected, Reading reading) {
        try {
            ParseBudget budget = reading.state(ParseBudget.class, ParseBudget::new);
            LoadSettings settings = settings(reading.currentFile(), text);
            Parser parser = parser(text, settings, budget);
            Node root = onlyDocumentOrNull(new CompactComposer(settings, parser, reading), expected, reading);
            boolean mayMerge = root != null && text.contains("<<");
            reading.onParsed(budget.nodes);
            return mayMerge && !MergeKeys.resolve(root, budget, reading) ? null : root;
        } catch (TooMuch tooMuch) {
            reading.refuse(tooMuch.mark, tooMuch.getMessage());
        } catch (MarkedYamlEngineException malformed) {
            Mark mark = malformed.getProblemMark().or(malformed::getContextMark).orElseGet(() -> markOf(text, 0));
            // If look-alikes alone break the syntax, the parser's message would only point at an innocent line.
            boolean isCause = !LookAlikes.unquotedIn(text).isEmpty() && isYaml(LookAlikes.replaced(text));
            boolean isNamed = refuseFalseSpace(text, reading) || (isCause && refuseNear(mark, text, reading));
            if (!isCause || !isNamed) {
                reading.refuse(mark, malformed(malformed, mark, text));
            }
        } catch (ReaderException character) {
            reading.refuse(markOf(text, character.getPosition()), notText(character.getCodePoint()));
        } catch (YamlEngineException malformed) {
            reading.refuseFile("is not YAML: " + Refused.quoted(String.valueOf(malformed.getMessage())));
        }
        return null;
    }

    /** The same for a file of a configuration. Whatever is wrong or unusual is judged by its whole text. */
    public static Node parseOrNull(Outline outline, Section expected, Reading reading) {
        boolean whole = outline.runs().isEmpty();
        Node root = whole ? null : parseOutlineOrNull(outline, reading);
        if (root != null) {
            return root;
        }
        String text =
                YamlEncoding.decode(whole ? outline.rest() : outline.text().bytes(), reading);
        return text == null ? null : parseOrNull(text, expected, reading);
    }

    /** Reports nothing, and uses none of the budget if it returns null. */
    private static Node parseOutlineOrNull(Outline outline, Reading reading) {
        Reading trial = new Reading(reading.currentFile(), Map.of());
        String text = YamlEncoding.decode(outline.rest(), trial);
        if (text == null) {
            return null;
        }
        ParseBudget used = reading.state(ParseBudget.class, ParseBudget::new);
        ParseBudget budget = new ParseBudget();
        budget.copyFrom(used);
        try {
            LoadSettings settings = settings(reading.currentFile(), text);
            OutlineComposer composer =
                    new OutlineComposer(settings, parser(text, settings, budget), reading, outline.runs(), budget);
            Node root = onlyDocumentOrNull(composer, null, trial);
            if (root == null || !composer.isComplete() || budget.nodes > budget.maxNodes) {
                return null;
            }
            boolean mayMerge = composer.hasAliases() || text.contains("<<");
            if ((mayMerge && !MergeKeys.resolve(root, budget, trial)) || !trial.clean()) {
                return null;
            }
            used.copyFrom(budget);
            reading.onParsed(budget.nodes);
            return root;
        } catch (TooMuch | YamlEngineException unsure) {
            return null;
        }
    }

    private static BoundedParser parser(String text, LoadSettings settings, ParseBudget budget) {
        // Only a large section can use more values, so a file without one stops early.
        boolean large = Extensions.of(FeatureSpec.class).stream()
                .map(FeatureSpec::largeKey)
                .anyMatch(key -> key != null && text.contains(key.name()));
        if (large) {
            budget.maxNodes = FileLimits.nodes();
        }
        return new BoundedParser(new ParserImpl(settings, new BoundedText(text, settings).stream), budget);
    }

    /** Empty documents, such as the one after a final {@code ---}, do not count. */
    private static Node onlyDocumentOrNull(Composer documents, Section expected, Reading reading) {
        Node root = null;
        while (documents.hasNext()) {
            Node document = documents.next();
            if (NodeKind.empty(document)) {
                continue;
            }
            if (root != null) {
                reading.refuse(Spot.of(document, ""), "a second YAML document (expected: one; remove the --- above)");
                return null;
            }
            root = document;
        }
        if (root == null && expected != null) {
            reading.refuseFile("is empty (expected: " + expected.expected() + ")");
        }
        return root;
    }

    private static String malformed(MarkedYamlEngineException malformed, Mark mark, String text) {
        String line = lineAt(mark, text);
        if (line.indexOf('\t') >= 0 && line.substring(0, line.indexOf('\t')).isBlank()) {
            return "tab in the indentation (expected: spaces)";
        }
        String hint = QuotingHints.forLine(line);
        if (hint.isEmpty()) {
            hint = malformed
                    .getContextMark()
                    .map(start -> QuotingHints.forLine(lineAt(start, text)))
                    .orElse("");
        }
        if (hint.isEmpty() && malformed.getProblem().endsWith(" start>'")) {
            hint = " (this line is not indented like those of its level above it)";
        }
        return "not YAML: " + Refused.printable(context(malformed) + malformed.getProblem()) + hint;
    }

    private static String lineAt(Mark mark, String text) {
        return text.lines().skip(mark.getLine()).findFirst().orElse("");
    }

    /**
     * Points out the first no-break space or the like outside comments and quotes, and returns whether there is one. Text
     * copied from web pages has them, and they look right.
     */
    public static boolean refuseFalseSpace(String text, Reading reading) {
        return refuseFirst(LookAlikes.UNQUOTED_SPACE.matcher(text), text, reading);
    }

    /** Looks in the line of a syntax error and the one before. Quotes and dashes elsewhere are probably prose. */
    private static boolean refuseNear(Mark mark, String text, Reading reading) {
        int at = text.offsetByCodePoints(0, mark.getIndex());
        int start = text.lastIndexOf('\n', text.lastIndexOf('\n', at - 1) - 1) + 1;
        int end = text.indexOf('\n', at);
        return refuseFirst(
                LookAlikes.UNQUOTED.matcher(text).region(start, end < 0 ? text.length() : end), text, reading);
    }

    private static boolean refuseFirst(Matcher found, String text, Reading reading) {
        if (!found.find()) {
            return false;
        }
        int at = found.end() - 1;
        reading.refuse(markOf(text, text.codePointCount(0, at)), LookAlikes.describe(text.charAt(at)));
        return true;
    }

    private static boolean isYaml(String text) {
        try {
            parser(text, settings("", text), new ParseBudget()).forEachRemaining(event -> {});
            return true;
        } catch (TooMuch | YamlEngineException malformed) {
            return false;
        }
    }

    private static String context(MarkedYamlEngineException malformed) {
        return malformed
                .getContextMark()
                .map(mark -> malformed.getContext() + " from line " + (mark.getLine() + 1) + ", ")
                .orElse("");
    }

    private static String notText(int codePoint) {
        return String.format("control character U+%04X (expected: UTF-8 text)", codePoint);
    }

    private static Mark markOf(String text, int position) {
        String before = text.substring(0, text.offsetByCodePoints(0, position));
        int line = (int) before.chars().filter(c -> c == '\n').count();
        int column = before.codePointCount(before.lastIndexOf('\n') + 1, before.length());
        return new Mark("", position, line, column, new int[0], 0);
    }

    /** The scanner keeps all that it looks ahead at, and copies it for each further read, so that has a limit. */
    private static final class BoundedText extends StringReader {
        private final StreamReader stream;
        private int codePoints;

        BoundedText(String text, LoadSettings settings) {
            super(text);
            stream = new StreamReader(settings, this);
        }

        @Override
        public int read(char[] into, int offset, int length) throws IOException {
            if (codePoints - stream.getIndex() > FileLimits.MAX_LOOKAHEAD) {
                throw new TooMuch(
                        "word or line too long (expected: at most " + FileLimits.MAX_LOOKAHEAD + " characters)",
                        stream.getMark().orElseThrow());
            }
            int count = super.read(into, offset, length);
            codePoints += count < 0 ? 0 : Character.codePointCount(into, offset, count);
            return count;
        }
    }

    /** A parser that stops at the limits of nesting and size. */
    private static final class BoundedParser implements Parser {
        private final Parser parser;
        private final ParseBudget budget;
        private int depth;

        BoundedParser(Parser parser, ParseBudget budget) {
            this.budget = budget;
            this.parser = parser;
        }

        @Override
        public boolean checkEvent(Event.ID choice) {
            return parser.checkEvent(choice);
        }

        @Override
        public Event peekEvent() {
            return parser.peekEvent();
        }

        @Override
        public boolean hasNext() {
            return parser.hasNext();
        }

        @Override
        public Event next() {
            Event event = parser.next();
            switch (event.getEventId()) {
                case SequenceStart, MappingStart -> opened(event);
                case SequenceEnd, MappingEnd -> depth--;
                case Scalar, Alias -> counted(event);
                case StreamStart, StreamEnd, DocumentStart, DocumentEnd, Comment -> {}
            }
            return event;
        }

        private void opened(Event event) {
            depth++;
            if (depth > MAX_DEPTH) {
                throw new TooMuch("nested too deeply (expected: at most " + MAX_DEPTH + " levels)", event);
            }
            counted(event);
        }

        private void counted(Event event) {
            budget.nodes++;
            if (budget.nodes > budget.maxNodes) {
                throw new TooMuch(FileLimits.tooManyNodes(budget.maxNodes), event);
            }
        }
    }

    /** The end of parsing at a limit. */
    private static final class TooMuch extends RuntimeException {
        private final transient Mark mark;

        TooMuch(String message, Event event) {
            this(message, event.getStartMark().orElseThrow());
        }

        TooMuch(String message, Mark mark) {
            super(message, null, false, false);
            this.mark = mark;
        }
    }
}
