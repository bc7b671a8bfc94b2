package io.millrace.proxy.feature.plugin;

import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.value.Sha256;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A filter or source as the configuration names it. Equal ones share an instance, also across reloads.
 *
 * @param pool that of a source; null for a filter
 */
@NullMarked
public record PluginUse(
        String name, @Nullable String pool, PluginSettings settings, Duration timeout, int threads, Origin origin) {
    /** A hash of the name and settings that is equal in every process. It is stored, so its form must not change. */
    public String fingerprint() {
        return Sha256.hex((name + "\n" + new TreeMap<>(settings.values())).getBytes(StandardCharsets.UTF_8));
    }

    String kind() {
        return pool == null ? "filter" : "source";
    }

    /** Such as "filter tenant". */
    String label() {
        return kind() + " " + name;
    }
}
