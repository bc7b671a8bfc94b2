package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.config.policy.ActionConfig;
import io.millrace.proxy.config.value.ValueTemplate;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@code fastcgi} action.
 *
 * @param root null if the files are not on this machine
 * @param remoteRoot the root as the FastCGI server sees it, without a final slash; null for the real path of the root
 */
@NullMarked
record FastCgiConfig(
        @Nullable Path root,
        boolean followLinks,
        @Nullable String remoteRoot,
        ScriptIndex index,
        Map<String, ValueTemplate> params,
        String pool)
        implements ActionConfig {

    /** The settings for the files that are no scripts. */
    StaticConfig files() {
        return new StaticConfig(Stream.ofNullable(root).toList(), index.names(), null, pool, false, followLinks);
    }

    @Override
    public List<String> pools() {
        return List.of(pool);
    }

    @Override
    public List<?> sources() {
        return files().sources();
    }

    /** The warm-up has no FastCGI server. */
    @Override
    public String sample() {
        return files().sample();
    }

    @Override
    public String requestEdits() {
        return params.entrySet().stream()
                .map(param -> param.getKey() + " " + param.getValue().text())
                .collect(Collectors.joining("\n", scripts() + "\n", ""));
    }

    @Override
    public String describe() {
        return "fastcgi: " + scripts() + ", pool " + pool;
    }

    private String scripts() {
        return (root == null ? "no local files" : "files in " + root)
                + (followLinks ? ", follows links out of the root" : "")
                + (remoteRoot == null ? "" : ", scripts in " + remoteRoot + "/")
                + index.describe()
                + (params.isEmpty() ? "" : ", params " + String.join(" ", params.keySet()));
    }
}
