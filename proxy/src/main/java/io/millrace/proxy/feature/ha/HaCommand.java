package io.millrace.proxy.feature.ha;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.ConfigArgument;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.OsSignal;
import io.millrace.proxy.traffic.log.ProcessLog;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code millrace ha}: ties Keepalived or BIRD to a node's readiness. */
@Command(
        name = "ha",
        description = "Put one address in front of all nodes, with Keepalived or BIRD.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND")
@NullMarked
final class HaCommand implements Runnable {
    @Spec
    @SuppressWarnings("NullAway.Init") // Set by picocli.
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "no command");
    }

    @Command(name = "keepalived", description = "Print keepalived.conf for VRRP.", mixinStandardHelpOptions = true)
    int keepalived(@Mixin ConfigArgument file) throws CommandFailure {
        Config config = read(file);
        if (config == null) {
            return ExitCode.MISUSED;
        }
        List<HaConfig.Vrrp> vrrp = HaConfig.of(config).vrrp();
        if (vrrp.isEmpty()) {
            throw missing(file, "vrrp", "interface: eth0, router-id: 7");
        }
        try {
            return print(KeepalivedFile.generate(vrrp, config.admin()));
        } catch (IllegalArgumentException badPassword) {
            throw CommandFailure.misused(String.valueOf(badPassword.getMessage()));
        }
    }

    @Command(name = "bird", description = "Print bird.conf for BGP and BFD.", mixinStandardHelpOptions = true)
    int bird(@Mixin ConfigArgument file) throws CommandFailure {
        Config config = read(file);
        return config == null
                ? ExitCode.MISUSED
                : print(BirdFile.generate(HaConfig.of(config).addresses(), bgp(config, file)));
    }

    @Command(
            name = "watch",
            description = "Have BIRD announce the addresses while this node is ready. Runs until SIGTERM.",
            mixinStandardHelpOptions = true)
    int watch(
            @Mixin ConfigArgument file,
            @Option(
                            names = "--bird-socket",
                            paramLabel = "PATH",
                            defaultValue = "/run/bird/bird.ctl",
                            description = "BIRD's control socket. Default: ${DEFAULT-VALUE}.")
                    Path socket)
            throws CommandFailure, InterruptedException {
        Config config = read(file);
        if (config == null) {
            return ExitCode.MISUSED;
        }
        bgp(config, file);
        RouteWatch watch = new RouteWatch(HaConfig.of(config).addresses(), config.admin(), socket);
        OsSignal.tryHandle("TERM", watch::stop);
        OsSignal.tryHandle("INT", watch::stop);
        OsSignal.tryHandle("HUP", watch::stop);
        try {
            watch.run();
        } finally {
            ProcessLog.flush();
        }
        return ExitCode.FINE;
    }

    private @Nullable Config read(ConfigArgument file) {
        return file.readOrNull(spec.commandLine().getErr());
    }

    private static HaConfig.Bgp bgp(Config config, ConfigArgument file) throws CommandFailure {
        HaConfig.Bgp bgp = HaConfig.of(config).bgp();
        if (bgp == null) {
            throw missing(file, "bgp", "local-as: 65001, neighbors: [ { address: 10.0.0.254, as: 65000 } ]");
        }
        return bgp;
    }

    private static CommandFailure missing(ConfigArgument file, String section, String example) {
        return CommandFailure.misused(file.file() + " has no ha." + section
                + " section (expected, for example: ha: { addresses: [ 192.0.2.10/24 ], " + section + ": { " + example
                + " } })");
    }

    private int print(String text) {
        PrintWriter out = spec.commandLine().getOut();
        out.print(text);
        out.flush();
        return ExitCode.FINE;
    }
}
