package io.millrace.proxy.control.store;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.millrace.healthcheck.thread.OnDemandThread;
import io.millrace.proxy.net.loop.WallClock;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of one user of the {@link StateDirectory}, named relative to that directory. A file that cannot be used is
 * never overwritten or deleted: it is renamed to {@code NAME.rejected-TIME}, and reported until somebody removes it.
 *
 * <p>Threading: any thread but a worker. Limits: only the latest content of each file waits to be written.
 */
@NullMarked
public final class StoredFiles {

    private static final Logger LOG = LoggerFactory.getLogger(StoredFiles.class);
    private static final long RETRY_SECONDS = 5;
    private static final String REJECTED = ".rejected-";

    public enum Option {
        /** Only the owner may read the files and their new directories. */
        SECRET,
        /** The user puts {@link StoredFiles#writeProblem} into the status itself. */
        OWN_PROBLEM
    }

    /** Reads a format. The message of an {@code IOException} completes "the file is", and quotes no secret. */
    public interface Parser<T> {
        T parse(byte[] content) throws IOException, GeneralSecurityException;
    }

    /** Reads a file that is too large to hold in memory. Its messages are like those of a {@link Parser}. */
    public interface StreamReader {
        void read(InputStream in) throws IOException;
    }

    /** Writes such a file, and keeps to the size limit itself. */
    public interface StreamWriter {
        void write(FileChannel out) throws IOException;
    }

    private final StateDirectory directory;
    private final int maxBytes;
    private final Set<Option> options;
    private final ScheduledExecutorService thread = OnDemandThread.named("millrace-state");
    private final Map<Path, Callable<byte[]>> unwritten = new ConcurrentSkipListMap<>();

    /** Why a file is not used, by its present path. Empty if the file may not exist. */
    private final Map<Path, String> rejected = new ConcurrentSkipListMap<>();

    /** Held while the disk is changed. Saving and reporting never wait for it. */
    private final Object disk = new Object();

    private @Nullable CompletableFuture<Void> nextAttempt;
    private @Nullable CompletableFuture<Void> closing;
    private @Nullable ScheduledFuture<?> retry;
    private volatile @Nullable String writeProblem;
    private volatile boolean closed;

    StoredFiles(StateDirectory directory, int maxBytes, Set<Option> options) {
        this.directory = directory;
        this.maxBytes = maxBytes;
        this.options = options;
    }

    /** Whether this process may change the files. In an upgrade, only one of the two processes may. */
    public boolean owned() {
        return directory.owned() && !closed;
    }

    private Path resolve(String name) {
        Path file = directory.path().resolve(name).normalize();
        if (!file.startsWith(directory.path())) {
            throw new IllegalArgumentException(name + " (expected: a name within the state directory)");
        }
        return file;
    }

    /** Null if the file is missing, damaged or unreadable. An unreadable one is renamed only before a write. */
    public <T> @Nullable T load(String name, Parser<T> parser) {
        try {
            return read(name, parser);
        } catch (IOException e) {
            skip(resolve(name), String.valueOf(e.getMessage()));
            return null;
        }
    }

    /** Like {@link #load}, but throws for an unreadable file. The caller must read it again before it saves. */
    public <T> @Nullable T read(String name, Parser<T> parser) throws IOException {
        Path file = resolve(name);
        byte[] content;
        try {
            content = unwritten.getOrDefault(file, () -> contentOf(file)).call();
        } catch (NoSuchFileException absent) {
            return null;
        } catch (Exception e) {
            throw new IOException("cannot read " + file + ": " + describe(e), e);
        }
        try {
            T value = parser.parse(withinLimit(content));
            rejected.remove(file);
            return value;
        } catch (GeneralSecurityException | RuntimeException mayQuoteTheContent) {
            reject(file, "damaged: not the expected content");
        } catch (IOException e) {
            reject(file, describe(e));
        }
        return null;
    }

    /** Like {@link #load}. Returns whether {@code reader} has accepted the file. */
    public boolean loadStream(String name, StreamReader reader) {
        Path file = resolve(name);
        try (InputStream in = open(file)) {
            reader.read(in);
            return true;
        } catch (NoSuchFileException absent) {
            return false;
        } catch (FileSystemException e) {
            skip(file, "cannot read " + file + ": " + describe(e));
        } catch (EOFException | RuntimeException mayQuoteTheContent) {
            reject(file, "damaged: not the expected content");
        } catch (IOException e) {
            reject(file, describe(e));
        }
        return false;
    }

    private byte[] contentOf(Path file) throws IOException {
        try (InputStream in = open(file)) {
            return in.readNBytes(maxBytes + 1);
        }
    }

