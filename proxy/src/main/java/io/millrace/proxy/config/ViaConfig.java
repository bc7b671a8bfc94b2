package io.millrace.proxy.config;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The links of a zone, by name.
 *
 * @param primary share new connections by bandwidth
 * @param backup are used only when no primary link works
 */
@NullMarked
public record ViaConfig(List<String> primary, List<String> backup) {

    /** For a zone that uses the default routes. */
    public static final ViaConfig NONE = new ViaConfig(List.of(), List.of());

    public ViaConfig {
        primary = List.copyOf(primary);
        backup = List.copyOf(backup);
    }

    public boolean isEmpty() {
        return primary.isEmpty();
    }

    /** The primary links, then the backups. */
    public List<String> all() {
        return Stream.concat(primary.stream(), backup.stream()).toList();
    }
}
