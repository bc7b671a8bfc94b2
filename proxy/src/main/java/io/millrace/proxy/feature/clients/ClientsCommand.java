package io.millrace.proxy.feature.clients;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.report.Words;
import io.millrace.proxy.traffic.tap.ClientTraffic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code millrace ctl clients}. */
@Command(name = "clients", description = "Count each client's traffic on all nodes for a while, and list the heaviest.")
@NullMarked
final class ClientsCommand extends Ctl.Subcommand implements Callable<Integer> {

    @Option(names = "--for", paramLabel = "DURATION", description = "How long to count, 1s..1m. Default: 10s.")
    private String duration = "10s";

    @Option(
            names = "--by",
            paramLabel = "ORDER",
            description = "requests, errors, bytes or connections. Default: requests.")
    private String by = "requests";

    @Option(names = "--limit", paramLabel = "N", description = "List this many clients, at most 100. Default: 20.")
    private int limit = 20;

    @Option(names = "--scope", paramLabel = "SCOPE", description = "node or cluster. Default: cluster.")
    private String scope = "cluster";

    @Override
    public Integer call() throws CommandFailure {
        String query = "?for=" + AdminClient.encoded(duration) + "&by=" + AdminClient.encoded(by) + "&limit=" + limit
                + "&scope=" + AdminClient.encoded(scope);
        AdminClient.Answer answer = ctl().client().get(ClientsFeature.PATH + query, Duration.ofMinutes(1));
        ctl().show(answer, TopClients.class, ClientsCommand::lines);
        return ExitCode.FINE;
    }

    private static List<Line> lines(TopClients top) {
        String order = Words.word(top.by());
        TextTable table = new TextTable("CLIENT", "SHARE", "REQUESTS", "ERRORS", "BYTES", "CONNECTIONS");
        top.clients().forEach(client -> add(client, top, table));
        add(top.total(), top, table);
        List<Line> lines = new ArrayList<>(table.lines());
        lines.add(Line.plain("by " + order + ", in " + top.seconds() + " s on " + String.join(", ", top.nodes())));
        if (top.undercount() > 0) {
            lines.add(Line.plain("among so many clients, the " + order + " of one can be up to " + top.undercount()
                    + " higher than shown"));
        }
        top.missing()
                .forEach(
                        node -> lines.add(new Line(Tone.WARN, "not counted on " + node.node() + ": " + node.reason())));
        if (top.note() != null) {
            lines.add(Line.plain(top.note()));
        }
        return lines;
    }

    private static void add(ClientTraffic client, TopClients top, TextTable table) {
        long total = top.by().of(top.total());
        table.add(
                Tone.PLAIN,
                client.address() == null ? "all" : client.address(),
                total == 0 ? null : Math.round(100.0 * top.by().of(client) / total) + " %",
                client.requests(),
                client.errors(),
                Words.bytes(client.bytes()),
                client.connections());
    }
}
