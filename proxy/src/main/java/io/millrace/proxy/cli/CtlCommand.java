package io.millrace.proxy.cli;

import io.millrace.proxy.cli.Tables.Member;
import io.millrace.proxy.control.admin.LogLevelRoutes.LogLevelReport;
import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.AdminClient.Answer;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.EventStream;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Harmless;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.ReportReader;
import io.millrace.proxy.control.client.ScopeOption;
import io.millrace.proxy.control.client.Screen;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.ClusterReport;
import io.millrace.proxy.control.report.ConfigReport;
import io.millrace.proxy.control.report.EventReport;
import io.millrace.proxy.control.report.PoolReport;
import io.millrace.proxy.control.report.StatusReport;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.node.admin.AlarmTests.AlarmOutcome;
import io.millrace.proxy.node.admin.AlarmTests.AlarmOutcomes;
import io.millrace.proxy.node.admin.Service.ClientSession;
import io.millrace.proxy.node.admin.Service.Events;
import io.millrace.proxy.node.admin.Service.Pools;
import io.millrace.proxy.node.admin.Service.Sessions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** {@code millrace ctl}: looks at a running node and steers it, by its admin API. */
@Command(
        name = "ctl",
        description = "Inspect and control a running node through its admin API.",
        mixinStandardHelpOptions = true,
        scope = ScopeType.INHERIT,
        addMethodSubcommands = false,
        synopsisSubcommandLabel = "COMMAND",
        footer =
                "TARGET is HOST:PORT or ZONE in all pools, POOL/HOST:PORT, POOL/ZONE, LINK (also link:LINK) or node:NAME.")
final class CtlCommand extends Ctl {

    private static final int PROBLEMS = 20;

    @Command(description = "Show node status and current problems.")
    void status() throws CommandFailure {
        Answer answer = json ? client().get("/status") : client().statusWithoutRoutes();
        show(answer, json ? List.of() : overview(NodeStatus.of(answer)));
    }

    private static List<Line> overview(NodeStatus all) {
        StatusReport status = all.core();
        List<Line> lines = new ArrayList<>();
        lines.add(TopPicture.title(status));
        lines.addAll(SummaryLines.of(status.summary(), PROBLEMS, true));
        lines.addAll(all.summaries());
        if (!all.summaries().isEmpty()
                && status.listeners().isEmpty()
                && status.pools().isEmpty()) {
            return lines;
        }
        lines.add(Line.plain(""));
        lines.addAll(Tables.pools(status.pools(), unservedPools(status)));
        lines.addAll(all.tables());
        lines.add(Line.plain(""));
        lines.addAll(Tables.listeners(status.listeners()));
        if (!status.bandwidthGroups().isEmpty()) {
            lines.add(Line.plain(""));
            lines.addAll(Tables.bandwidthGroups(status.bandwidthGroups()));
        }
        return lines;
    }

    @Command(description = "List the pools.")
    void pools() throws CommandFailure {
        showPools(Tables::pools);
    }

    /** The status has the pools, and also says which of them are shown in red. */
    private void showPools(BiFunction<List<PoolReport>, Set<String>, List<Line>> table) throws CommandFailure {
        if (json) {
            show(client().get("/pools"), List.of());
        } else {
            Answer answer = client().statusWithoutRoutes();
            StatusReport status = answer.as(StatusReport.class);
            show(answer, table.apply(status.pools(), unservedPools(status)));
        }
    }

    private static Set<String> unservedPools(StatusReport status) {
        return status.summary() == null ? Set.of() : Set.copyOf(status.summary().unservedPools());
    }

    @Command(description = "List the endpoints of all pools, or of one pool.")
    void endpoints(@Parameters(arity = "0..1", paramLabel = "POOL", description = "Pool name.") String pool)
            throws CommandFailure {
        if (pool == null) {
            showPools((pools, unserved) -> Tables.endpoints(Member.of(pools), unserved));
        } else {
            AdminClient client = client();
            show(
                    existingPool(pool, client),
                    PoolReport.class,
                    answer -> Tables.endpoints(Member.of(List.of(answer)), unservedPools(answer, client)));
        }
    }

