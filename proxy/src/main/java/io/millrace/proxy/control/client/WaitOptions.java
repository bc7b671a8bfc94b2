package io.millrace.proxy.control.client;

import io.millrace.proxy.config.schema.Durations;
import io.millrace.proxy.control.client.AdminClient.Answer;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** {@code --wait} and {@code --force} of the commands that take a target out of service or return it. */
@NullMarked
public final class WaitOptions {

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            description = "Wait up to this long, such as 2m, for the result on all nodes."
                    + " A timeout exits with 1 and keeps the override.")
    private @Nullable String wait;

    @Option(
            names = "--force",
            description = "Make the change even if it empties a pool, causes a failover, or drains a node"
                    + " that has no ready peer.")
    private boolean force;

    public boolean waits() {
        return wait != null;
    }

    /** Posts a change with these options. Errors: if the node refuses it, or the wait fails. */
    public Answer post(AdminClient client, String path, Map<String, Object> body) throws CommandFailure {
        if (force) {
            body.put("force", true);
        }
        if (wait == null) {
            return client.change(path, body, Duration.ZERO);
        }
        Duration limit = Durations.parseOrNull(wait, "1s", "24h");
        if (limit == null) {
            throw CommandFailure.misused("--wait " + wait + " (expected: a duration 1s..24h such as 2m)");
        }
        body.put("wait", wait);
        return client.change(path, body, limit);
    }
}
