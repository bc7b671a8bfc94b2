package io.millrace.proxy.config;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The links of a zone, by name.
 *
 * @param primary share new connections by bandwidth
 * @param backup are used only when no primary link works
 * @param listed whether each backup waits behind the one before it; otherwise they share like primary links
 */
@NullMarked
public record ViaConfig(List<String> primary, List<String> backup, boolean listed) {

    /** For a zone that uses the default routes. */
    public static final ViaConfig NONE = new ViaConfig(List.of(), List.of(), false);

    public ViaConfig {
        primary = List.copyOf(primary);
        backup = List.copyOf(backup);
    }

    public boolean isEmpty() {
        return primary.isEmpty();
    }

    /** The links that share connections, in the order of preference: the primary ones, then each level of backups. */
    public List<List<String>> levels() {
        Stream<List<String>> backups = listed ? backup.stream().map(List::of) : Stream.of(backup);
        return Stream.concat(Stream.of(primary), backups)
                .filter(level -> !level.isEmpty())
                .toList();
    }

    /** The primary links, then the backups. */
    public List<String> all() {
        return Stream.concat(primary.stream(), backup.stream()).toList();
    }
}
