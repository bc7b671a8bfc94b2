package io.millrace.proxy.traffic.accesslog;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * The way in which one file is put aside for its size, shared by all that write to it.
 *
 * <p>Threading: any thread. They take turns, each for as long as it takes to move the files and to begin a new one.
 *
 * <p>Why shared: after a reload those from before it write on, beside those that came with it. If each moved what has the name of the file, one
 * would move the new file of the other over the full one.
 */
public final class Rotation {

    /** Opens what has the name of the file now, or makes it. */
    @FunctionalInterface
    interface Opening {
        void run() throws IOException;
    }

    private final Path path;
    private volatile int maxBytes;
    private volatile int keep;
    private volatile int begun;

    /** Of a file that grows without end, until {@link #limit}. */
    public Rotation(Path path) {
        this.path = path;
    }

    /**
     * Says what holds from now on.
     *
     * @param maxBytes 0 = any
     * @param keep how many files that were full are kept
     */
    void limit(int maxBytes, int keep) {
        this.keep = keep;
        this.maxBytes = maxBytes;
    }

    boolean isDue(FileChannel file) throws IOException {
        return maxBytes > 0 && file.size() >= maxBytes;
    }

    /** How many files were begun because the one before was full. */
    int begun() {
        return begun;
    }

    /**
     * Puts the file aside, unless that was done since {@code seen}, and has a new one opened.
     *
     * @param seen what {@link #begun} was when the caller opened his file
     * @return what it is for the new one
     */
    synchronized int next(int seen, Opening opening) throws IOException {
        if (seen != begun) {
            opening.run();
            return begun;
        }
        putAside();
        opening.run();
        return ++begun;
    }

    /*
     * Nothing is moved but to make room for what is moved next. So a step that fails, and is tried again after each write, costs no older file:
     * where the last one is aside already, but no new one could be opened, or where it cannot be moved.
     */
    private void putAside() throws IOException {
        if (!Files.exists(path)) {
            return;
        }
        int free = 1;
        while (free < keep && Files.exists(aside(free))) {
            free++;
        }
        for (int older = free - 1; older >= 1; older--) {
            Files.move(aside(older), aside(older + 1), StandardCopyOption.REPLACE_EXISTING);
        }
        Files.move(path, aside(1), StandardCopyOption.REPLACE_EXISTING);
    }

    private Path aside(int number) {
        return path.resolveSibling(path.getFileName() + "." + number);
    }
}
