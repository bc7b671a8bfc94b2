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
 * @param fallbackRoot where the fallback is; null for the roots
 * @param suffixes what to append to the path, in order; "/" stands for a directory with its index
 * @param stripPrefix the directories at the start of a path that are not part of the file's name; null for none
 * @param elsePool takes the requests that no file answers; null for none
 */
@NullMarked
record StaticConfig(
        List<Path> roots,
        List<String> index,
        @Nullable String fallback,
        @Nullable String elsePool,
        boolean precompressed,
        boolean followLinks,
        @Nullable Path fallbackRoot,
        List<String> suffixes,
        @Nullable String stripPrefix)
        implements ActionConfig {

    static final List<String> DEFAULT_SUFFIXES = List.of("", "/");

    StaticConfig {
        roots = List.copyOf(roots);
        index = List.copyOf(index);
    }

    StaticConfig(
            List<Path> roots,
            List<String> index,
            @Nullable String fallback,
            @Nullable String elsePool,
            boolean precompressed,
            boolean followLinks) {
        this(roots, index, fallback, elsePool, precompressed, followLinks, null, DEFAULT_SUFFIXES, null);
    }

    /** The percent-encoded path of the fallback in each root that contains it. */
    Stream<String> fallbackBelowRoots() {
        if (fallbackRoot == null) {
            return Stream.ofNullable(fallback);
        }
        String file = encoded(fallbackRoot) + fallback;
        return roots.stream()
                .map(StaticConfig::encoded)
                .filter(root -> file.startsWith(root + "/"))
                .map(root -> file.substring(root.length()));
    }

    static String encoded(Path directory) {
        return directory.toAbsolutePath().normalize().toUri().getRawPath().replaceFirst("/$", "");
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
    public String sample() {
        return elsePool == null
                ? "static: { root: www, fallback: /index.html }"
                : "static: { root: www, else: sample }";
    }

    @Override
    public String describe() {
        return "static: files in " + roots.stream().map(Path::toString).collect(Collectors.joining(" then "))
                + (index.isEmpty() ? "" : ", index " + String.join(" ", index))
                + (stripPrefix == null ? "" : ", without " + stripPrefix)
                + (suffixes.equals(DEFAULT_SUFFIXES) ? "" : ", tries PATH" + String.join(" PATH", suffixes))
                + (precompressed ? ", precompressed" : "")
                + (followLinks ? ", follows links out of the root" : "")
                + (fallback == null ? "" : ", fallback " + fallback)
                + (fallbackRoot == null ? "" : " in " + fallbackRoot)
                + (elsePool == null ? "" : ", else pool " + elsePool);
    }
}
