package io.millrace.proxy.node.reload;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ConfigText;
import io.millrace.proxy.config.include.IncludedFile;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.StoredFiles;
import io.millrace.proxy.control.store.VersionedJson;
import io.millrace.proxy.net.transfer.Inheritance;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stored record of a reload that was undone, which keeps a start from applying the same file again.
 *
 * <p>Threading: any thread but a worker.
 */
@NullMarked
public final class UndoneReload {
    private static final Logger LOG = LoggerFactory.getLogger(UndoneReload.class);
    private static final String NAME = "undone.json";

    /** Holds the largest configuration in base64. */
    private static final int MAX_BYTES = 48 << 20;

    /**
     * The content of the file. Both hashes cover the included files and the access files.
     *
     * @param undoneModifiedMillis of the main file and then of {@code undoneIncluded}, at the time of the undo
     * @param active the main file of the configuration that the node returned to, with its secrets
     * @param accessFiles null if an earlier release wrote the record
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Stored(
            String undoneSha256,
            List<String> undoneIncluded,
            List<Long> undoneModifiedMillis,
            String reason,
            String activeSha256,
            byte[] active,
            List<IncludedFile> included,
            @Nullable List<IncludedFile> accessFiles) {
        /** Here, so that a start without the file does not load Jackson. */
        static final VersionedJson<Stored> FORMAT = new VersionedJson<>(1, Stored.class);
    }

    private final StoredFiles files;
    private final Inheritance inheritance;
    private boolean stored;

    UndoneReload(StateDirectory directory, Inheritance inheritance) {
        this.files = filesIn(directory);
        this.inheritance = inheritance;
    }

    private static StoredFiles filesIn(StateDirectory directory) {
        return directory.files("undone reload", MAX_BYTES, StoredFiles.Option.SECRET);
    }

    private static @Nullable Stored load(StoredFiles files) {
        return files.load(NAME, content -> Stored.FORMAT.read(content));
    }

    /**
     * What a start uses: {@code onDisk} itself, unless that was undone and no file was written since. Writing the
     * same text again is a new deployment. It changes nothing on disk.
     *
     * <p>Errors: the result is invalid if the stored configuration has become so. The undone file is no fallback: it
     * is known to be wrong, and a node that is down lets its peers take over.
     *
     * @param byDefault the state directory if the file names none
     */
    public static ConfigReader.Result choose(Path file, ConfigReader.Result onDisk, @Nullable Path byDefault) {
        Path named = switch (onDisk) {
            case ConfigReader.Valid valid -> valid.config().node().stateDir();
            case ConfigReader.Invalid invalid -> invalid.stateDir();
        };
        Path directory = named == null ? byDefault : named;
        if (directory == null || !Files.exists(directory.resolve(NAME))) {
            return onDisk;
        }
        Stored found = load(filesIn(new StateDirectory(directory)));
        if (found == null
                || !found.undoneSha256().equals(sha256(onDisk))
                || !found.undoneModifiedMillis().equals(modifiedMillis(file, found.undoneIncluded()))) {
            return onDisk;
        }
        LOG.warn(
                "{} has not changed since it was undone ({}); using the configuration that was active, from {}",
                file,
                found.reason(),
                directory.resolve(NAME));
        return ConfigReader.readKept(file.toString(), found.active(), found.included(), found.accessFiles());
    }

    private static List<Long> modifiedMillis(Path file, List<String> included) {
        return Stream.concat(Stream.of(file), included.stream().map(file::resolveSibling))
                .map(each -> each.toFile().lastModified())
                .toList();
    }

    private static @Nullable String sha256(ConfigReader.Result read) {
        return switch (read) {
            case ConfigReader.Valid valid -> valid.text().sha256();
            case ConfigReader.Invalid invalid -> invalid.sha256();
        };
    }

    /** Why an earlier process returned to {@code active}; null if it did not. */
    synchronized @Nullable String reasonFor(ConfigText active) {
        Stored found = load(files);
        stored = found != null;
        return found != null && found.activeSha256().equals(active.sha256()) ? found.reason() : null;
    }

    /** Writes on this thread, so that no crash after the call loses it. A failure is listed and retried. */
    synchronized void store(Path file, ConfigText undone, ConfigText active, String reason) {
        List<String> included = Stream.concat(undone.included().stream(), undone.keptAccessFiles().stream())
                .map(IncludedFile::name)
                .toList();
        Stored content = new Stored(
                undone.sha256(),
                included,
                modifiedMillis(file, included),
                reason,
                active.sha256(),
                active.bytes(),
                active.included(),
                active.keptAccessFiles());
        stored = true;
        files.save(NAME, () -> Stored.FORMAT.write(content));
        files.flush();
    }

    synchronized void forget() {
        if (stored) {
            stored = false;
            inheritance.onceReleased(this::removeIfForgotten);
        }
    }

    private synchronized void removeIfForgotten() {
        if (!stored) {
            files.remove(NAME);
        }
    }
}
