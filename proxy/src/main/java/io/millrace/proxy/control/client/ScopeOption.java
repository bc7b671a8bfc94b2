package io.millrace.proxy.control.client;

import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** {@code --scope} of the commands that set or clear an override. */
@NullMarked
public final class ScopeOption {

    @Option(
            names = "--scope",
            paramLabel = "SCOPE",
            description = "node or cluster (default: as the node's cluster.overrides says).")
    private @Nullable String scope;

    /** Adds the option to a request body, which it returns. */
    public Map<String, Object> addTo(Map<String, Object> body) throws CommandFailure {
        return addTo(body, scope);
    }

    /** The same for a command with an option of its own. */
    public static Map<String, Object> addTo(Map<String, Object> body, @Nullable String scope) throws CommandFailure {
        if (scope != null) {
            if (!scope.equals("node") && !scope.equals("cluster")) {
                throw CommandFailure.misused("--scope " + scope + " (expected: node or cluster)");
            }
            body.put("scope", scope);
        }
        return body;
    }
}
