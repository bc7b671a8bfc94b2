package io.millrace.proxy.feature.forwarding;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.ConfigFile;
import io.millrace.proxy.control.client.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code millrace forwarding}: works on the kernel's state, without a node. */
@Command(
        name = "forwarding",
        description = "Manage what kernel forwarding leaves on this host.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND")
@NullMarked
final class ForwardingCommand implements Runnable {
    @Spec
    @SuppressWarnings("NullAway.Init") // Set by picocli.
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "no command");
    }

    @Command(
            name = "clear",
            description = "Remove the nftables tables and flows of stopped nodes. Their connections end.",
            mixinStandardHelpOptions = true)
    int clear(
            @Parameters(
                            arity = "0..1",
                            paramLabel = "FILE|ADDRESS",
                            description = "Only the listeners of this file, or this IP address with an optional port.")
                    @Nullable
                    String only,
            @Option(names = "--force", description = "Also where a process listens on the address.") boolean force)
            throws CommandFailure {
        Predicate<InetSocketAddress> selected = only == null ? address -> true : selection(only);
        PrintWriter out = spec.commandLine().getOut();
        try (Netlink netlink = new Netlink()) {
            if (HostRequirements.NO_CAPABILITY.equals(HostRequirements.missing())) {
                throw CommandFailure.failed("forwarding clear needs CAP_NET_ADMIN; run it as root");
            }
            HostRequirements.require(netlink);
            Set<Service> tables = Leftovers.tables().keySet();
            Set<Service> services = new TreeSet<>(Comparator.comparing(Service::table));
            services.addAll(tables);
            services.addAll(HostProblems.trackedFlows() > 0 ? Conntrack.services(netlink) : Set.of());
            services.removeIf(service -> !selected.test(service.address()));
            for (Service service : services) {
                if (!force && LocalSockets.isBound(service)) {
                    out.println(
                            service + ": skipped, because a running process listens there; stop it, or use --force");
                } else {
                    Installation.remove(service, netlink);
                    out.println(service + ": removed "
                            + (tables.contains(service) ? "table " + service.table() + " and " : "") + "its flows");
                }
            }
            if (services.isEmpty()) {
                out.println("nothing to remove");
            }
            return ExitCode.FINE;
        } catch (IOException e) {
            throw CommandFailure.failed(String.valueOf(e.getMessage()));
        }
    }

    private Predicate<InetSocketAddress> selection(String text) throws CommandFailure {
        Matcher withPort = Pattern.compile("([0-9.]+|\\[.+]):([0-9]{1,5})").matcher(text);
        boolean hasPort = withPort.matches();
        InetAddress ip = IpLiteral.parseOrNull((hasPort ? withPort.group(1) : text).replaceAll("^\\[|]$", ""));
        if (ip != null) {
            return address -> address.getAddress().equals(ip)
                    && (!hasPort || address.getPort() == Integer.parseInt(withPort.group(2)));
        }
        ConfigReader.Valid read =
                ConfigFile.readOrNull(Path.of(text), spec.commandLine().getErr());
        if (read == null) {
            throw CommandFailure.misused(
                    "nothing was removed (expected: a valid file, or an address such as 192.0.2.10:5432)");
        }
        return address -> read.config().listeners().stream()
                .anyMatch(listener -> listener.binds().contains(address));
    }
}
