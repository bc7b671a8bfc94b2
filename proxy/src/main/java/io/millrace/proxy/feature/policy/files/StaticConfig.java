package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.policy.ActionConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@code static} action.
 *
 * @param roots directories to try, in order
 * @param index file names to try for a directory, in order
 * @param fallback the request path of the file that stands in for a missing one; null for none
 * @param elsePool takes the requests that no file answers; null for none
 */
@NullMarked
record StaticConfig(
        List<Path> roots,
        List<String> index,
        @Nullable String fallback,
        @Nullable String elsePool,
        boolean precompressed,
        boolean followLinks)
        implements ActionConfig {

    StaticConfig {
        roots = List.copyOf(roots);
        index = List.copyOf(index);
    }

    @Override
    public List<String> pools() {
        return elsePool == null ? List.of() : List.of(elsePool);
    }

    @Override
    public List<?> sources() {
        return Stream.concat(roots.stream(), pools().stream()).toList();
    }

    @Override
    public String describe() {
        return "static: files in " + roots.stream().map(Path::toString).collect(Collectors.joining(" then "))
                + (index.isEmpty() ? "" : ", index " + String.join(" ", index))
                + (precompressed ? ", precompressed" : "")
                + (followLinks ? ", follows links out of the root" : "")
                + (fallback == null ? "" : ", fallback " + fallback)
                + (elsePool == null ? "" : ", else pool " + elsePool);
    }
}
