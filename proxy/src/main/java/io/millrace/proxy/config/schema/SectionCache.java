package io.millrace.proxy.config.schema;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * What the last valid reading of a file leaves to the next: above all its {@linkplain ListItem items}. An item with
 * unchanged text is not parsed or read again, and gives the same objects, unless reading it has {@linkplain
 * Reading#effects effects}.
 *
 * <p>Threading: any thread; readings take turns. Limits: one configuration.
 */
@NullMarked
public final class SectionCache {
    /** Items that are used again between two pauses. */
    private static final int ITEMS_PER_STEP = 256;

    private Map<String, FileText> files = Map.of();
    private Map<Object, Object> built = Map.of();
    private Map<Class<?>, Object> notes = Map.of();
    private String mainFile = "";
    private byte[] buffer = {};
    private int readings;

    /** Runs one reading, which changes what is kept only if it commits. */
    public synchronized <T> T use(String file, Function<Pass, T> reading) {
        if (!file.equals(mainFile)) {
            // Relative paths start there.
            new Pass(0).commit();
            mainFile = file;
        }
        return reading.apply(new Pass(++readings));
    }

    /** The use of the cache by one reading. */
    public final class Pass {
        private final int number;
        private final Map<String, FileText> nextFiles = new HashMap<>();
        private final Map<Object, Object> nextBuilt = new HashMap<>();
        private final Map<Class<?>, Object> nextNotes = new HashMap<>();
        private int nodes;

        private Pass(int number) {
            this.number = number;
        }

        /** Replaces what is kept with the results of this reading. */
        public void commit() {
            if (!nextFiles.equals(files)) {
                files = nextFiles;
            }
            built = nextBuilt;
            notes = nextNotes;
        }

        public boolean isFirst() {
            return number == 1;
        }

        /**
         * Room for the main file during this reading. From the second reading on it is one array, since a collection
         * would otherwise move one copy after another to the old generation.
         */
        public byte[] buffer(int length) {
            if (isFirst()) {
                return new byte[length];
            }
            if (buffer.length < length || buffer.length > 2 * length) {
                buffer = new byte[length + length / 16];
            }
            return buffer;
        }

        int number() {
            return number;
        }

        Object[] piecesOf(String file) {
            FileText text = files.get(file);
            return text == null ? new Object[0] : text.pieces();
        }

        /** Returns the last version instead, if that is the same. */
        FileText keep(String file, FileText text) {
            FileText before = files.get(file);
            FileText kept = before != null && Arrays.deepEquals(before.pieces(), text.pieces()) ? before : text;
            nextFiles.put(file, kept);
            return kept;
        }

        /** Beyond the limit on values, the library parses the rest and reports it. */
        boolean hasRoom() {
            return nodes < FileLimits.values();
        }

        void count(ListItem item) {
            nodes += item.nodes;
        }

        <T> @Nullable T note(Class<T> type) {
            return type.cast(notes.get(type));
        }

        <T> void leaveNote(Class<T> type, T note) {
            nextNotes.put(type, note);
        }

        /** For what is not built from an item: the equal object of the last valid reading, if there is one. */
        Object shared(Object result) {
            Object shared = built.getOrDefault(result, result);
            nextBuilt.put(shared, shared);
            return shared;
        }

        /** Reads a node of a list through the cache; null if the cache does not apply. */
        @SuppressWarnings({"unchecked", "ReferenceEquality"}) // The same type has read the value.
        <T> @Nullable Located<T> readOrNull(ValueType<T> type, Node node, String list, int index, Reading reading) {
            ListItem item = ListItem.of(node);
            // Through an alias, a list can be read twice.
            if (item == null || item.readIn == number || !reading.hasRoomFor(1)) {
                return null;
            }
            item.readIn = number;
            if (item.placedIn != number) {
                item.place(list, index);
            }
            if (item.type != type || !reading.tryRepeat(item.visits, item.steps)) {
                return read(type, item, reading);
            }
            if (index % ITEMS_PER_STEP == 0) {
                reading.pace();
            }
            return (Located<T>) item.value;
        }

        private <T> Located<T> read(ValueType<T> type, ListItem item, Reading reading) {
            int effects = reading.effects();
            int visits = reading.visits();
            String path = item.path();
            Spot.Scope scope = new Spot.Scope(item);
            reading.recordSteps();
            reading.tryVisit(item.node, path);
            Located<T> value =
                    scope.call(() -> new Located<>(type.read(item.node, path, reading), Spot.of(item.node, path)));
            List<Reading.Step> steps = reading.recordedSteps();
            boolean reusable =
                    value.value() != null && reading.effects() == effects && reading.hasRoomFor(0) && !scope.escaped();
            item.type = reusable ? type : null;
            item.value = reusable ? value : null;
            item.visits = reading.visits() - visits;
            item.steps = steps;
            return value;
        }
    }
}
