package io.millrace.proxy.cli;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.ExitCode;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code millrace proxy}: one pool and its listeners, configured by flags. */
@NullMarked
@Command(
        name = "proxy",
        description = {
            "Balance traffic across backends without a configuration file.",
            "HTTP and TCP backends get TCP health checks. SIGTERM and SIGINT start a graceful shutdown."
        },
        footer = {"", "Example:", "  millrace proxy --from :8080 --to 127.0.0.1:3000 --to 127.0.0.1:3001"},
        sortOptions = false,
        mixinStandardHelpOptions = true)
final class ProxyCommand implements Callable<Integer> {

    @Option(
            names = "--from",
            paramLabel = "ADDRESS",
            required = true,
            description =
                    "Address to listen on, such as :8080, localhost:8080 or [::]:8080. https://NAME listens on port 443"
                            + " with a certificate from an ACME CA, and redirects port 80. Repeatable.")
    private List<String> from = new ArrayList<>();

    @Option(
            names = "--to",
            paramLabel = "ADDRESS",
            required = true,
            description = "Backend, such as :3000, 10.0.0.1:3000 or https://app.example.com. Repeatable.")
    private List<String> to = new ArrayList<>();

    @Option(names = "--protocol", paramLabel = "PROTOCOL", description = "http, tcp or udp (default: http).")
    private String protocol = "http";

    @Mixin
    private AcmeOptions acme = new AcmeOptions();

    @Option(names = "--print", description = "Print the equivalent configuration file and exit.")
    private boolean print;

    @Mixin
    private LogOptions log = new LogOptions();

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() throws CommandFailure, InterruptedException {
        CommandLine command = Objects.requireNonNull(spec).commandLine();
        if (!print) {
            log.apply();
        }
        ProxyConfigText config = new ProxyConfigText(protocol(), from, to, acme, log.level(), log.format());
        ConfigReader.Valid read = config.read();
        if (!print) {
            return Foreground.run(null, read, command.getErr(), orders -> {});
        }
        read.warnings().forEach(warning -> command.getErr().println("millrace: warning: " + warning));
        PrintWriter out = command.getOut();
        out.print(config.text());
        out.flush();
        return ExitCode.FINE;
    }

    private Protocol protocol() throws CommandFailure {
        return switch (protocol.toLowerCase(Locale.ROOT)) {
            case "http" -> Protocol.HTTP;
            case "tcp" -> Protocol.TCP;
            case "udp" -> Protocol.UDP;
            default ->
                throw CommandFailure.misused(
                        "--protocol: unknown value \"" + protocol + "\" (expected: http, tcp or udp)");
        };
    }
}
