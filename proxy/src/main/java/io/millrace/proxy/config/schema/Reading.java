package io.millrace.proxy.config.schema;

import io.millrace.proxy.config.ConfigProblem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/**
 * One pass over a file and its includes: the problems found so far and the values it may still look at.
 *
 * <p>Limits: the first 100 problems are kept, the others counted; aliases let a small file name more values than it
 * holds, so every value that is looked at counts, and nothing is read after {@link #maxValues}. The address pools and
 * services of {@code gtm} are kept in a compact form, and have a larger limit of their own.
 */
public final class Reading {
    static final int MAX_PROBLEMS = 100;

    /** The limit for a small file or a small heap. */
    public static final int MAX_VALUES = 150_000;

    private static final int STEPS_PER_HEAP_CHECK = 2048;

    /** About the heap that parsing or reading one value takes. */
    private static final long STEP_BYTES = 128;

    /**
     * Something that reading a value does beside giving the value, and that is done again when the value is reused.
     */
    public interface Step {
        /** Whether the value is still right. It must change nothing. */
        default boolean holds(Reading reading) {
            return true;
        }

        default void apply(Reading reading) {}
    }

    private record PrivatePath(Path path) implements Step {
        @Override
        public void apply(Reading reading) {
            reading.privatePaths.add(path);
        }
    }

    private record Scheme(Spot spot, String scheme) implements Step {
        @Override
        public void apply(Reading reading) {
            reading.schemes.put(spot, scheme);
        }
    }

    private record Unexpanded(Spot spot, String text) implements Step {
        @Override
        public void apply(Reading reading) {
            reading.unexpanded.put(spot, text);
        }
    }

    private final String file;
    /** The position of each included file, from 1. */
    private final Map<String, Integer> included = new HashMap<>();

    private final Comparator<ConfigProblem> fileOrder = Comparator.<ConfigProblem>comparingInt(
                    problem -> included.getOrDefault(problem.file(), 0))
            .thenComparingInt(ConfigProblem::line)
            .thenComparingInt(ConfigProblem::column);
    private final Map<Node, String> writtenPaths = new IdentityHashMap<>();
    private final List<ConfigProblem> problems = new ArrayList<>();
    private final Set<Node> hidden = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Map<Node, Object> shown = new IdentityHashMap<>();
    private final List<ConfigProblem> warnings = new ArrayList<>();
    private final Map<Spot, String> schemes = new HashMap<>();
    private final Map<Spot, String> unexpanded = new HashMap<>();
    private final Map<Path, byte[]> pages = new HashMap<>();
    private final Map<Class<?>, Object> states = new HashMap<>();
    private final Set<Path> privatePaths = new HashSet<>();
    private final List<String> includePatterns = new ArrayList<>();
    private final Variables variables;
    private final SectionCache.Pass cacheOrNull;
    private final Runnable pacer;
    /** Null outside an item of the cache. */
    private List<Step> recorded;

    private int steps;
    private int effects;
    private boolean untrusted;
    private String currentFile;
    private int leftOut;
    private int values;
    private int maxValues = MAX_VALUES;

    public Reading(String file, Map<String, String> environment) {
        this(file, environment, null, () -> {});
    }

    /** @param pacer runs between small steps, and may wait */
    public Reading(String file, Map<String, String> environment, SectionCache.Pass cacheOrNull, Runnable pacer) {
        this.cacheOrNull = cacheOrNull;
        this.pacer = pacer;
        this.file = file;
        this.currentFile = file;
        this.variables = new Variables(environment);
    }

    /** For values that the operator did not write: they have no variables, and can name no file. */
    public static Reading untrusted() {
        Reading reading = new Reading("", Map.of());
        reading.untrusted = true;
        return reading;
    }

    /**
     * Lets traffic catch up. Call it for each item of a list that may have thousands.
     *
     * <p>Errors: {@link HeapRoom.FullException}.
     */
    public void pace() {
        pacer.run();
        watchHeap();
    }

    /** Counts a step that allocates. Errors: {@link HeapRoom.FullException}. */
    void watchHeap() {
        if (++steps % STEPS_PER_HEAP_CHECK == 0) {
            HeapRoom.require(steps * STEP_BYTES, 0);
        }
    }

    SectionCache.Pass cacheOrNull() {
        return cacheOrNull;
    }

    /** A count that rises when a value has a message, reads a file, or keeps a position that cannot move. */
    public int effects() {
        return effects + problems.size() + leftOut;
    }

    /** Keeps the route or pool that is being read out of the cache. */
    public void noteEffect() {
        effects++;
    }

    int visits() {
        return values;
    }

    boolean hasRoomFor(int visits) {
        return values + visits <= maxValues;
    }

    /** Does a step now, and whenever the cache reuses the value that is being read. */
    public void repeatably(Step step) {
        step.apply(this);
        if (recorded != null) {
            recorded.add(step);
        }
    }

