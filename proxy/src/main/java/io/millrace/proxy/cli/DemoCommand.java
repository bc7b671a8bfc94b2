package io.millrace.proxy.cli;

import io.millrace.proxy.cli.demo.DemoConfig;
import io.millrace.proxy.cli.demo.DemoDrill;
import io.millrace.proxy.cli.demo.DemoPorts;
import io.millrace.proxy.cli.demo.DemoTraffic;
import io.millrace.proxy.cli.demo.SampleSite;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.control.client.ConfigFile;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.FatalError;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code millrace demo}: a node in front of sample servers in two zones, all in one process. */
@Command(
        name = "demo",
        description = {
            "Run Millrace with sample servers in two zones, and two regions behind the traffic manager, all in one process.",
            "It prints commands that stop a zone, slow it down and bring it back.",
            "The configuration is written to FILE, which you can edit and reload. An edited file is not"
                    + " overwritten."
        },
        sortOptions = false,
        mixinStandardHelpOptions = true)
final class DemoCommand implements Callable<Integer> {
    private static final String PORT = "PORT";

    @Parameters(
            paramLabel = "FILE",
            arity = "0..1",
            defaultValue = "millrace-demo.yaml",
            description = "Configuration file of the demo (default: ${DEFAULT-VALUE}).")
    private Path file;

    @Option(
            names = "--http-port",
            paramLabel = PORT,
            defaultValue = "8080",
            description = "Port of the HTTP listener (default: ${DEFAULT-VALUE}).")
    private int httpPort;

    @Option(
            names = "--tcp-port",
            paramLabel = PORT,
            defaultValue = "8081",
            description = "Port of the TCP listener (default: ${DEFAULT-VALUE}).")
    private int tcpPort;

    @Option(
            names = "--admin-port",
            paramLabel = PORT,
            defaultValue = "9900",
            description = "Port of the admin API and web console (default: ${DEFAULT-VALUE}).")
    private int adminPort;

    @Option(
            names = "--control-port",
            paramLabel = PORT,
            defaultValue = "8079",
            description = "Port of the API that stops, starts and slows the sample zones (default: ${DEFAULT-VALUE}).")
    private int controlPort;

    @Option(
            names = "--server-port",
            paramLabel = PORT,
            defaultValue = "18081",
            description = "First of the six ports of the sample servers, and the DNS port (default: ${DEFAULT-VALUE}).")
    private int serverPort;

    @Mixin
    private LogOptions log;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter err = spec.commandLine().getErr();
        log.apply();
        DemoPorts ports = ports();
        if (!tryWrite(DemoConfig.text(ports), err)) {
            return ExitCode.FAILED;
        }
        ConfigReader.Valid read = ConfigFile.readToRunOrNull(file, err);
        if (read == null) {
            return ExitCode.MISUSED;
        }
        try (SampleSite site = SampleSite.open(ports);
                DemoTraffic traffic = new DemoTraffic()) {
            DemoGuide guide = new DemoGuide(file, read.config(), site.ports(), drillOrNull(err));
            return Foreground.run(file, read, err, running -> {
                guide.sampleTrafficPort().ifPresent(traffic::start);
                guide.print(spec.commandLine().getOut());
            });
        } catch (IOException taken) {
            FatalError.print(
                    "the sample servers cannot start: " + taken.getMessage()
                            + " (is another demo running? --control-port and --server-port choose other ports)",
                    err);
            return ExitCode.FAILED;
        }
    }

    private DemoDrill drillOrNull(PrintWriter err) {
        try {
            return DemoDrill.writeBeside(file);
        } catch (IOException unwritable) {
            err.println("millrace: the demo has no drill, because its plan cannot be written beside " + file);
            return null;
        }
    }

    private DemoPorts ports() {
        try {
            return new DemoPorts(httpPort, tcpPort, adminPort, controlPort, serverPort);
        } catch (IllegalArgumentException refused) {
            throw new ParameterException(spec.commandLine(), refused.getMessage(), refused);
        }
    }

    /** Writes the file, or keeps the one that is there if somebody has edited it. */
    private boolean tryWrite(String text, PrintWriter err) {
        try {
            if (Files.exists(file) && !DemoConfig.isUnedited(Files.readString(file))) {
                refusePortsThatTheFileDecides();
            } else {
                Files.writeString(file, text);
            }
            return true;
        } catch (IOException refused) {
            FatalError.print(
                    "cannot write " + file + " (expected: a text file in a folder that can be written to, as"
                            + " in: millrace demo /tmp/millrace-demo.yaml)",
                    err);
            return false;
        }
    }

    private void refusePortsThatTheFileDecides() {
        for (String option : new String[] {"--http-port", "--tcp-port", "--admin-port", "--server-port"}) {
            if (spec.commandLine().getParseResult().hasMatchedOption(option)) {
                throw new ParameterException(
                        spec.commandLine(),
                        option + ": " + file + " was edited and says which ports (delete it or name another file)");
            }
        }
    }
}
