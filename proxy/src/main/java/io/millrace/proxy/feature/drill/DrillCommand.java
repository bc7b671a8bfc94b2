package io.millrace.proxy.feature.drill;

import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.AdminClient.Answer;
import io.millrace.proxy.control.client.AdminOptions;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Harmless;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.OsSignal;
import io.millrace.proxy.control.client.Screen;
import io.millrace.proxy.feature.drill.DrillReportRoutes.ReportList;
import io.millrace.proxy.feature.drill.DrillRoutes.CurrentDrill;
import io.millrace.proxy.feature.drill.DrillRoutes.DrillChange;
import io.millrace.proxy.feature.drill.DrillRoutes.DrillPreview;
import io.millrace.proxy.feature.drill.report.DrillReport;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** {@code millrace drill}: previews, runs and stops drills through a node's admin API, and fetches their reports. */
@Command(
        name = "drill",
        description = "Rehearse a failover: fail zones, endpoints, address pools, links or nodes for a time.",
        mixinStandardHelpOptions = true,
        scope = ScopeType.INHERIT,
        synopsisSubcommandLabel = "COMMAND",
        footer = {
            "%nA plan is a YAML file such as:",
            "  name: lose-zone-a",
            "  fail: [ { zone: zone-a }, { address-pool: singapore } ]",
            "  duration: 10m",
            "  abort: { error-rate: 2%%, window: 10s }",
            "  expect: { traffic-moved-within: 40s, failed-requests: 0 }"
        })
@NullMarked
final class DrillCommand {

    private static final String PLAN = "The drill plan, a YAML file.";
    private static final String REASON = "Reason to record in the log and in events.";
    private static final List<String> FORMATS = List.of("text", "json", "html");

    @Mixin
    private AdminOptions admin = new AdminOptions();

    @Option(names = "--json", scope = ScopeType.INHERIT, description = "Print the API's JSON response.")
    private boolean json;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it.
    private CommandSpec spec;

    @Command(description = "Show where the traffic would go, and change nothing. Exits 1 if run would refuse the plan.")
    int preview(@Parameters(paramLabel = "PLAN", description = PLAN) Path plan) throws CommandFailure {
        Answer answer = send(admin.client(), "/drills/preview", plan, new HashMap<>());
        if (answer == null) {
            return ExitCode.MISUSED;
        }
        DrillPreview preview = answer.as(DrillPreview.class);
        show(answer, DrillLines.preview(preview));
        return preview.refusals().isEmpty() ? ExitCode.FINE : ExitCode.FAILED;
    }

    @Command(
            description = {
                "Run a drill on all nodes, show its progress and print its report.",
                "Exits 0 only if every expectation held. Ctrl-C stops the drill."
            })
    int run(
            @Parameters(paramLabel = "PLAN", description = PLAN) Path plan,
            @Option(
                            names = "--force",
                            description = "Run a plan that would leave a service with nothing or overload the rest."
                                    + " The nodes log who forced it.")
                    boolean force,
            @Option(
                            names = "--hold",
                            description = "For a real incident: keep the traffic away until `drill stop`, without"
                                    + " expiry or automatic abort. Returns at once.")
                    boolean hold,
            @Option(names = "--html", paramLabel = "FILE", description = "Also write the report as an HTML page.")
                    @Nullable
                    Path html,
            @Option(names = "--reason", paramLabel = "TEXT", description = REASON) @Nullable String reason)
            throws CommandFailure {
        if (hold && html != null) {
            throw CommandFailure.misused("--html: a hold has its report later (expected: `millrace drill report`)");
        }
        if (html != null && !canWrite(html)) {
            throw CommandFailure.misused("--html: " + html + " (expected: a writable file in an existing directory)");
        }
        AdminClient client = admin.client();
        Map<String, Object> body = because(reason);
        body.put("force", force);
        body.put("hold", hold);
        Answer answer = send(client, "/drills/start", plan, body);
        if (answer == null) {
            return ExitCode.MISUSED;
        }
        if (answer.status() != 200) {
            printErrors(answer.as(Problem.Text.class).detail());
            throw CommandFailure.failed("the drill is refused, and nothing has changed (--force overrides this)");
        }
        DrillChange started = answer.as(DrillChange.class);
        if (hold) {
            show(answer, DrillLines.started(started));
            return ExitCode.FINE;
        }
        return follow(client, started, html);
    }

    private int follow(AdminClient client, DrillChange started, @Nullable Path html) throws CommandFailure {
        PrintWriter progress = json ? spec.commandLine().getErr() : out();
        String id = started.drill().id();
        DrillWatch watch = new DrillWatch(client, id, progress);
        OsSignal.tryHandle("INT", watch::interrupt);
        Screen.print(DrillLines.started(started), progress);
        watch.awaitEnd(Objects.requireNonNullElse(started.drill().remainingSeconds(), 0L));
        Answer report = watch.awaitReport();
        if (json) {
            print(report.text(), "json");
        } else {
            out().println();
            print(fetchReport(client, id, "text"), "text");
        }
        if (html != null) {
            write(fetchReport(client, id, "html"), html);
            Screen.print(List.of(Line.plain("The report with its chart is in " + html)), progress);
        }
        return report.as(DrillReport.class).passed() ? ExitCode.FINE : ExitCode.FAILED;
    }

