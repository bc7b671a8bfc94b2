package io.millrace.proxy.feature.cache;

import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.ScopeOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code millrace ctl purge}. */
@Command(name = "purge", description = "Remove the cached responses whose URL begins with a prefix.")
@NullMarked
final class PurgeCommand extends Ctl.Subcommand implements Callable<Integer> {

    @Parameters(
            paramLabel = "URL-PREFIX",
            description = "Such as https://example.com/a/, example.com for a whole host, /a/ for all hosts,"
                    + " or / for everything.")
    private String prefix = "";

    @Mixin
    private Ctl.Reason reason = new Ctl.Reason();

    @Mixin
    private ScopeOption scope = new ScopeOption();

    @Override
    public Integer call() throws CommandFailure {
        try {
            UrlPrefix.parse(prefix);
        } catch (IllegalArgumentException invalid) {
            throw CommandFailure.misused(Objects.requireNonNull(invalid.getMessage()));
        }
        Map<String, Object> body = scope.addTo(Ctl.because(reason));
        body.put("prefix", prefix);
        ctl().show(ctl().client().post(PurgeRoute.PATH, body), PurgeRoute.PurgeResult.class, PurgeCommand::lines);
        return ExitCode.FINE;
    }

    private static List<Line> lines(PurgeRoute.PurgeResult result) {
        return List.of(Line.plain("purged " + result.prefix() + "*: removed "
                + CacheStatusMember.responses(result.removed()) + " on this node"));
    }
}
