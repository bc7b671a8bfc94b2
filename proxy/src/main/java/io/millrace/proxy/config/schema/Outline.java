package io.millrace.proxy.config.schema;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * A file without the items of its long lists, which is all that the YAML library has to parse. A marker and empty lines
 * stand in for each run of items, so all lines keep their numbers.
 *
 * <p>The items are found by indentation alone. That is only a guess, which holds if the library finds each marker as
 * an item of a list. Otherwise it parses the whole file.
 */
@NullMarked
public final class Outline {
    static final String MARKER = "millrace list items";

    private static final byte[] MARKER_ITEM = ("- '" + MARKER + "'").getBytes(StandardCharsets.US_ASCII);
    private static final List<byte[]> KEYS = Stream.of("routes:", "pools:", "certificates:")
            .map(key -> key.getBytes(StandardCharsets.US_ASCII))
            .toList();

    /** The heap is not measured while an item is parsed. */
    private static final int MAX_ITEM_BYTES = 64 << 10;

    /** Items that follow each other, and where their marker stands. */
    static final class Run {
        final int line;
        final int column;
        final List<Node> items = new ArrayList<>();
        final List<ListItem> withAliases = new ArrayList<>();
        int nodes;

        Run(int line, int column) {
            this.line = line;
            this.column = column;
        }

        /** Takes all that the composer needs now, because each later look at an item is a cache miss. */
        void add(ListItem item) {
            items.add(item.node);
            nodes += item.nodes;
            if (!item.aliases.isEmpty()) {
                withAliases.add(item);
            }
        }
    }

    private final FileText text;
    private final byte[] rest;
    private final List<Run> runs;

    private Outline(FileText text, byte[] rest, List<Run> runs) {
        this.text = text;
        this.rest = rest;
        this.runs = runs;
    }

    /** Splits the reading's current file. A reading without a cache leaves all of it to the library. */
    public static Outline of(byte[] bytes, Reading reading) {
        return of(bytes, bytes.length, reading);
    }

    /** The same for the start of an array. The outline does not keep the array. */
    public static Outline of(byte[] bytes, int length, Reading reading) {
        SectionCache.Pass cache = reading.cacheOrNull();
        return cache == null || length > FileLimits.bytes()
                ? whole(bytes, length)
                : new Splitter(bytes, length, reading, cache).split();
    }

    private static Outline whole(byte[] bytes, int length) {
        byte[] copy = Arrays.copyOf(bytes, length);
        return new Outline(new FileText(List.<Object>of(copy), length), copy, List.of());
    }

    public FileText text() {
        return text;
    }

    byte[] rest() {
        return rest;
    }

    List<Run> runs() {
        return runs;
    }

    private static final class Splitter {
        private final byte[] bytes;
        private final int length;
        private final Reading reading;
        private final SectionCache.Pass cache;
        private final String file;
        private final KnownItems known;
        private final CRC32C checksum = new CRC32C();
        private final List<Object> pieces;
        private final List<Run> runs = new ArrayList<>();
        private final ByteArrayOutputStream rest = new ByteArrayOutputStream();
        private int at;
        private int line;

        /** What comes before is in {@link #pieces}. */
        private int done;

        private int doneLine;

        /** The line that {@link #rest} has reached. */
        private int restLine;

        Splitter(byte[] bytes, int length, Reading reading, SectionCache.Pass cache) {
            this.bytes = bytes;
            this.length = length;
            this.reading = reading;
            this.cache = cache;
            file = reading.currentFile();
            Object[] before = cache.piecesOf(file);
            known = new KnownItems(before, cache.number());
            pieces = new ArrayList<>(before.length + 16);
        }

        Outline split() {
            boolean afterKey = false;
            while (at < length) {
                int content = skipSpaces(at);
                if (afterKey && isDash(content)) {
                    takeList(content - at);
                    afterKey = false;
                } else {
                    afterKey = isEmpty(content) ? afterKey : isListKey(content);
                    at = nextLine(content);
                    line++;
                }
            }
            if (runs.isEmpty()) {
                return whole(bytes, length);
            }
            takeGap();
            return new Outline(cache.keep(file, new FileText(pieces, length)), rest.toByteArray(), runs);
        }

        private void takeList(int indent) {
            Run run = null;
            while (skipSpaces(at) == at + indent && isDash(at + indent)) {
                ListItem next = known.nextOrNull(bytes, at, length);
                int end = endOfItem(next == null ? at : at + next.text.length - 1, indent);
                ListItem item = end - at > MAX_ITEM_BYTES || !cache.hasRoom() ? null : itemOrNull(next, end);
                if (item == null) {
                    run = null;
                    for (; at < end; at = nextLine(at)) {
                        line++;
                    }
                    continue;
                }
                if (run == null) {
                    takeGap();
                    run = new Run(line, indent + 2);
                    runs.add(run);
                    rest.write(bytes, at, indent);
                    rest.writeBytes(MARKER_ITEM);
                }
                run.add(item);
                cache.count(item);
                pieces.add(item);
                item.line = line;
                line += item.lines;
                at = end;
                done = end;
                doneLine = line;
            }
        }

        private @Nullable ListItem itemOrNull(@Nullable ListItem next, int end) {
            if (next != null && next.text.length == end - at) {
                return known.takeNext();
            }
            checksum.reset();
            checksum.update(bytes, at, end - at);
            int hash = (int) checksum.getValue();
            ListItem item = known.takeOrNull(hash, bytes, at, end);
            if (item == null) {
                reading.pace();
                item = ListItem.parseOrNull(file, Arrays.copyOfRange(bytes, at, end), hash);
                // Its nodes count as they do in the library's parser.
                for (int node = 0; item != null && node < item.nodes; node++) {
                    reading.watchHeap();
                }
            }
            return item;
        }

        /** A line that begins with a tab stays with the item, so that the library gets to judge both. */
        private int endOfItem(int from, int indent) {
            int end = nextLine(from);
            while (end < length) {
                int content = skipSpaces(end);
                if (content - end <= indent && !isEmpty(content) && bytes[content] != '\t') {
                    break;
                }
                end = nextLine(content);
            }
            return end;
        }

        private void takeGap() {
            rest.writeBytes("\n".repeat(doneLine - restLine).getBytes(StandardCharsets.US_ASCII));
            restLine = line;
            doneLine = line;
            if (at > done) {
                pieces.add(Arrays.copyOfRange(bytes, done, at));
                rest.write(bytes, done, at - done);
                done = at;
            }
        }

        private boolean isListKey(int content) {
            int start = isDash(content) ? skipSpaces(content + 1) : content;
            for (byte[] key : KEYS) {
                int end = Math.min(length, start + key.length);
                if (Arrays.equals(bytes, start, end, key, 0, key.length)) {
                    return isEmpty(skipSpaces(end));
                }
            }
            return false;
        }

        private boolean isDash(int index) {
            return index + 1 < length && bytes[index] == '-' && bytes[index + 1] == ' ';
        }

        /** Whether the line has at most a comment from here on. */
        private boolean isEmpty(int index) {
            return index == length || bytes[index] == '\n' || bytes[index] == '\r' || bytes[index] == '#';
        }

        private int skipSpaces(int from) {
            int index = from;
            while (index < length && bytes[index] == ' ') {
                index++;
            }
            return index;
        }

        private int nextLine(int from) {
            for (int index = from; index < length; index++) {
                if (bytes[index] == '\n') {
                    return index + 1;
                }
            }
            return length;
        }
    }
}
