package io.millrace.proxy.cli;

import io.millrace.gtm.model.TrafficConfig;
import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.control.admin.Admin;
import io.millrace.proxy.net.egress.PortBudget;
import io.millrace.proxy.net.tls.Loading;
import io.millrace.proxy.node.CookieSecrets;
import io.millrace.proxy.node.TlsSetup;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code millrace check FILE}: whether a configuration can be used, without using it. */
@Command(
        name = "check",
        description = "Validate a configuration file and report every error.",
        mixinStandardHelpOptions = true)
final class CheckCommand implements Callable<Integer> {
    @Mixin
    private ConfigArgument argument;

    @Mixin
    private ExplainOptions explain;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() {
        Config config = argument.readOrNull(spec.commandLine().getErr());
        if (config == null) {
            return ExitCode.MISUSED;
        }
        Loading files = TlsSetup.check(config);
        CookieSecrets.load(config, files);
        Admin.check(config, files);
        if (config.gtm() != null) {
            GeoipCheck.check(config.gtm(), files);
        }
        if (!files.problems().isEmpty()) {
            ConfigFile.print(files.problems(), spec.commandLine().getErr());
            return ExitCode.MISUSED;
        }
        Stream.concat(files.warnings().stream(), PortBudget.warnings(config).stream())
                .forEach(warning -> spec.commandLine().getErr().println("millrace: warning: " + warning));
        spec.commandLine().getOut().println(argument.file() + ": fine, " + summary(config));
        return explain.isRequested() ? explain(config) : ExitCode.FINE;
    }

    private int explain(Config config) {
        try {
            for (ListenerConfig listener : explain.listeners(config.listeners())) {
                List<String> lines = RouteExplanation.of(listener, explain.head(), explain.client());
                spec.commandLine().getOut().println("\n" + String.join("\n", lines));
            }
            return ExitCode.FINE;
        } catch (IllegalArgumentException misused) {
            spec.commandLine().getErr().println("millrace: " + misused.getMessage());
            return ExitCode.MISUSED;
        }
    }

    private static String summary(Config config) {
        long endpoints = config.pools().stream()
                .flatMap(pool -> pool.zones().stream())
                .mapToLong(zone -> zone.endpoints().size())
                .sum();
        return "listeners " + config.listeners().size() + ", pools "
                + config.pools().size() + ", endpoints " + endpoints
                + (config.gtm() == null ? "" : summary(config.gtm().traffic()));
    }

    private static String summary(TrafficConfig traffic) {
        return ", DNS services " + traffic.services().size() + ", address pools "
                + traffic.pools().size();
    }
}
