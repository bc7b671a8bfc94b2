package io.millrace.proxy.config.foreign;

import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One statement of an input file. Directives are compared by identity, because each gets its own outcome.
 *
 * <p>A directive records what was read of it, so that an import can report the rest. {@link #arg} and the methods named
 * {@code read} count as reading; {@link #args} only looks. Threading: one thread.
 */
@NullMarked
public final class Directive {

    /** The deepest nesting of blocks that a parser accepts. */
    public static final int MAX_DEPTH = 64;

    private final SourceFile file;
    private final int line;
    private final String name;
    private final List<String> args;
    private final @Nullable List<Directive> block;
    private final boolean[] read;
    private boolean used;

    /**
     * Creates a directive.
     *
     * @param name its keywords, such as "proxy_pass" or "timeout connect". Reports show it, so it holds no value
     * @param block what it contains; null if it is no block or section
     */
    public Directive(SourceFile file, int line, String name, List<String> args, @Nullable List<Directive> block) {
        this.file = file;
        this.line = line;
        this.name = name;
        this.args = List.copyOf(args);
        this.read = new boolean[args.size()];
        this.block = block == null ? null : List.copyOf(block);
    }

    public SourceFile file() {
        return file;
    }

    public int line() {
        return line;
    }

    public String name() {
        return name;
    }

    public List<String> args() {
        return args;
    }

    /** The argument at this index, or "" if there are fewer. */
    public String arg(int index) {
        used = true;
        if (index >= args.size()) {
            return "";
        }
        read[index] = true;
        return args.get(index);
    }

    /** Reads the name, which is all that a switch such as {@code least_conn} has. */
    public void readName() {
        used = true;
    }

    public List<String> readAll() {
        return readFrom(0);
    }

    /** The arguments from this index on. */
    public List<String> readFrom(int index) {
        readName();
        return IntStream.range(index, args.size()).mapToObj(this::arg).toList();
    }

    /** The arguments that match an expression. */
    public List<String> readMatching(String regex) {
        readName();
        return IntStream.range(0, args.size())
                .filter(index -> args.get(index).matches(regex))
                .mapToObj(this::arg)
                .toList();
    }

    /** Whether an argument matches an expression. */
    public boolean readFlag(String regex) {
        return !readMatching(regex).isEmpty();
    }

    /** The argument after the first use of a keyword; null if there is none. */
    public @Nullable String readAfter(String keyword) {
        int at = args.indexOf(keyword);
        if (at < 0 || at + 1 == args.size()) {
            return null;
        }
        read[at] = true;
        return arg(at + 1);
    }

    /** Whether anything was read. A block needs no reading, as its children have outcomes of their own. */
    public boolean isUsed() {
        return used || hasBlock();
    }

    public boolean isFullyRead() {
        return isUsed() && unreadPositions().isEmpty();
    }

    /** The positions of the arguments that were not read, from 1. */
    public List<Integer> unreadPositions() {
        return IntStream.range(0, read.length)
                .filter(index -> !read[index])
                .mapToObj(index -> index + 1)
                .toList();
    }

    /** The name and the arguments. They may hold a password. */
    public String text() {
        return args.isEmpty() ? name : name + " " + String.join(" ", args);
    }

    public boolean hasBlock() {
        return block != null;
    }

    public List<Directive> children() {
        return block == null ? List.of() : block;
    }

    /** The children with this name. */
    public List<Directive> children(String childName) {
        return children().stream().filter(child -> child.name.equals(childName)).toList();
    }

    /** "FILE:LINE". */
    public String place() {
        return file.name() + ":" + line;
    }
}
