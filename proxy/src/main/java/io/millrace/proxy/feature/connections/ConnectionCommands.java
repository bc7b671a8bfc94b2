package io.millrace.proxy.feature.connections;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.ScopeOption;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.ConnectionReport;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.feature.connections.Disconnects.Disconnected;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace ctl connections} and {@code disconnect}. */
@NullMarked
final class ConnectionCommands {

    private ConnectionCommands() {}

    /** The filters of both commands. */
    abstract static class Filtered extends Ctl.Subcommand implements Callable<Integer> {

        @Option(names = "--endpoint", paramLabel = "ENDPOINT", description = Selection.ENDPOINT + ".")
        @Nullable
        String endpoint;

        @Option(names = "--client", paramLabel = "CIDR", description = Selection.CLIENT + ".")
        @Nullable
        String client;

        /** An older node refuses the call, but cannot say why. */
        static CommandFailure explain(CommandFailure failure, AdminClient node) throws CommandFailure {
            String none = ConnectionsFeature.LIST + "?limit=0";
            return !node.exists(none + "&client=127.0.0.1") && node.exists(none)
                    ? CommandFailure.failed("this node is too old to filter or end connections; upgrade it")
                    : failure;
        }
    }

    @Command(name = "connections", description = "List this node's client connections and UDP flows, oldest first.")
    static final class Show extends Filtered {

        @Option(names = "--listener", paramLabel = "NAME", description = "Only this listener.")
        private @Nullable String listener;

        @Option(names = "--by", paramLabel = "ORDER", defaultValue = "age", description = "Sort order: age or bytes.")
        private String order = "age";

        @Option(
                names = "--limit",
                paramLabel = "N",
                defaultValue = "50",
                description = "Maximum number of connections to list.")
        private int limit;

        @Override
        public Integer call() throws CommandFailure {
            AdminClient node = ctl().client();
            String filters = query("endpoint", endpoint) + query("client", client) + query("listener", listener);
            try {
                String path = ConnectionsFeature.LIST + "?limit=" + limit + query("by", order) + filters;
                ctl().show(node.get(path), Connections.class, this::lines);
            } catch (CommandFailure failure) {
                throw filters.isEmpty() ? failure : explain(failure, node);
            }
            return ExitCode.FINE;
        }

        private static String query(String name, @Nullable String value) {
            return value == null ? "" : "&" + name + "=" + AdminClient.encoded(value);
        }

        private List<Line> lines(Connections found) {
            TextTable table = new TextTable("CLIENT", "LISTENER", "ENDPOINT", "AGE", "RECEIVED", "SENT", "ID");
            for (ConnectionReport each : found.connections()) {
                table.add(
                        Tone.PLAIN,
                        each.client(),
                        each.listener(),
                        each.endpoint(),
                        Words.lasting(each.ageMillis()),
                        Words.bytes(each.receivedBytes()),
                        Words.bytes(each.sentBytes()),
                        each.id());
            }
            List<Line> lines = new ArrayList<>(table.lines());
            if (found.connections().size() == limit && found.open() > limit) {
                lines.add(Line.plain("the list ends at --limit " + limit + "; " + found.open() + " are open in all"));
            }
            if (found.note() != null) {
                lines.add(Line.plain(found.note()));
            }
            return lines;
        }
    }

    @Command(
            name = "disconnect",
            description =
                    "End open connections now; their clients may reconnect. Exits with 1 if a node does not confirm.")
    static final class End extends Filtered {

        @Option(names = "--id", paramLabel = "N", description = "One connection that this node has listed.")
        private @Nullable Long id;

        @Mixin
        private Ctl.Reason reason = new Ctl.Reason();

        @Mixin
        private ScopeOption scope = new ScopeOption();

        @Override
        public Integer call() throws CommandFailure {
            if (id == null && client == null && endpoint == null) {
                throw CommandFailure.misused("no filter (expected: --endpoint, --client or --id)");
            }
            Map<String, Object> body = scope.addTo(Ctl.because(reason));
            body.put("endpoint", endpoint);
            body.put("client", client);
            body.put("id", id);
            AdminClient node = ctl().client();
            AdminClient.Answer answer;
            try {
                answer = node.post(ConnectionsFeature.DISCONNECT, body);
            } catch (CommandFailure failure) {
                throw explain(failure, node);
            }
            ctl().show(answer, Disconnected.class, End::lines);
            return answer.as(Disconnected.class).missing().isEmpty() ? ExitCode.FINE : ExitCode.FAILED;
        }

        private static List<Line> lines(Disconnected result) {
            String byNode = result.nodes().stream()
                    .map(each -> each.node() + ": " + each.ended())
                    .collect(Collectors.joining(", ", " (", ")"));
            boolean several = result.nodes().size() + result.missing().size() > 1 || result.thisNodeOnly();
            List<Line> lines = new ArrayList<>();
            lines.add(Line.plain("ended " + result.ended() + (result.ended() == 1 ? " connection" : " connections")
                    + (several && !result.nodes().isEmpty() ? byNode : "")));
            if (result.thisNodeOnly()) {
                lines.add(new Line(Tone.WARN, "only this node has ended them; use --scope cluster for all nodes"));
            }
            result.missing()
                    .forEach(each ->
                            lines.add(new Line(Tone.BAD, "not confirmed by " + each.node() + ": " + each.reason())));
            return lines;
        }
    }
}
