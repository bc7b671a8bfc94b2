package io.millrace.proxy.feature.gtm;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.ExitCode;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace ctl explain}. */
@Command(name = "explain", description = "Show the traffic manager's answer to a DNS query, and why.")
@NullMarked
final class ExplainCommand extends Ctl.Subcommand implements Callable<Integer> {

    @Parameters(paramLabel = "NAME", description = "The name that is queried.")
    private String name = "";

    @Option(
            names = "--from",
            paramLabel = "ADDRESS",
            description = "The client's IP address or subnet (default: 127.0.0.1).")
    private String from = "127.0.0.1";

    @Option(names = "--type", paramLabel = "TYPE", description = "A (the default), AAAA or CNAME.")
    private String type = "A";

    @Override
    public Integer call() throws CommandFailure {
        String query = "?name=" + AdminClient.encoded(name) + "&from=" + AdminClient.encoded(from) + "&type="
                + AdminClient.encoded(type);
        ctl().show(ctl().client().get("/gtm/explain" + query), ExplainReport.class, GtmTables::explanation);
        return ExitCode.FINE;
    }
}
