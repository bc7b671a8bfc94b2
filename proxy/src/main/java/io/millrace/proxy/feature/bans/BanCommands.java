package io.millrace.proxy.feature.bans;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.ScopeOption;
import io.millrace.proxy.control.client.TextTable;
import io.millrace.proxy.control.client.Tone;
import io.millrace.proxy.control.client.WaitOptions;
import io.millrace.proxy.control.report.Words;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace ctl ban}, {@code unban} and {@code bans}. */
@NullMarked
final class BanCommands {

    private BanCommands() {}

    /** A command that changes the ban of an address. */
    abstract static class ChangeCommand extends Ctl.Subcommand implements Callable<Integer> {

        @Parameters(paramLabel = "ADDRESS", description = "An IP address, or a block such as 203.0.113.0/24.")
        private String address = "";

        @Mixin
        private Ctl.Reason reason = new Ctl.Reason();

        @Mixin
        private ScopeOption scope = new ScopeOption();

        Map<String, Object> body() throws CommandFailure {
            Map<String, Object> body = scope.addTo(Ctl.because(reason));
            body.put("address", address);
            return body;
        }

        /** Unlike {@link AdminClient#post}, it fails for 422. */
        AdminClient.Answer post(String path, Map<String, Object> body) throws CommandFailure {
            return new WaitOptions().post(ctl().client(), path, body);
        }
    }

    @Command(name = "ban", description = "Refuse a client address on all listeners, and end its connections.")
    static final class BanCommand extends ChangeCommand {

        @Option(
                names = "--for",
                paramLabel = "TIME",
                description = "End the ban after this time, 1s..365d (default: 1h).")
        private @Nullable String lasting;

        @Option(
                names = "--force",
                description = "Ban even a trusted proxy, a node of the cluster, or a block wider than /16 (IPv6: /32).")
        private boolean force;

        @Override
        public Integer call() throws CommandFailure {
            Map<String, Object> body = body();
            body.put("force", force);
            if (lasting != null) {
                body.put("expires", lasting);
            }
            ctl().show(
                            post(BanRoutes.PATH, body),
                            BanRoutes.Banned.class,
                            banned -> List.of(Line.plain(banned.ban().describe())));
            return ExitCode.FINE;
        }
    }

    @Command(name = "unban", description = "End the ban of an address or block.")
    static final class UnbanCommand extends ChangeCommand {

        @Override
        public Integer call() throws CommandFailure {
            ctl().show(post(BanRoutes.REMOVE_PATH, body()), BanRoutes.Unbanned.class, UnbanCommand::lines);
            return ExitCode.FINE;
        }

        private static List<Line> lines(BanRoutes.Unbanned unbanned) {
            List<Line> lines = new ArrayList<>(List.of(Line.plain("ended the ban of " + unbanned.address())));
            unbanned.stillBannedBy()
                    .forEach(ban -> lines.add(new Line(Tone.WARN, "it is still refused, because " + ban.describe())));
            return lines;
        }
    }

    @Command(name = "bans", description = "List the bans, the newest first.")
    static final class ListCommand extends Ctl.Subcommand implements Callable<Integer> {

        @Parameters(
                arity = "0..1",
                paramLabel = "ADDRESS",
                description = "Only bans that hold this address or block, or lie within it.")
        private @Nullable String address;

        @Option(names = "--limit", paramLabel = "N", description = "List at most this many, up to 1000 (default: 100).")
        private int limit = BanRoutes.DEFAULT_LIMIT;

        @Option(names = "--offset", paramLabel = "N", description = "Skip this many.")
        private int offset;

        @Override
        public Integer call() throws CommandFailure {
            String query = "?limit=" + limit + "&offset=" + offset
                    + (address == null ? "" : "&address=" + AdminClient.encoded(address));
            ctl().show(ctl().client().get(BanRoutes.PATH + query), BanRoutes.BanList.class, this::lines);
            return ExitCode.FINE;
        }

        private List<Line> lines(BanRoutes.BanList list) {
            if (list.matching() == 0) {
                return List.of(Line.plain(address == null ? "no bans" : address + " is not banned"));
            }
            TextTable table = new TextTable("ADDRESS", "UNTIL", "SCOPE", "NODE", "BY", "REASON");
            list.bans()
                    .forEach(ban -> table.add(
                            Tone.PLAIN,
                            ban.address(),
                            Words.instant(ban.until()),
                            Words.word(ban.scope()),
                            ban.node(),
                            ban.by(),
                            ban.reason()));
            List<Line> lines = new ArrayList<>(table.lines());
            long next = (long) offset + list.bans().size();
            if (next < list.matching()) {
                lines.add(
                        Line.plain("and " + (list.matching() - next) + " more; --offset " + next + " lists the next"));
            }
            return List.copyOf(lines);
        }
    }
}
