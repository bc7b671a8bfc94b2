package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.ActionConfig;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@code static} action.
 *
 * @param index file names to try for a directory, in order
 * @param fallback the request path of the file that stands in for a missing one; null for 404
 */
@NullMarked
record StaticConfig(Path root, List<String> index, @Nullable String fallback) implements ActionConfig {

    StaticConfig {
        index = List.copyOf(index);
    }

    @Override
    public List<Path> sources() {
        return List.of(root);
    }

    @Override
    public String describe() {
        return "static: files in " + root + (index.isEmpty() ? "" : ", index " + String.join(" ", index))
                + (fallback == null ? "" : ", fallback " + fallback);
    }
}
