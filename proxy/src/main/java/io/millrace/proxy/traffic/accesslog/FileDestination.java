package io.millrace.proxy.traffic.accesslog;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * A file that grows, until it is put aside for its size or for a signal.
 *
 * <p>Others than owner and group may not read it, since it tells who asked for what.
 */
public final class FileDestination implements Destination {

    private static final FileAttribute<?> PERMISSIONS =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-r-----"));
    private static final Set<StandardOpenOption> APPENDING =
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.APPEND);

    private final Path path;
    private final Rotation rotation;
    private volatile FileChannel file;

    /** What {@link Rotation#begun} was when the file was opened. */
    private int begun;

    /** Whether the last line is not complete: a full disk takes parts. */
    private boolean cut;

    /** Whether what comes first is the rest of a line that another file has the beginning of. */
    private boolean headless;

    /**
     * Opens the file, and makes it when it is not there.
     *
     * @param rotation that of all who write to this file
     */
    public FileDestination(Path path, Rotation rotation) throws IOException {
        this.path = path;
        this.rotation = rotation;
        this.begun = rotation.begun();
        open();
    }

    private void open() throws IOException {
        if (Files.exists(path) && !Files.isRegularFile(path)) {
            throw new FileSystemException(path.toString(), null, "not a regular file");
        }
        file = FileChannel.open(path, APPENDING, PERMISSIONS);
    }

    @Override
    public void write(ByteBuffer lines) throws IOException {
        if (begun != rotation.begun() && !cut && !headless) {
            begun = rotation.next(begun, this::reopen);
        }
        while (headless && lines.hasRemaining()) {
            headless = lines.get() != '\n';
        }
        try {
            while (lines.hasRemaining()) {
                file.write(lines);
            }
        } finally {
            if (lines.position() > 0) {
                cut = lines.get(lines.position() - 1) != '\n';
            }
        }
    }

    /** Between lines. */
    @Override
    public void pause() throws IOException {
        if (rotation.isDue(file)) {
            begun = rotation.next(begun, this::reopen);
        }
    }

    @Override
    public void reopen() throws IOException {
        FileChannel before = file;
        open();
        headless = cut;
        cut = false;
        before.close();
    }

    @Override
    public void close() {
        Closing.quietly(file);
    }
}
