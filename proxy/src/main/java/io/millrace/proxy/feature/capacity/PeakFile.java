package io.millrace.proxy.feature.capacity;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the peaks of a {@link DemandTracker} in the state directory. A failure is logged and stops nothing. */
@NullMarked
public final class PeakFile {
    private static final Logger LOG = LoggerFactory.getLogger(PeakFile.class);
    static final int MAX_BYTES = 16 << 20;

    private final Path file;
    private final DemandTracker tracker;
    private long savedChanges;
    private boolean failing;

    public PeakFile(Path directory, DemandTracker tracker) {
        this.file = directory.resolve("demand.bin");
        this.tracker = tracker;
    }

    public synchronized void load(long nowMillis) {
        if (!Files.isRegularFile(file)) {
            return;
        }
        try (InputStream in = Files.newInputStream(file)) {
            if (!tracker.restore(in.readNBytes(MAX_BYTES), nowMillis)) {
                LOG.warn("{} is damaged; the peak demand starts from zero", file);
            }
            savedChanges = tracker.changes();
        } catch (IOException e) {
            LOG.warn("cannot read {}: {}; the peak demand starts from zero", file, e.toString());
        }
    }

    /** Writes the file if a peak has changed. */
    public synchronized void save() {
        long changes = tracker.changes();
        if (changes == savedChanges) {
            return;
        }
        Path temporary = file.resolveSibling("demand.bin.tmp");
        try {
            Files.deleteIfExists(temporary);
            Files.write(temporary, tracker.stored(MAX_BYTES), StandardOpenOption.CREATE_NEW);
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
            savedChanges = changes;
            failing = false;
        } catch (IOException e) {
            if (!failing) {
                LOG.warn("cannot write {}: {}; a restart would lose the peak demand", file, e.toString());
            }
            failing = true;
        }
    }
}
