package io.millrace.proxy.net.tls.keys;

import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.schema.FileLimits;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.loop.WallClock;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One pass over the files that a part of the configuration names: their contents, how they looked when they were read, and
 * what is wrong with them.
 *
 * <p>Threading: one thread. Limits: {@link #MAX_BYTES} bytes of a file. Errors: problems, in the order in which they were found.
 * A {@link HeapRoom.FullException} ends the pass.
 */
public final class Loading {

    /** More than the largest lists of revoked certificates that are served to the public, unless the heap is small. */
    private static final int MAX_BYTES = FileLimits.listKibibytes(32 << 10) << 10;

    /** The heap that the objects of a file take, for each of its bytes. */
    private static final int EXPANSION = 15;

    private static final Set<PosixFilePermission> OF_OTHERS =
            Set.of(PosixFilePermission.GROUP_WRITE, PosixFilePermission.OTHERS_READ, PosixFilePermission.OTHERS_WRITE);

    private final List<ConfigProblem> problems = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final Map<Path, FileStamp> stamps = new HashMap<>();
    private final Map<Path, String> unusable = new LinkedHashMap<>();
    private int holds;

    /** Shared with its parts. */
    private final AtomicLong parsedBytes;

    private boolean lackedHeap;
    private final Instant now;
    private Instant heldUntil = Instant.MAX;

    public Loading() {
        this(WallClock.source().instant());
    }

    /** @param now the time by which the dates of certificates are judged */
    public Loading(Instant now) {
        this(now, new AtomicLong());
    }

    private Loading(Instant now, AtomicLong parsedBytes) {
        this.now = now;
        this.parsedBytes = parsedBytes;
    }

    public Instant now() {
        return now;
    }

    /** When to read the files again, because a certificate in them was held back; {@link Instant#MAX} if none was. */
    public Instant heldUntil() {
        return heldUntil;
    }

    /** The first error of each file that was refused or held back. */
    public Map<Path, String> unusable() {
        return Collections.unmodifiableMap(unusable);
    }

    void hold(FileRef file, String warning, Instant until) {
        warn(warning);
        unusable.putIfAbsent(file.path(), warning);
        holds++;
        heldUntil = until.isBefore(heldUntil) ? until : heldUntil;
    }

    /** What makes the configuration unusable; each names its file or files. */
    public List<ConfigProblem> problems() {
        return List.copyOf(problems);
    }

    /** What is worth a line in the log, and no more. */
    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    public boolean clean() {
        return problems.isEmpty();
    }

    /** How each file looked before it was read. */
    public Map<Path, FileStamp> stamps() {
        return Collections.unmodifiableMap(new HashMap<>(stamps));
    }

    /** Whether {@link #stamps} equals these. It copies nothing. */
    public boolean hasStamps(Map<Path, FileStamp> others) {
        return stamps.equals(others);
    }

    /** Records how a file looks before it is read. The first stamp of a file counts, so no later change is missed. */
    public void note(Path file, FileStamp stamp) {
        stamps.putIfAbsent(file, stamp);
    }

    FileStamp stampOrNull(Path file) {
        return stamps.get(file);
    }

    /** How many files were refused or held back. */
    int faults() {
        return problems.size() + holds;
    }

    int warningCount() {
        return warnings.size();
    }

    List<String> warningsAfter(int count) {
        return List.copyOf(warnings.subList(count, warnings.size()));
    }

    /** Adds what is wrong with the files of {@code part}, a pass over the files of one user of many. */
    public void add(Loading part) {
        problems.addAll(part.problems);
        warnings.addAll(part.warnings);
        part.unusable.forEach(unusable::putIfAbsent);
    }

    /** A pass to {@link #add} later, which another thread may use. Its files count as heap that this one has taken. */
    public Loading newPart() {
        return new Loading(now, parsedBytes);
    }

    /** Whether the heap had no room for a file, so that a later pass may succeed with the same files. */
    public boolean lackedHeap() {
        return lackedHeap;
    }

    public void refuse(FileRef file, MaterialException problem) {
        refuse(file, file + ": " + problem.getMessage());
    }

    /** A problem of one file. */
    public void refuse(FileRef file, String message) {
        problems.add(file.origin().problem(message));
        unusable.putIfAbsent(file.path(), message);
    }

    public void refuse(ConfigProblem problem) {
        problems.add(problem);
    }

    /** Two files that are sound, and yet no engine takes them. */
    public void refuse(CertificateFiles files, Throwable cause) {
        Throwable root = cause;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        refuse(
                files.chain(),
                "the certificate in " + files.chain() + " and the key in " + files.key() + " cannot be used: "
                        + root.getMessage());
    }

    public void warn(String message) {
        warnings.add(message);
    }

    /** Warns of a file with a secret that others than its user may read. A group may: that is how it is shared with a user who is not root. */
    public void warnOfReaders(FileRef file, String what) {
        try {
            Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(file.path());
            if (permissions.stream().anyMatch(OF_OTHERS::contains)) {
                warn(what + " " + file + " can be read or written by others (expected: chmod 600, or 640)");
            }
        } catch (IOException | UnsupportedOperationException ignored) {
            // A file system without such permissions, or a file that went away: reading it tells.
        }
    }

    /** The bytes of a file; null when it cannot be read, which is a problem then. */
    public byte[] readOrNull(FileRef file) {
        try {
            FileStamp stamp = FileStamp.of(file.path());
            note(file.path(), stamp);
            // The size spares a large buffer for each small file, but the file may have grown since.
            byte[] bytes = read(file.path(), (int) Math.min(stamp.bytes(), MAX_BYTES) + 1);
            return bytes.length > stamp.bytes() ? read(file.path(), MAX_BYTES + 1) : bytes;
        } catch (MaterialException e) {
            refuse(file, e);
            return null;
        }
    }

    /** Only files that are parsed count: a renewal reads all certificates of a listener, but parses only its own. */
    private void requireHeap(long fileBytes) {
        try {
            HeapRoom.require(parsedBytes.get() * EXPANSION, fileBytes * EXPANSION);
        } catch (HeapRoom.FullException full) {
            lackedHeap = true;
            throw full;
        }
        parsedBytes.addAndGet(fileBytes);
    }

    /** What a file is made of, such as certificates; null when it cannot be used, which is a problem then. */
    <T> List<T> partsOrNull(FileRef file, Parser<T> parser) {
        return partsOrNull(file, readOrNull(file), parser);
    }

    /** The same for the result of {@link #readOrNull}. */
    <T> List<T> partsOrNull(FileRef file, byte[] bytes, Parser<T> parser) {
        if (bytes == null) {
            return null;
        }
        requireHeap(bytes.length);
        try {
            return List.copyOf(parser.parts(bytes));
        } catch (MaterialException e) {
            refuse(file, e);
            return null;
        }
    }

    /** How the content of a file is taken apart. */
    @FunctionalInterface
    interface Parser<T> {
        List<T> parts(byte[] content) throws MaterialException;
    }

    private static byte[] read(Path file, int limit) throws MaterialException {
        if (!Files.isRegularFile(file) && Files.exists(file)) {
            throw new MaterialException("it is not a file");
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(limit);
            if (bytes.length > MAX_BYTES) {
                throw new MaterialException("it is too large (expected: at most " + (MAX_BYTES >> 10)
                        + " KiB; a larger Java heap allows up to 32 MiB)");
            }
            return bytes;
        } catch (NoSuchFileException e) {
            throw new MaterialException("there is no such file", e);
        } catch (AccessDeniedException e) {
            throw new MaterialException(
                    "it cannot be read: permission denied for the user " + System.getProperty("user.name"), e);
        } catch (IOException e) {
            throw new MaterialException("it cannot be read: " + e.getMessage(), e);
        }
    }
}
