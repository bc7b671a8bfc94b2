package io.millrace.proxy.control.store;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The state directory, which only the process with its lock may change. Threading: any thread but a worker. */
@NullMarked
public final class StateDirectory {

    static final String IN_USE = "it is in use by another node (expected: one node.state-dir for each node)";

    private static final Logger LOG = LoggerFactory.getLogger(StateDirectory.class);
    private static final long CLOSE_SECONDS = 3;

    /** The directories that this JVM has locked. Closing a second channel to a lock file would release its lock. */
    private static final Map<Object, StateDirectory> LOCKED = new ConcurrentHashMap<>();

    private final Path path;
    private final Map<String, StoredFiles> users = new ConcurrentSkipListMap<>();
    private volatile @Nullable FileChannel lock;
    private volatile boolean owned;

    public StateDirectory(Path path) {
        this.path = path.toAbsolutePath().normalize();
    }

    /** The files of one user, such as a feature, each of at most {@code maxBytes}. They outlast a reload. */
    public StoredFiles files(String user, int maxBytes, StoredFiles.Option... options) {
        return users.computeIfAbsent(user, unused -> new StoredFiles(this, maxBytes, Set.of(options)));
    }

    /** Takes the lock if it can, and throws only if another node has it. */
    public void claim() throws IOException {
        try {
            if (tryLock()) {
                return;
            }
        } catch (IOException reportedByTheFirstWrite) {
            return;
        }
        throw new IOException("state directory " + path + ": " + IN_USE);
    }

    /** Allows changes, and writes what has waited. A successor calls it after its predecessor's {@link #close}. */
    public void takeOver() {
        owned = true;
        users.values().forEach(StoredFiles::resume);
    }

    /** Returns false if another node has the lock. */
    synchronized boolean tryLock() throws IOException {
        Files.createDirectories(path);
        if (lock == null && LOCKED.putIfAbsent(identity(), this) == null) {
            FileChannel channel = null;
            try {
                channel = FileChannel.open(path.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                lock = channel.tryLock() == null ? null : channel;
            } catch (OverlappingFileLockException heldInThisJvm) {
                return false;
            } finally {
                if (lock == null) {
                    release(channel);
                }
            }
        }
        return lock != null;
    }

    /** The device and inode. A directory in another mount namespace has no real path, and a bind mount has a second. */
    private Object identity() throws IOException {
        Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        return key == null ? path.toRealPath() : key;
    }

    public boolean writable() {
        return lock != null && Files.isWritable(path);
    }

    boolean owned() {
        return owned;
    }

    public Path path() {
        return path;
    }

    /** Where files may be created that are unlinked at once, and so are no state; null if it cannot be written. */
    public @Nullable Path scratchDirectory() {
        return Files.isWritable(path) ? path : null;
    }

    /** The failed writes and the rejected files, for the node's status. */
    public List<String> problems() {
        return users.values().stream()
                .flatMap(StoredFiles::statusProblems)
                .distinct()
                .toList();
    }

    /** Writes what is left, and waits briefly for that. The lock is released only when the last write has ended. */
    public void close() {
        try {
            CompletableFuture.allOf(
                            users.values().stream().map(StoredFiles::close).toArray(CompletableFuture<?>[]::new))
                    .whenComplete((done, failure) -> unlock())
                    .get(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("writing to state directory {} has not finished", path, e.getCause());
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void unlock() {
        owned = false;
        release(lock);
    }

    private void release(@Nullable FileChannel channel) {
        try {
            if (channel != null) {
                channel.close();
            }
        } catch (IOException e) {
            LOG.debug("releasing state directory {} failed", path, e);
        }
        LOCKED.values().remove(this);
    }
}
