package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.policy.PolicyConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** The policy {@code internal-redirect}. */
@NullMarked
record InternalRedirectConfig(List<Mapping> mappings) implements PolicyConfig {

    static final String KEY = "internal-redirect";

    /** A directory that stands for a prefix, which ends with a slash. */
    record Mapping(String prefix, Path root, boolean followLinks) {}

    @Override
    public String sample() {
        return "internal-redirect: { prefix: /files, root: www }";
    }

    @Override
    public String describe() {
        return mappings.stream()
                .map(each -> each.prefix() + " to files in " + each.root()
                        + (each.followLinks() ? " and links out of it" : ""))
                .collect(Collectors.joining(", ", KEY + ": ", ""));
    }
}
