package io.millrace.proxy.control.decision;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.net.loop.WallClock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory in which a node keeps its decisions. A problem with it is reported and never stops the node, except
 * that two nodes cannot use the same one.
 *
 * <p>Threading: any thread. Files are written by a thread of its own, so a slow disk delays no decision. Of several
 * states that wait, only the last is written.
 */
@NullMarked
public final class StateDirectory {

    private static final Logger LOG = LoggerFactory.getLogger(StateDirectory.class);

    private static final long MAX_FILE_BYTES = 32 << 20;
    private static final long RETRY_SECONDS = 5;

    /** Another process holds the lock. */
    private static final class InUseException extends IOException {
        private static final long serialVersionUID = 1L;

        InUseException() {
            super("it is in use by another node (expected: one node.state-dir for each node)");
        }
    }

    private final Path directory;
    private final Path file;
    private final ScheduledExecutorService writer = OnDemandThread.named("millrace-state");
    private volatile @Nullable FileChannel lock;
    private volatile @Nullable String writeProblem;
    private volatile @Nullable String rejection;

    private StoredState wanted = StoredState.empty("");
    private CompletableFuture<Void> saved = CompletableFuture.completedFuture(null);
    private boolean queued;
    private boolean retryQueued;
    private boolean deferred;
    private volatile boolean closed;

    StateDirectory(Path directory) {
        this.directory = directory.toAbsolutePath().normalize();
        this.file = this.directory.resolve("state.json");
    }

    /** Locks the directory and reads its state, or returns {@code empty}. Throws only if another node uses it. */
    synchronized StoredState open(StoredState empty) throws IOException {
        try {
            acquire();
        } catch (InUseException e) {
            throw new IOException("state directory " + directory + ": " + e.getMessage(), e);
        } catch (IOException e) {
            onWriteFailed(e);
        }
        wanted = empty;
        if (Files.exists(file)) {
            try {
                wanted = StateFile.decode(read());
            } catch (IOException e) {
                setAside(String.valueOf(e.getMessage()));
            }
        }
        if (writeProblem != null) {
            retryLater();
        }
        return wanted;
    }

    /**
     * In place of {@link #open} for a successor process: nothing is written before {@link #takeOver}. Throws if a node other than the
     * predecessor uses the directory.
     */
    synchronized void defer(Path ofPredecessor) throws IOException {
        if (!directory.equals(ofPredecessor)) {
            open(wanted);
        }
        deferred = true;
    }

    /** Locks the directory, which the predecessor has released, and writes the state. */
    synchronized void takeOver() {
        deferred = false;
        if (queued) {
            writer.execute(this::writeLatest);
        } else {
            enqueue();
        }
    }

    private void acquire() throws IOException {
        Files.createDirectories(directory);
        if (lock != null) {
            return;
        }
        FileChannel channel = FileChannel.open(directory.resolve("lock"), CREATE, WRITE);
        try {
            if (channel.tryLock() == null) {
                throw new InUseException();
            }
            lock = channel;
        } catch (OverlappingFileLockException e) {
            throw new InUseException();
        } finally {
            if (lock == null) {
                channel.close();
            }
        }
        if (!Files.isWritable(directory)) {
            throw new AccessDeniedException(directory.toString());
        }
    }

    private byte[] read() throws IOException {
        try {
            if (Files.isRegularFile(file) && Files.size(file) <= MAX_FILE_BYTES) {
                return Files.readAllBytes(file);
            }
        } catch (IOException e) {
            throw new IOException("unreadable: " + describe(e), e);
        }
        throw new IOException("not a regular file of at most " + (MAX_FILE_BYTES >> 20) + " MiB");
    }

    private void setAside(String why) {
        Path aside =
                directory.resolve("state.json.rejected-" + WallClock.source().millis());
        String outcome = "it was moved to " + aside;
        try {
            Files.move(file, aside);
        } catch (IOException e) {
            outcome = "it cannot be moved aside: " + describe(e);
        }
        rejection = "state file " + file + " is " + why + "; " + outcome + ", and the node started without it";
        LOG.error("{}", rejection);
    }

    /** Writes a state unless the file has it already. The result completes when the attempt has ended. */
    synchronized CompletableFuture<Void> save(StoredState state) {
        if (!state.equals(wanted)) {
            wanted = state;
            enqueue();
        }
        return saved;
    }

    private void enqueue() {
        if (!queued) {
            queued = true;
            saved = new CompletableFuture<>();
            if (!deferred) {
                writer.execute(this::writeLatest);
            }
        }
    }

    private void writeLatest() {
        StoredState state;
        CompletableFuture<Void> done;
        synchronized (this) {
            queued = false;
            state = wanted;
            done = saved;
        }
        try {
            acquire();
            writeAtomically(file, directory.resolve("state.json.tmp"), StateFile.encode(state));
            if (writeProblem != null) {
                writeProblem = null;
                LOG.info("state directory {} is writable again", directory);
            }
        } catch (IOException e) {
            onWriteFailed(e);
            retryLater();
        } finally {
            done.complete(null);
        }
    }

    /** Writes a temporary file and renames it, so a crash at any point leaves the old file or the new one. */
    public static void writeAtomically(Path file, Path temporary, byte[] bytes, FileAttribute<?>... attributes)
            throws IOException {
        Files.deleteIfExists(temporary);
        try (FileChannel out = FileChannel.open(temporary, Set.of(CREATE_NEW, WRITE), attributes)) {
            ByteBuffer content = ByteBuffer.wrap(bytes);
            while (content.hasRemaining()) {
                out.write(content);
            }
            out.force(true);
        }
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        try (FileChannel entries = FileChannel.open(file.getParent(), READ)) {
            entries.force(true);
        }
    }

    private void onWriteFailed(IOException failure) {
        String problem = "cannot write to state directory " + directory + ": " + describe(failure);
        if (!problem.equals(writeProblem)) {
            LOG.error("{}; overrides and failback holds still apply, but a restart would lose them", problem);
        }
        writeProblem = problem;
    }

    private synchronized void retryLater() {
        if (!retryQueued) {
            retryQueued = true;
            var unused = writer.schedule(this::retry, RETRY_SECONDS, TimeUnit.SECONDS);
        }
    }

    private synchronized void retry() {
        retryQueued = false;
        if (writeProblem != null) {
            enqueue();
        }
    }

    /** The reason for a failed file operation. Some exceptions carry only a path as their message. */
    public static String describe(IOException failure) {
        if (failure instanceof AccessDeniedException) {
            return "permission denied";
        }
        if (failure instanceof FileAlreadyExistsException) {
            return "not a directory";
        }
        String reason = failure instanceof FileSystemException system ? system.getReason() : failure.getMessage();
        return Objects.requireNonNullElse(reason, failure.toString());
    }

    /** Whether this process may write there. In an upgrade, only one of the two processes may. */
    public synchronized boolean owned() {
        return !deferred && !closed;
    }

    public Path path() {
        return directory;
    }

    /** Why the file is out of date; null if the last write succeeded. */
    @Nullable
    String writeProblem() {
        return writeProblem;
    }

    /** Why the file is out of date, and why it was not used at the start. */
    public List<String> problems() {
        return Stream.of(writeProblem, rejection).filter(Objects::nonNull).toList();
    }

    /** Finishes the write that is due, and releases the directory. */
    void close() {
        closed = true;
        OnDemandThread.finish(writer);
        FileChannel held = lock;
        try {
            if (held != null) {
                held.close();
            }
        } catch (IOException e) {
            LOG.debug("releasing state directory {} failed", directory, e);
        }
    }
}