    /** Asks for the whole status only if it can change the colour of an endpoint of this pool. */
    private static Set<String> unservedPools(PoolReport pool, AdminClient client) {
        try {
            return pool.endpoints().stream().anyMatch(Tables::isCritical)
                    ? unservedPools(client.statusWithoutRoutes().as(StatusReport.class))
                    : Set.of();
        } catch (CommandFailure noStatus) {
            // It only decides colours, so the table is still worth showing.
            return Set.of();
        }
    }

    /** The report of a pool. Errors: for one that is not there, with the name that was meant. */
    private static Answer existingPool(String pool, AdminClient client) throws CommandFailure {
        Answer answer = client.getOrNull(AdminClient.path("pools", pool));
        if (answer != null) {
            return answer;
        }
        Set<String> names = client.get("/pools").as(Pools.class).pools().stream()
                .map(PoolReport::name)
                .collect(Collectors.toSet());
        List<String> near = Target.suggestions(pool, names);
        throw CommandFailure.misused("no pool is called " + pool
                + (near.isEmpty()
                        ? " (`ctl pools` lists them)"
                        : " (did you mean " + String.join(" or ", near) + "?)"));
    }

    @Command(description = "List recent events and their causes, oldest first.")
    void events(@Option(names = "--follow", description = "Keep printing new events as they happen.") boolean follow)
            throws CommandFailure {
        AdminClient client = client();
        if (follow) {
            boolean upgraded;
            do {
                upgraded = follow(client);
            } while (upgraded);
            throw CommandFailure.failed("the node has ended the events (is it still running?)");
        } else {
            show(client.get("/events"), Events.class, answer -> Tables.events(answer.events()));
        }
    }

    /** Tells each event once; to programs as often as it comes, since a later time it has more to say. Returns whether an upgrade ended them. */
    private boolean follow(AdminClient client) throws CommandFailure {
        try (EventStream coming = client.events()) {
            long last = 0;
            if (!json) {
                List<EventReport> known = client.get("/events").as(Events.class).events();
                Screen.print(Tables.events(known), out());
                last = known.isEmpty() ? 0 : known.get(known.size() - 1).sequence();
            }
            for (String text = coming.nextOrNull(); text != null; text = coming.nextOrNull()) {
                Answer answer = new Answer(200, text);
                EventReport event = answer.as(EventReport.class);
                if (json || event.sequence() > last) {
                    show(answer, List.of(Tables.event(event)));
                }
                last = Math.max(last, event.sequence());
            }
            return coming.upgraded();
        }
    }

    @Command(description = "Start failback now to healthy zones that are waiting for it.")
    void failback(
            @Parameters(paramLabel = "POOL", description = "Pool name.") String pool,
            @Mixin Reason reason,
            @Mixin ScopeOption scope)
            throws CommandFailure {
        AdminClient client = client();
        existingPool(pool, client);
        show(
                client.post(AdminClient.path("pools", pool, "failback"), scope.addTo(because(reason))),
                PoolReport.class,
                answer -> Tables.pools(List.of(answer), Set.of()));
    }

    @Command(description = "Reload the configuration file. With a guard, exits 0 only if the change stays.")
    int reload(
            @Option(names = "--preview", description = "Only show what would change, and its effect on recent traffic.")
                    boolean preview,
            @Option(
                            names = "--guard",
                            paramLabel = "TIME",
                            description = "Watch failures for this long, such as 30s, and revert if they rise; or off"
                                    + " (default: as reload.guard says; 30s in the cluster).")
                    String guard,
            @Option(
                            names = "--scope",
                            paramLabel = "SCOPE",
                            description = "node (default), or cluster for all nodes, one at a time.")
                    String scope,
            @Mixin Reason reason)
            throws CommandFailure {
        if (preview && (guard != null || scope != null && !scope.equals("node"))) {
            throw CommandFailure.misused(
                    "--preview changes nothing and asks one node (expected: no --guard or --scope)");
        }
        ReloadCalls calls = new ReloadCalls(client(), json, out());
        return preview ? calls.preview() : calls.reload(ScopeOption.addTo(because(reason), scope), guard);
    }

