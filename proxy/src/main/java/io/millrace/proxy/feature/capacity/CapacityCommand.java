package io.millrace.proxy.feature.capacity;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.Line;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace ctl capacity}. */
@Command(name = "capacity", description = "Show whether the rest would carry the peak demand after any one loss.")
@NullMarked
final class CapacityCommand extends Ctl.Subcommand implements Callable<Integer> {

    @Option(
            names = "--reset",
            description = "First forget the peak demand and learned capacities, on all nodes of a cluster.")
    private boolean reset;

    @Mixin
    private Ctl.Reason reason = new Ctl.Reason();

    @Override
    public Integer call() throws CommandFailure {
        AdminClient client = ctl().client();
        ctl().show(
                        reset ? client.post("/capacity/reset", Ctl.because(reason)) : client.get("/capacity"),
                        CapacityCheck.class,
                        check -> CapacityText.lines(check).stream()
                                .map(Line::plain)
                                .toList());
        return ExitCode.FINE;
    }
}
