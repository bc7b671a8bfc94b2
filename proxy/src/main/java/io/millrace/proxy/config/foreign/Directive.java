package io.millrace.proxy.config.foreign;

import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One statement of an input file. Directives are compared by identity, because each gets its own outcome. */
@NullMarked
public final class Directive {

    /** The deepest nesting of blocks that a parser accepts. */
    public static final int MAX_DEPTH = 64;

    private final SourceFile file;
    private final int line;
    private final String name;
    private final List<String> args;
    private final @Nullable List<Directive> block;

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
        return index < args.size() ? args.get(index) : "";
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
