package io.millrace.proxy.config.schema;

import org.jspecify.annotations.NullMarked;

/**
 * How large a configuration file may be. The limits are lower where the heap is small, so that a huge file is an error
 * and does not end a running node at a reload.
 */
@NullMarked
public final class FileLimits {
    static final int MAX_MEBIBYTES = 32;
    static final int MAX_NODES = 2_000_000;

    /** The most characters that the YAML scanner may look ahead: a word, a comment or a line of a block scalar. */
    static final int MAX_LOOKAHEAD = 2 << 20;

    /** The text is held as bytes, as a string and, briefly, as chars; beside it are the nodes and the active state. */
    private static final int HEAP_PER_BYTE = 12;

    /** The objects take some 15 times their text, and a reload holds the old ones too. */
    private static final int HEAP_PER_LIST_BYTE = 64;

    private static final int HEAP_PER_NODE = 160;

    /** Routes and pools are compiled, and a reload holds them twice. */
    private static final int HEAP_PER_VALUE = 1280;

    private static final int VALUES_PER_NODE = 10;
    private static final long HEAP = Runtime.getRuntime().maxMemory();

    private FileLimits() {}

    public static int bytes() {
        return mebibytes() << 20;
    }

    /** The most keys, values and aliases as written, in files with a large section. */
    static int nodes() {
        return fitting(HEAP_PER_NODE);
    }

    /** The same in other files. */
    public static int values() {
        return fitting(HEAP_PER_VALUE);
    }

    /** The most values that aliases may make of these nodes, so that a small file is always cheap to read. */
    static int expandedValues(int nodes) {
        return Math.max(Reading.MAX_VALUES, Math.min(values(), VALUES_PER_NODE * nodes));
    }

    private static int fitting(int heapPerItem) {
        return (int) Math.min(MAX_NODES, Math.max(Reading.MAX_VALUES, HEAP / heapPerItem / 10_000 * 10_000));
    }

    /** The size limit of a file that is parsed into many small objects, such as users or revoked certificates. */
    public static int listKibibytes(int ceiling) {
        return (int) Math.min(ceiling, (HEAP / HEAP_PER_LIST_BYTE) >> 10);
    }

    public static String tooManyBytes() {
        return "is larger than " + mebibytes() + " MiB (expected: a configuration file"
                + heapHint(mebibytes() < MAX_MEBIBYTES) + ")";
    }

    static String tooManyNodes(int limit) {
        return "too many values (expected: at most " + limit + heapHint(limit < MAX_NODES) + ")";
    }

    private static int mebibytes() {
        return (int) Math.min(MAX_MEBIBYTES, Math.max(1, (HEAP / HEAP_PER_BYTE) >> 20));
    }

    private static String heapHint(boolean limitedByHeap) {
        return limitedByHeap ? "; a larger Java heap allows more" : "";
    }
}