    void recordSteps() {
        recorded = new ArrayList<>();
    }

    List<Step> recordedSteps() {
        List<Step> all = List.copyOf(recorded);
        recorded = null;
        return all;
    }

    /** Does all that reading a value did before, unless the value is outdated or would exceed the limit. */
    boolean tryRepeat(int visits, List<Step> done) {
        boolean holds = hasRoomFor(visits);
        for (int i = 0; holds && i < done.size(); i++) {
            holds = done.get(i).holds(this);
        }
        for (int i = 0; holds && i < done.size(); i++) {
            done.get(i).apply(this);
        }
        values += holds ? visits : 0;
        return holds;
    }

    /** What the last valid reading has left under this type; null for nothing. */
    public <T> T noteOrNull(Class<T> type) {
        return cacheOrNull == null ? null : cacheOrNull.note(type);
    }

    /** Leaves a note for the next reading, if this one turns out valid. */
    public <T> void leaveNote(Class<T> type, T note) {
        if (cacheOrNull != null) {
            cacheOrNull.leaveNote(type, note);
        }
    }

    /** Runs a step that reads or parses an included file, so that its nodes and problems name that file. */
    public <T> T inFile(String name, Supplier<T> step) {
        included.putIfAbsent(name, included.size() + 1);
        currentFile = name;
        try {
            return step.get();
        } finally {
            currentFile = file;
        }
    }

    /** The main file, except within {@link #inFile}. */
    public String currentFile() {
        return currentFile;
    }

    /** How a message refers to another place: "line 3", or with several files "line 3 of a.yaml". */
    public String lineOf(Spot spot) {
        return "line " + spot.line() + (included.isEmpty() ? "" : " of " + spot.file());
    }

    /** Notes the path that a node has in its own file, before it is merged into another. */
    public void writtenAt(Node node, String path) {
        writtenPaths.put(node, path);
    }

    /** The same for an item of a list. */
    public void writtenAt(Node node, String list, int index) {
        ListItem item = ListItem.of(node);
        if (item == null) {
            writtenAt(node, list + "[" + index + "]");
        } else {
            item.place(list, index);
            item.placedIn = cacheOrNull.number();
        }
    }

    /** The path of a node in its own file, which is {@code path} unless it was merged. */
    public String pathOf(Node node, String path) {
        if (writtenPaths.isEmpty()) {
            return path;
        }
        ListItem item = ListItem.of(node);
        return item != null && item.placedIn == cacheOrNull.number()
                ? item.path()
                : writtenPaths.getOrDefault(node, path);
    }

    /** The text of a scalar with its variables expanded; null after reporting a variable that has no value. */
    public String expandOrNull(ScalarNode node, Variables.Scope scope, String path) {
        if (untrusted) {
            return node.getValue();
        }
        String lookAlike = node.isPlain() ? LookAlikes.unlikelyIn(node.getValue()) : "";
        if (!lookAlike.isEmpty()) {
            warn(Spot.of(node, path), lookAlike + "; it is part of the value, so quote the value if that is meant");
        }
        try {
            String text = variables.expand(node.getValue(), scope);
            if (!text.equals(node.getValue())) {
                show(node, text);
            }
            return text;
        } catch (Refused refused) {
            refuse(Spot.of(node, path), refused, node.getValue());
            return null;
        }
    }

    /** Reports a value that is accepted but probably a mistake. The first 100 are kept. */
    public void warn(Spot spot, String message) {
        effects++;
        if (warnings.size() < MAX_PROBLEMS) {
            warnings.add(origin(spot).problem(message));
        }
    }

    /** In the order of the file, each once. */
    public List<ConfigProblem> warnings() {
        return warnings.stream().distinct().sorted(fileOrder).toList();
    }

    /** A file by its name, which is taken from the folder of this one. */
    public Path beside(String name) {
        effects++;
        return besideUnread(name);
    }

    /** The same for a value that does not depend on the file's content or existence. */
    public Path besideUnread(String name) {
        if (untrusted) {
            throw new IllegalStateException("an untrusted value names a file");
        }
        Path folder = Path.of(file).getParent();
        return folder == null ? Path.of(name) : folder.resolve(name);
    }

    /** Notes a file or directory that no client may get. */
    public void notePrivate(Path path) {
        repeatably(new PrivatePath(path.toAbsolutePath()));
    }

    /** Notes a pattern of {@code include}, whose files no client may get. */
    public void noteIncludePattern(String pattern) {
        includePatterns.add(pattern);
    }

    /** What has been noted so far. */
    public PrivatePaths privatePaths() {
        PrivatePaths before = noteOrNull(PrivatePaths.class);
        Set<Path> paths = before != null && privatePaths.equals(before.paths())
                ? before.paths()
                : Set.of(privatePaths.toArray(Path[]::new));
        PrivatePaths noted = new PrivatePaths(paths, beside("").toAbsolutePath(), List.copyOf(includePatterns));
        leaveNote(PrivatePaths.class, noted);
        return noted;
    }

