package io.millrace.proxy.cli;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.AdminOptions;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Harmless;
import io.millrace.proxy.control.client.Line;
import io.millrace.proxy.control.client.Screen;
import io.millrace.proxy.control.report.StatusReport;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code millrace top}: a running node, looked at once a second. */
@Command(
        name = "top",
        description = "Show a live view of a node's problems, rates, latencies and events. Press q to quit.",
        mixinStandardHelpOptions = true)
final class TopCommand implements Callable<Integer> {

    private static final int ALL_LINES = 100_000;

    @Mixin
    private AdminOptions admin;

    @Option(names = "--once", description = "Print one snapshot, with rates measured over one second, and exit.")
    private boolean once;

    @Option(
            names = "--json",
            description = "Print /status as one line of JSON every second; with --once, only one line.")
    private boolean json;

    @Spec
    private CommandSpec spec;

    private final CountDownLatch quit = new CountDownLatch(1);

    @Override
    public Integer call() throws CommandFailure, InterruptedException {
        AdminClient client = admin.client();
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            tell(client, out);
            return ExitCode.FINE;
        }
        StatusReport first = NodeStatus.core(client.statusWithoutRoutes());
        if (once || !Screen.isTerminal()) {
            isOverInASecond();
            Screen.print(new TopPicture(first, NodeStatus.core(client.statusWithoutRoutes())).lines(ALL_LINES), out);
            return ExitCode.FINE;
        }
        try (Terminal terminal = new Terminal(out, quit)) {
            watch(client, first, terminal);
        } catch (IOException noTerminal) {
            throw CommandFailure.failed("no terminal to draw on: " + noTerminal.getMessage() + " (expected: --once)");
        }
        return ExitCode.FINE;
    }

    /** Goes on until nobody reads it any more. */
    private void tell(AdminClient client, PrintWriter out) throws CommandFailure, InterruptedException {
        do {
            out.println(Harmless.json(client.get("/status").text().strip()));
        } while (!out.checkError() && !once && !isOverInASecond());
    }

    private boolean isOverInASecond() throws InterruptedException {
        return quit.await(1, TimeUnit.SECONDS);
    }

    /** A node that does not answer is asked again, below its last picture's first line. */
    private void watch(AdminClient client, StatusReport first, Terminal terminal)
            throws IOException, InterruptedException {
        StatusReport before = first;
        StatusReport now = first;
        do {
            Terminal.Size size = terminal.size();
            List<Line> lines;
            try {
                StatusReport next = NodeStatus.core(client.statusWithoutRoutes());
                before = now;
                now = next;
                lines = new TopPicture(before, now).lines(size.height());
            } catch (CommandFailure silent) {
                lines = new TopPicture(now, now).outdated(size.height(), silent.getMessage());
            }
            terminal.draw(lines, size.width());
        } while (!isOverInASecond());
    }
}