    @Command(description = "Show the running drill and its progress.")
    void status() throws CommandFailure {
        Answer answer = admin.client().get("/drills");
        show(answer, DrillLines.status(answer.as(CurrentDrill.class)));
    }

    @Command(description = "Stop the running drill on all nodes. Traffic returns by the failback ramp.")
    void stop(@Option(names = "--reason", paramLabel = "TEXT", description = REASON) @Nullable String reason)
            throws CommandFailure {
        Answer answer = admin.client().post("/drills/stop", because(reason));
        DrillChange stopped = answer.as(DrillChange.class);
        List<Line> lines = new ArrayList<>(List.of(DrillLines.ended(stopped.drill())));
        lines.addAll(DrillLines.delivery(stopped));
        show(answer, lines);
    }

    @Command(description = "Print the report of a drill.")
    void report(
            @Parameters(
                            arity = "0..1",
                            paramLabel = "ID",
                            defaultValue = "latest",
                            description = "The drill's id (default: the latest drill).")
                    String id,
            @Option(
                            names = "--format",
                            paramLabel = "FORMAT",
                            description = "text, json or html (default: by the extension of --output, else text).")
                    @Nullable
                    String format,
            @Option(
                            names = {"-o", "--output"},
                            paramLabel = "FILE",
                            description = "Write the report to this file.")
                    @Nullable
                    Path output,
            @Option(names = "--list", description = "List the reports that the node has.") boolean list)
            throws CommandFailure {
        AdminClient client = admin.client();
        if (list) {
            Answer answer = client.get("/drills/reports");
            show(answer, DrillLines.reports(answer.as(ReportList.class)));
            return;
        }
        String chosen = format == null ? defaultFormat(output) : format.toLowerCase(Locale.ROOT);
        if (!FORMATS.contains(chosen)) {
            throw CommandFailure.misused("--format: \"" + format + "\" (expected: text, json or html)");
        }
        String report = fetchReport(client, id, chosen);
        if (output == null) {
            print(report, chosen);
        } else {
            write(report, output);
        }
    }

    private static boolean canWrite(Path file) {
        if (Files.exists(file)) {
            return !Files.isDirectory(file) && Files.isWritable(file);
        }
        Path directory = file.toAbsolutePath().getParent();
        return directory != null && Files.isDirectory(directory) && Files.isWritable(directory);
    }

    private static void write(String report, Path output) throws CommandFailure {
        try {
            Files.writeString(output, report);
        } catch (IOException e) {
            throw CommandFailure.failed("the report cannot be written to " + output + " ("
                    + e.getClass().getSimpleName() + ")");
        }
    }

    private String defaultFormat(@Nullable Path output) {
        String name = String.valueOf(output).toLowerCase(Locale.ROOT);
        if (json || name.endsWith(".json")) {
            return "json";
        }
        return name.endsWith(".html") || name.endsWith(".htm") ? "html" : "text";
    }

    private static String fetchReport(AdminClient client, String id, String format) throws CommandFailure {
        return client.get(
                        AdminClient.path("drills", "reports", id) + (format.equals("json") ? "" : "?format=" + format))
                .text();
    }

    private void print(String report, String format) {
        switch (format) {
            case "text" -> report.lines().map(Harmless::line).forEach(out()::println);
            case "json" -> out().println(Harmless.json(report.strip()));
            default -> out().print(report);
        }
        out().flush();
    }

    /** Posts a plan. Returns null after printing its mistakes. */
    private @Nullable Answer send(AdminClient client, String path, Path plan, Map<String, Object> body)
            throws CommandFailure {
        try {
            body.put("plan", DrillPlanReader.text(plan));
            body.put("file", plan.toString());
            return client.post(path, body);
        } catch (DrillPlanReader.InvalidPlanException unreadable) {
            printErrors(String.valueOf(unreadable.getMessage()));
        } catch (CommandFailure failure) {
            if (failure.exitCode() != ExitCode.MISUSED) {
                throw failure;
            }
            printErrors(String.valueOf(failure.getMessage()));
        }
        return null;
    }

    private void printErrors(String text) {
        PrintWriter err = spec.commandLine().getErr();
        text.lines().map(Harmless::line).forEach(err::println);
        err.flush();
    }

    private static Map<String, Object> because(@Nullable String reason) {
        Map<String, Object> body = new HashMap<>();
        if (reason != null) {
            body.put("reason", reason);
        }
        return body;
    }

    private void show(Answer answer, List<Line> lines) {
        if (json) {
            print(answer.text(), "json");
        } else {
            Screen.print(lines, out());
        }
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