    private static InputStream open(Path file) throws IOException {
        if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
            throw new IOException("not a regular file");
        }
        return Files.newInputStream(file);
    }

    private byte[] withinLimit(byte[] content) throws IOException {
        if (content.length > maxBytes) {
            throw new IOException("larger than " + maxBytes + " bytes");
        }
        return content;
    }

    private void reject(Path file, String why) {
        String problem = "state file " + file + " is " + why;
        synchronized (disk) {
            try {
                if (owned() && directory.tryLock()) {
                    setAside(file, problem);
                    return;
                }
            } catch (IOException e) {
                LOG.debug("cannot rename {}", file, e);
            }
            skip(file, problem);
        }
    }

    private void setAside(Path file, String problem) throws IOException {
        Path aside =
                Files.move(file, Path.of(file + REJECTED + WallClock.source().millis()));
        rejected.remove(file);
        String why = problem.isEmpty() ? "cannot read " + file : problem;
        skip(aside, why + "; it was moved to " + aside + ", and the node runs without it");
    }

    private void skip(Path file, String problem) {
        boolean exists = Files.exists(file, LinkOption.NOFOLLOW_LINKS);
        if (!problem.equals(rejected.put(file, exists ? problem : "")) && exists) {
            LOG.error("{}", problem);
        }
        retryLater();
    }

    /** The sorted names of what a subdirectory contains, without the rejected files. */
    public List<String> list(String subdirectory) {
        Path parent = resolve(subdirectory);
        try (Stream<Path> all = Files.isDirectory(parent) ? Files.list(parent) : Stream.empty()) {
            rejected.remove(parent);
            return all.filter(file -> !rejected.containsKey(file))
                    .map(file -> subdirectory + "/" + file.getFileName())
                    .filter(name -> !name.matches(".*" + Pattern.quote(REJECTED) + "[0-9]+"))
                    .sorted()
                    .toList();
        } catch (IOException | UncheckedIOException e) {
            skip(parent, "cannot read " + parent + ": " + describe(e));
            return List.of();
        }
    }

    /**
     * Writes a file in the background once this process owns the directory, and retries until that succeeds.
     * {@code content} runs on any thread. The result completes when the first attempt has ended.
     */
    public synchronized CompletionStage<Void> save(String name, Callable<byte[]> content) {
        // A new object, so that a write under way cannot take it for the one that it has written.
        unwritten.put(resolve(name), () -> content.call());
        if (nextAttempt == null) {
            nextAttempt = new CompletableFuture<>();
            thread.execute(this::flush);
        }
        return nextAttempt;
    }

    /** Makes one attempt in the background, if this process owns the directory. The result is whether it wrote the file. */
    public Future<Boolean> saveStream(String name, StreamWriter content) {
        Path file = resolve(name);
        return thread.submit(() -> {
            synchronized (disk) {
                try {
                    if (owned() && directory.tryLock()) {
                        write(file, content);
                        return true;
                    }
                } catch (IOException e) {
                    LOG.error("cannot write to {}: {}", file, describe(e));
                }
                return false;
            }
        });
    }

    /** The free space of the disk. */
    public long usableBytes() {
        return directory.path().toFile().getUsableSpace();
    }

    /** Deletes a file now, so that no crash or pending write brings it back. Returns false if it is still there. */
    public boolean remove(String name) {
        Path file = resolve(name);
        synchronized (disk) {
            unwritten.remove(file);
            try {
                if (owned() && directory.tryLock()) {
                    Files.deleteIfExists(temporary(file));
                    setAsideIfRejected(file);
                    if (Files.deleteIfExists(file)) {
                        syncParents(file);
                    }
                }
            } catch (IOException e) {
                skip(file, "cannot delete " + file + ": " + describe(e));
            }
            return !Files.exists(file);
        }
    }

    /** Tries now, on this thread, to write what was saved. */
    public void flush() {
        synchronized (disk) {
            if (!owned()) {
                return;
            }
            CompletableFuture<Void> attempt = takeAttempt();
            rejected.keySet().removeIf(file -> Files.notExists(file, LinkOption.NOFOLLOW_LINKS));
            String problem = unwritten.isEmpty() ? null : writeAll();
            if (problem != null && !problem.equals(writeProblem)) {
                LOG.error("{}; the changes still apply, but a restart would lose them", problem);
            } else if (problem == null && writeProblem != null) {
                LOG.info("state directory {} is writable again", directory.path());
            }
            writeProblem = problem;
            if (problem != null || !rejected.isEmpty()) {
                retryLater();
            }
            if (attempt != null) {
                attempt.complete(null);
            }
        }
    }

    private synchronized @Nullable CompletableFuture<Void> takeAttempt() {
        CompletableFuture<Void> attempt = nextAttempt;
        nextAttempt = null;
        return attempt;
    }

    /** Returns the first failure. */
    private @Nullable String writeAll() {
        try {
            if (!directory.tryLock()) {
                throw new IOException(StateDirectory.IN_USE);
            }
        } catch (IOException e) {
            return "cannot write to state directory " + directory.path() + ": " + describe(e);
        }
        String problem = null;
        for (Map.Entry<Path, Callable<byte[]>> each : List.copyOf(unwritten.entrySet())) {
            try {
                byte[] content = withinLimit(each.getValue().call());
                write(each.getKey(), out -> Channels.newOutputStream(out).write(content));
                unwritten.remove(each.getKey(), each.getValue());
            } catch (Exception e) {
                problem = problem == null ? "cannot write to " + each.getKey() + ": " + describe(e) : problem;
            }
        }
        return problem;
    }

    /** Writes a temporary file and renames it, so a crash at any point leaves the old file or the new one. */
    private void write(Path file, StreamWriter content) throws IOException {
        Files.createDirectories(file.getParent(), permissions("rwx"));
        setAsideIfRejected(file);
        Path temporary = temporary(file);
        Files.deleteIfExists(temporary);
        try (FileChannel out = FileChannel.open(temporary, Set.of(CREATE_NEW, WRITE), permissions("rw-"))) {
            content.write(out);
            out.force(true);
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(temporary);
        }
        syncParents(file);
    }

    private static Path temporary(Path file) {
        return Path.of(file + ".tmp");
    }

    private void setAsideIfRejected(Path file) throws IOException {
        String rejection = rejected.get(file);
        if (rejection != null && Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            setAside(file, rejection);
        }
    }

    private void syncParents(Path file) throws IOException {
        for (Path up = file.getParent(); up != null && up.startsWith(directory.path()); up = up.getParent()) {
            try (FileChannel entries = FileChannel.open(up)) {
                entries.force(true);
            }
        }
    }

    /** The umask still applies. */
    private FileAttribute<?> permissions(String ofOwner) {
        String all = options.contains(Option.SECRET) ? ofOwner + "------" : ofOwner.repeat(3);
        return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(all));
    }

    /** Deletes the unused files of a subdirectory that were last written before a time, and retries no unused one. */
    public void prune(String subdirectory, Predicate<String> unused, Instant before) {
        if (writeProblem != null) {
            unwritten
                    .keySet()
                    .removeIf(file -> file.startsWith(resolve(subdirectory))
                            && unused.test(directory.path().relativize(file).toString()));
        }
        thread.execute(() -> list(subdirectory).stream().filter(unused).forEach(name -> delete(resolve(name), before)));
    }

    /** Deletes a file whose saved content could not be written yet. The write is still retried. */
    public void deleteOutdated(String name) {
        Path file = resolve(name);
        synchronized (disk) {
            if (unwritten.containsKey(file) && !rejected.containsKey(file)) {
                delete(file, Instant.MAX);
            }
        }
    }

    private void delete(Path file, Instant before) {
        synchronized (disk) {
            try {
                if (owned()
                        && directory.tryLock()
                        && Files.getLastModifiedTime(file).toInstant().isBefore(before)) {
                    Files.delete(file);
                }
            } catch (IOException e) {
                LOG.debug("cannot delete {}", file, e);
            }
        }
    }

    private synchronized void retryLater() {
        if (retry == null || retry.getDelay(TimeUnit.NANOSECONDS) <= 0) {
            retry = thread.schedule(this::flush, RETRY_SECONDS, TimeUnit.SECONDS);
        }
    }

    void resume() {
        if (!unwritten.isEmpty() || !rejected.isEmpty()) {
            thread.execute(this::flush);
        }
    }

    /** Some exceptions carry only a path as their message. */
    private static String describe(Exception failure) {
        if (failure instanceof AccessDeniedException) {
            return "permission denied";
        }
        if (failure instanceof FileAlreadyExistsException) {
            return "not a directory";
        }
        String reason = failure instanceof FileSystemException system ? system.getReason() : failure.getMessage();
        return Objects.requireNonNullElse(reason, failure.toString());
    }

    /** Why a file is out of date; null if the last attempt wrote them all. */
    public @Nullable String writeProblem() {
        return writeProblem;
    }

    /** The failed write and the rejected files. */
    public Stream<String> problems() {
        return problems(writeProblem);
    }

    Stream<String> statusProblems() {
        return problems(options.contains(Option.OWN_PROBLEM) ? null : writeProblem);
    }

    private Stream<String> problems(@Nullable String first) {
        return Stream.concat(
                Stream.ofNullable(first), rejected.values().stream().filter(why -> !why.isEmpty()));
    }

    /** Makes a last attempt. Nothing changes the disk once the result has completed. */
    synchronized CompletableFuture<Void> close() {
        if (closing == null) {
            closing = CompletableFuture.runAsync(this::finish, thread);
            thread.shutdown();
        }
        return closing;
    }

    private void finish() {
        synchronized (disk) {
            flush();
            closed = true;
        }
    }
}
