package io.millrace.proxy.config.schema;

import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.nodes.Node;

/**
 * Where a value stands in its file (line and column from 1) and in the configuration (path).
 *
 * <p>A spot within a cached {@link ListItem} moves with the item, so it is right for the file as it was last read.
 */
@NullMarked
public final class Spot {
    private static final ScopedValue<Scope> SCOPE = ScopedValue.newInstance();

    private final String file;
    private final @Nullable ListItem item;

    /** If positive, the line. Otherwise the negated distance from the item's first line. */
    private final int line;

    private final int column;

    /** With an item, what follows the item's path. */
    private final String path;

    /** The reading of one item, whose spots are all made relative to it. */
    static final class Scope {
        private final ListItem item;
        private final String path;
        private boolean escaped;
        private @Nullable Spot last;

        Scope(ListItem item) {
            this.item = item;
            this.path = item.path();
        }

        <T> T call(ScopedValue.CallableOp<T, RuntimeException> reader) {
            return ScopedValue.where(SCOPE, this).call(reader);
        }

        static boolean isOpen() {
            return SCOPE.isBound();
        }

        /** Whether a spot lies outside the item's path, and so will not move with it. */
        boolean escaped() {
            return escaped;
        }

        private Spot spot(Mark mark, String full) {
            if (!full.startsWith(path)) {
                escaped = true;
                return absolute(mark, full);
            }
            // What an alias refers to stands above the item, and does not move with it.
            int line = mark.getLine() < item.line ? mark.getLine() + 1 : item.line - mark.getLine();
            String rest = Words.shared(full.substring(path.length()));
            Spot spot = last;
            if (spot == null || spot.line != line || spot.column != mark.getColumn() + 1 || !spot.path.equals(rest)) {
                spot = new Spot(mark.getName(), item, line, mark.getColumn() + 1, rest);
                last = spot;
            }
            return spot;
        }
    }

    public Spot(String file, int line, int column, String path) {
        this(file, null, line, column, path);
    }

    private Spot(String file, @Nullable ListItem item, int line, int column, String path) {
        this.file = file;
        this.item = item;
        this.line = line;
        this.column = column;
        this.path = path;
    }

    public static Spot of(Node node, String path) {
        Mark mark = node.getStartMark().orElseThrow(() -> new IllegalStateException("the parser keeps marks"));
        return SCOPE.isBound() ? SCOPE.get().spot(mark, path) : absolute(mark, path);
    }

    private static Spot absolute(Mark mark, String path) {
        return new Spot(mark.getName(), mark.getLine() + 1, mark.getColumn() + 1, path);
    }

    public String file() {
        return file;
    }

    public int line() {
        return item == null || line > 0 ? line : item.line - line + 1;
    }

    public int column() {
        return column;
    }

    public String path() {
        return item == null ? path : item.path() + path;
    }

    boolean movesWithItem() {
        return item != null;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Spot that
                && line() == that.line()
                && column == that.column
                && file.equals(that.file)
                && path().equals(that.path());
    }

    @Override
    public int hashCode() {
        return Objects.hash(file, line(), column);
    }

    @Override
    public String toString() {
        return file + ":" + line() + ":" + column + ": " + path();
    }
}
