package io.millrace.proxy.cli;

import io.millrace.proxy.cli.Tables.Member;
import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.AdminClient.Answer;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.Ctl.Reason;
import io.millrace.proxy.control.client.Drainable;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.control.client.ScopeOption;
import io.millrace.proxy.control.client.WaitOptions;
import io.millrace.proxy.control.report.ChangeReport;
import io.millrace.proxy.control.report.EndpointReport;
import io.millrace.proxy.control.report.PoolReport;
import io.millrace.proxy.node.admin.OverrideRoutes.EndpointInPools;
import io.millrace.proxy.node.admin.OverrideRoutes.ZoneInPools;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands under {@code millrace ctl} that set or clear an override. */
@NullMarked
final class OverrideCommands {

    private OverrideCommands() {}

    static List<Object> all() {
        return List.of(new Drain(), new Maintain(), new Ready(), new Restore(), new Weight());
    }

    /** A command that changes one target. */
    abstract static class TargetCommand extends Ctl.Subcommand implements Callable<Integer> {

        @Parameters(
                index = "0",
                paramLabel = "TARGET",
                description = "HOST:PORT or ZONE in all pools, POOL/HOST:PORT, POOL/ZONE, LINK or node:NAME.")
        private String words = "";

        @Mixin
        private Reason reason = new Reason();

        @Mixin
        private ScopeOption scope = new ScopeOption();

        /** Posts {@code change} and prints the result. An empty change clears the override. */
        int post(Map<String, Object> change, WaitOptions wait) throws CommandFailure {
            AdminClient client = ctl().client();
            Target target = Target.find(words, client);
            Map<String, Object> body = scope.addTo(Ctl.because(reason));
            body.putAll(change);
            Drainable other = target.other();
            if (other == null) {
                show(target, wait.post(client, target.path() + (change.isEmpty() ? "/restore" : ""), body));
                return ExitCode.FINE;
            }
            if (change.isEmpty()) {
                body.put("state", "ready");
            }
            if (!"draining".equals(body.get("state")) && !"ready".equals(body.get("state"))) {
                throw CommandFailure.misused(words + " is a " + other.word() + " (expected: drain, ready or restore)");
            }
            if (wait.waits() && !other.canWait()) {
                throw CommandFailure.misused(words + " is a " + other.word() + " (expected: no --wait)");
            }
            other.show(ctl(), wait.post(client, target.path(), body));
            return ExitCode.FINE;
        }

        private void show(Target target, Answer answer) throws CommandFailure {
            List<Member> endpoints = endpoints(target, answer);
            ctl().show(answer, ChangeReport.class, unused -> Tables.endpoints(endpoints, Set.of()));
        }

        private static List<Member> endpoints(Target target, Answer answer) throws CommandFailure {
            String pool = target.pool();
            if (target.kind() == Target.Kind.ENDPOINT && pool.isEmpty()) {
                return answer.as(EndpointInPools.class).pools().stream()
                        .map(each -> new Member(each.pool(), each.endpoint()))
                        .toList();
            }
            if (target.kind() == Target.Kind.ENDPOINT) {
                return List.of(new Member(pool, answer.as(EndpointReport.class)));
            }
            if (!pool.isEmpty()) {
                return Member.of(pool, answer.as(PoolReport.ZoneReport.class).endpoints());
            }
            return answer.as(ZoneInPools.class).pools().stream()
                    .flatMap(each -> Member.of(each.pool(), each.zone().endpoints()).stream())
                    .toList();
        }
    }

    /** A command that sets an override. */
    abstract static class SetCommand extends TargetCommand {

        @Option(
                names = "--for",
                paramLabel = "TIME",
                description = "Clear the override after this time, such as 30m (default: never).")
        private @Nullable String lasting;

        int set(String member, Object value, WaitOptions wait) throws CommandFailure {
            Map<String, Object> change = new HashMap<>(Map.of(member, value));
            if (lasting != null) {
                change.put("expires", lasting);
            }
            return post(change, wait);
        }
    }

    @Command(
            name = "drain",
            description = "Stop sending new clients to a target. Active requests and connections continue,"
                    + " and sticky clients and UDP flows keep coming. Use maintain before you stop a server.")
    static final class Drain extends SetCommand {
        @Mixin
        private WaitOptions wait = new WaitOptions();

        @Override
        public Integer call() throws CommandFailure {
            return set("state", "draining", wait);
        }
    }

    @Command(
            name = "maintain",
            description =
                    "Take a target out of service: no new traffic, even from sticky clients, and no health checks."
                            + " Prints what is still in flight; with --wait, exits with 0 once no node has any.")
    static final class Maintain extends SetCommand {
        @Mixin
        private WaitOptions wait = new WaitOptions();

        @Override
        public Integer call() throws CommandFailure {
            return set("state", "maintenance", wait);
        }
    }

    @Command(name = "ready", description = "Force an endpoint or a zone into service. For a link, clear its override.")
    static final class Ready extends SetCommand {
        @Override
        public Integer call() throws CommandFailure {
            return set("state", "ready", new WaitOptions());
        }
    }

    @Command(name = "weight", description = "Set the weight of an endpoint, until restore clears it.")
    static final class Weight extends SetCommand {
        @Parameters(index = "1", paramLabel = "N", description = "0..256; 0 for no new traffic.")
        private int weight;

        @Override
        public Integer call() throws CommandFailure {
            return set("weight", weight, new WaitOptions());
        }
    }

    @Command(
            name = "restore",
            description = "Clear a target's override, including an endpoint's weight."
                    + " Waits up to 4 s for the health checks of its endpoints, and warns if one is not UP."
                    + " With --wait, keeps the override until they pass, and exits with 0 once every node has them UP.")
    static final class Restore extends TargetCommand {
        @Mixin
        private WaitOptions wait = new WaitOptions();

        @Override
        public Integer call() throws CommandFailure {
            return post(Map.of(), wait);
        }
    }
}