    @Command(description = "Return to the previous configuration. The file is not changed.")
    int rollback(
            @Option(
                            names = "--scope",
                            paramLabel = "SCOPE",
                            description = "node (default), or cluster to undo the last reload of the cluster.")
                    String scope,
            @Mixin Reason reason)
            throws CommandFailure {
        return new ReloadCalls(client(), json, out()).rollBack(ScopeOption.addTo(because(reason), scope));
    }

    @Command(name = "test-alarm", description = "Send a test event to alarms and show the outcome for each receiver.")
    int testAlarm(
            @Parameters(arity = "0..1", paramLabel = "ALARM", description = "Alarm name (default: all).") String alarm)
            throws CommandFailure {
        Answer answer = client().post("/alarms/test", alarm == null ? Map.of() : Map.of("alarm", alarm));
        if (answer.as(AlarmOutcomes.class).alarms().isEmpty()) {
            throw CommandFailure.failed("no alarms are configured (expected: an `alarms` section)");
        }
        show(answer, AlarmOutcomes.class, CtlCommand::alarmOutcomes);
        return answer.status() == 200 ? ExitCode.FINE : ExitCode.FAILED;
    }

    private static List<Line> alarmOutcomes(AlarmOutcomes test) {
        List<Line> lines = new ArrayList<>();
        for (AlarmOutcome outcome : test.alarms()) {
            String name = outcome.alarm();
            lines.add(
                    outcome.delivered()
                            ? Line.plain(name + ": delivered")
                            : new Line(Tone.BAD, name + ": failed: " + outcome.error()));
        }
        return lines;
    }

    @Command(description = "List the session tables, or show which endpoint a client is bound to.")
    void sessions(
            @Parameters(
                            index = "0",
                            arity = "0..1",
                            paramLabel = "POOL",
                            description = "Pool in which to look up the client.")
                    String pool,
            @Parameters(
                            index = "1",
                            arity = "0..1",
                            paramLabel = "CLIENT",
                            description = "Client's session key, such as 192.0.2.7.")
                    String client)
            throws CommandFailure {
        AdminClient node = client();
        if (pool == null) {
            show(
                    node.get("/sessions"),
                    Sessions.class,
                    answer -> Tables.withNote(Tables.sessions(answer.tables()), answer.note()));
        } else if (client == null) {
            throw CommandFailure.misused("sessions of " + pool + ": which client? (expected: POOL CLIENT, or neither)");
        } else {
            show(
                    node.get(AdminClient.path("sessions", pool) + "?client=" + AdminClient.encoded(client)),
                    ClientSession.class,
                    answer -> Tables.withNote(
                            List.of(Line.plain(Objects.requireNonNullElse(
                                    answer.endpoint(), answer.note() == null ? "bound to nobody" : "unknown"))),
                            answer.note()));
        }
    }

    @Command(description = "Show the cluster's nodes and their replication state.")
    void cluster() throws CommandFailure {
        show(client().get("/cluster"), ClusterReport.class, Tables::cluster);
    }

    @Command(description = "Print the active configuration, without secrets.")
    void config() throws CommandFailure {
        Answer answer = client().get("/config");
        if (!json) {
            ConfigReport config = answer.as(ConfigReport.class);
            out().println(Harmless.line("# " + config.file() + ", sha256 " + config.sha256()));
            if (config.included() != null) {
                config.included().forEach(name -> out().println(Harmless.line("# includes " + name)));
            }
            out().println(Harmless.json(
                    ReportReader.MAPPER.valueToTree(config.configuration()).toPrettyString()));
        } else {
            show(answer, List.of());
        }
    }

    @Command(name = "log-level", description = "Show the log level, or override it until the process ends.")
    void logLevel(
            @Parameters(
                            arity = "0..1",
                            paramLabel = "LEVEL",
                            description = "error, warn, info or debug; reset clears the override.")
                    String level,
            @Mixin Reason reason)
            throws CommandFailure {
        AdminClient client = client();
        Map<String, Object> body = because(reason);
        body.put("level", level);
        show(
                level == null ? client.get("/log-level") : client.post("/log-level", body),
                LogLevelReport.class,
                answer -> List.of(Line.plain(Words.word(answer.level()) + " (" + Words.word(answer.source()) + ")")));
    }
}
