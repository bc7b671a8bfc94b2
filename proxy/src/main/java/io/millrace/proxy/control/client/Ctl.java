package io.millrace.proxy.control.client;

import io.millrace.proxy.control.client.AdminClient.Answer;
import io.millrace.proxy.control.report.ChangeReport;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** What all commands under {@code millrace ctl} share: the node, {@code --json}, and how a response is printed. */
@NullMarked
public abstract class Ctl {

    @Mixin
    private AdminOptions admin = new AdminOptions();

    @Option(names = "--json", scope = ScopeType.INHERIT, description = "Print the API's JSON response.")
    protected boolean json;

    @Spec
    @SuppressWarnings("NullAway.Init") // Set by picocli.
    private CommandSpec spec;

    /** Why something is done. */
    public static final class Reason {
        @Option(names = "--reason", paramLabel = "TEXT", description = "Reason to record in the log and in events.")
        private @Nullable String text;
    }

    /** The base of a feature's command. */
    public abstract static class Subcommand {

        @ParentCommand
        private @Nullable Ctl parent;

        protected Ctl ctl() {
            return Objects.requireNonNull(parent);
        }
    }

    public static Map<String, Object> because(Reason reason) {
        Map<String, Object> body = new HashMap<>();
        if (reason.text != null) {
            body.put("reason", reason.text);
        }
        return body;
    }

    public boolean printsJson() {
        return json;
    }

    public AdminClient client() throws CommandFailure {
        return admin.client();
    }

    /** Prints the lines for a report, and for a change also its delivery and its warnings. */
    public <T> void show(Answer answer, Class<T> report, Function<T, List<Line>> telling) throws CommandFailure {
        List<Line> lines = new ArrayList<>();
        if (!json) {
            lines.addAll(telling.apply(answer.as(report)));
            lines.addAll(DeliveryLines.of(answer.as(ChangeReport.class)));
        }
        show(answer, lines);
    }

    protected void show(Answer answer, List<Line> lines) {
        if (json) {
            out().println(Harmless.json(answer.text().strip()));
        } else {
            Screen.print(lines, out());
        }
    }

    protected PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
