package io.millrace.proxy.cli;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.schema.HeapRoom;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.value.AccessFile;
import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.client.ConfigArgument;
import io.millrace.proxy.control.client.ConfigFile;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.node.ConfigMemory;
import io.millrace.proxy.node.CookieSecrets;
import io.millrace.proxy.node.TlsSetup;
import io.millrace.proxy.node.admin.Admin;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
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
        HeapRoom.enforce();
        ConfigReader.Valid read = argument.readWithTextOrNull(spec.commandLine().getErr());
        if (read == null) {
            return ExitCode.MISUSED;
        }
        Config config = read.config();
        Loading files = load(config, read.text().file());
        if (!files.problems().isEmpty()) {
            ConfigFile.print(files.problems(), spec.commandLine().getErr());
            return ExitCode.MISUSED;
        }
        files.warnings().forEach(warning -> spec.commandLine().getErr().println("millrace: warning: " + warning));
        int included = read.text().included().size();
        List<AccessFile> listed = read.text().accessFiles();
        spec.commandLine()
                .getOut()
                .println(argument.file() + ": fine, " + summary(config)
                        + (included == 0 ? "" : ", included files " + included)
                        + (listed.isEmpty()
                                ? ""
                                : ", entries in access files "
                                        + listed.stream()
                                                .mapToInt(AccessFile::size)
                                                .sum()));
        return explain.isRequested() ? explain(config, read.text().routeSpots()) : ExitCode.FINE;
    }

    /** Reads the files that the configuration names, unless the heap is too small for it. */
    private static Loading load(Config config, String file) {
        Loading files = new Loading();
        String tooLarge = ConfigMemory.check(config);
        try {
            if (tooLarge == null) {
                TlsSetup.check(config, files);
                CookieSecrets.load(config, files);
                Admin.check(config, files);
                Extensions.of(Feature.class).forEach(feature -> feature.checkFiles(config, files));
                return files;
            }
        } catch (HeapRoom.FullException full) {
            tooLarge = full.getMessage();
        }
        files.refuse(new ConfigProblem(file, 0, 0, "", tooLarge));
        return files;
    }

    private int explain(Config config, Map<String, List<Spot>> routeSpots) {
        try {
            for (ListenerConfig listener : explain.listeners(config.listeners())) {
                List<String> lines = RouteExplanation.of(
                        listener,
                        routeSpots.getOrDefault(listener.name(), List.of()),
                        config.pools(),
                        explain.head(),
                        explain.client());
                spec.commandLine().getOut().println("\n" + String.join("\n", lines));
                Extensions.of(Feature.class)
                        .forEach(feature -> feature.explain(config, listener)
                                .forEach(spec.commandLine().getOut()::println));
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
                + Extensions.of(Feature.class).stream()
                        .flatMap(feature -> feature.summary(config).stream())
                        .map(count -> ", " + count)
                        .collect(Collectors.joining());
    }
}
