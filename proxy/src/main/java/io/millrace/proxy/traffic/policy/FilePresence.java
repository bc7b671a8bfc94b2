package io.millrace.proxy.traffic.policy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** The source of results for {@code match.file-exists}. */
@NullMarked
public interface FilePresence {
    /** Reads the disk each time, so it is not for workers. */
    FilePresence BLOCKING = file -> () -> Files.exists(file);

    BooleanSupplier of(Path file);
}