    /**
     * What a value type remembers while this file is read. It is created on first use. A value that depends on it
     * needs a {@link Step}.
     */
    public <T> T state(Class<T> type, Supplier<T> initial) {
        return type.cast(states.computeIfAbsent(type, unused -> initial.get()));
    }

    /** The error pages read so far. Thousands of routes may name the same file. */
    public Map<Path, byte[]> pages() {
        return pages;
    }

    /** A spot in this file, for problems that are found after the reading. */
    public Origin origin(Spot spot) {
        effects += spot.movesWithItem() ? 0 : 1;
        return new Origin(spot);
    }

    /** A problem with the file as a whole. */
    public void refuseFile(String message) {
        add(new ConfigProblem(currentFile, 0, 0, "", message));
    }

    /** A problem at a mark, without a path. */
    public void refuse(Mark mark, String message) {
        add(new ConfigProblem(currentFile, mark.getLine() + 1, mark.getColumn() + 1, "", message));
    }

    /** A problem with the value at a spot. */
    public void refuse(Spot spot, String message) {
        add(new ConfigProblem(spot.file(), spot.line(), spot.column(), spot.path(), message));
    }

    /** A problem with the text at a spot; its message is only made when it will be kept. */
    public void refuse(Spot spot, Refused refused, String value) {
        if (problems.size() < MAX_PROBLEMS) {
            refuse(spot, refused.messageAt(spot.path(), value));
        } else {
            leftOut++;
        }
    }

    /** Adds advice to the problem that was just reported at a spot, if there is one. */
    void advise(Spot spot, String advice) {
        ConfigProblem last = problems.isEmpty() ? null : problems.getLast();
        if (last != null && last.equals(origin(spot).problem(last.message()))) {
            problems.removeLast();
            refuse(spot, last.message() + "; " + advice);
        }
    }

    /** Raises the limit to suit the number of nodes in the files parsed so far. */
    void onParsed(int nodes) {
        maxValues = FileLimits.expandedValues(nodes);
    }

    /** The most values once aliases are followed. */
    public int maxValues() {
        return maxValues;
    }

    /** Whether one more value may be looked at; the first refusal is a problem at that value. */
    public boolean tryVisit(Node node, String path) {
        watchHeap();
        values++;
        if (values == maxValues + 1) {
            refuse(
                    Spot.of(node, path),
                    "too many values once aliases are followed (expected: at most " + maxValues + ")");
        }
        return values <= maxValues;
    }

    /** Runs a part of the reading whose values count against {@link FileLimits#nodes} and not against the usual limit. */
    public void withLargeLimit(Runnable part) {
        int outside = values;
        int usual = maxValues;
        if (outside > usual) {
            return;
        }
        values = 0;
        maxValues = FileLimits.nodes();
        part.run();
        values = outside;
        maxValues = usual;
    }

    /** Notes that the value of a node is nobody's business. Only a reading without a cache is shown. */
    public void hide(Node node) {
        if (cacheOrNull == null) {
            hidden.add(node);
        }
    }

    /** Notes what the admin API shows for a scalar in place of its text. */
    public void show(Node node, Object value) {
        if (cacheOrNull == null) {
            shown.put(node, value);
        }
    }

    public Object shown(ScalarNode node) {
        return shown.getOrDefault(node, node.getValue());
    }

    public boolean hidden(Node node) {
        return hidden.contains(node);
    }

    /** Notes that the address at a spot was written as a URL. */
    public void noteScheme(Spot spot, String scheme) {
        repeatably(new Scheme(spot, scheme));
    }

    public String schemeOrNull(Spot spot) {
        return schemes.isEmpty() ? null : schemes.get(spot);
    }

    /** Notes a value for {@link #quotable}. */
    public void noteVariables(ScalarNode node, String path) {
        if (Variables.occurIn(node.getValue())) {
            repeatably(new Unexpanded(Spot.of(node, path), node.getValue()));
        }
    }

    /** What a message may quote of a noted value: its variables as written, since they may hold a secret. */
    public String quotable(Spot spot, String value) {
        return unexpanded.getOrDefault(spot, value);
    }

    public boolean clean() {
        return problems.isEmpty();
    }

    /** In the order of the files, each once, with one last entry that counts those left out. */
    public List<ConfigProblem> problems() {
        List<ConfigProblem> sorted = new ArrayList<>(new LinkedHashSet<>(problems));
        sorted.sort(fileOrder);
        if (leftOut > 0) {
            sorted.add(new ConfigProblem(file, 0, 0, "", "and " + leftOut + " more problems"));
        }
        return List.copyOf(sorted);
    }

    private void add(ConfigProblem problem) {
        if (problems.size() < MAX_PROBLEMS) {
            problems.add(problem);
        } else {
            leftOut++;
        }
    }
}
