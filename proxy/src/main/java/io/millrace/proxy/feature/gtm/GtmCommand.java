package io.millrace.proxy.feature.gtm;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.Ctl.Reason;
import io.millrace.proxy.control.client.ScopeOption;
import io.millrace.proxy.feature.gtm.GtmReporter.AddressPools;
import io.millrace.proxy.feature.gtm.GtmReporter.GtmServices;
import io.millrace.proxy.feature.gtm.GtmRoutes.GtmOverrides;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace ctl gtm}: shows and controls the traffic manager. */
@NullMarked
@Command(
        name = "gtm",
        description = "Inspect and control the traffic manager.",
        synopsisSubcommandLabel = "COMMAND",
        footer = "TARGET is POOL/ADDRESS, POOL for all its addresses, or ADDRESS for that address in all pools.")
final class GtmCommand extends Ctl.Subcommand {

    private static final String TARGET = "POOL/ADDRESS, POOL or ADDRESS.";
    private static final String SERVICE = "Service name.";

    /** Which entries of a long list to show. */
    static final class Page {
        @Option(names = "--filter", paramLabel = "TEXT", description = "List only names that contain this text.")
        private String filter = "";

        @Option(names = "--offset", paramLabel = "N", description = "Number of entries to skip.")
        private int offset;

        @Option(names = "--limit", paramLabel = "N", description = "Maximum number of entries (default: 100).")
        private int limit = 100;

        String query() {
            return "?filter=" + AdminClient.encoded(filter) + "&offset=" + offset + "&limit=" + limit;
        }
    }

    /** Why an override is set, and for how long. */
    static final class Term {
        @Option(
                names = "--for",
                paramLabel = "TIME",
                description = "Clear the override after this time, such as 30m (default: never).")
        private @Nullable String lasting;

        @Mixin
        private Reason reason = new Reason();

        @Mixin
        private ScopeOption scope = new ScopeOption();

        Map<String, Object> body(String state) throws CommandFailure {
            Map<String, Object> body = scope.addTo(GtmCommand.body(reason, state));
            if (lasting != null) {
                body.put("expires", lasting);
            }
            return body;
        }
    }

    /** One policy of a service, or all of them. */
    static final class Policies {
        @Parameters(index = "0", paramLabel = "SERVICE", description = SERVICE)
        private String service = "";

        @Option(
                names = "--policy",
                paramLabel = "POLICY",
                description = "A policy's name, one of its sources, or its position from 1 (default: all policies).")
        private @Nullable String policy;
    }

    @Command(description = "List the services and where each source is sent now, problems first.")
    void services(
            @Parameters(arity = "0..1", paramLabel = "SERVICE", description = "Show only this service, in full.")
                    @Nullable
                    String service,
            @Mixin Page page)
            throws CommandFailure {
        AdminClient client = ctl().client();
        if (service == null) {
            ctl().show(
                            client.get("/gtm/services" + page.query()),
                            GtmServices.class,
                            list -> GtmTables.services(list, page.offset));
        } else {
            ctl().show(
                            client.get(AdminClient.path("gtm", "services", service)),
                            GtmServiceReport.class,
                            GtmTables::service);
        }
    }

    @Command(description = "List the address pools and their addresses, problems first.")
    void pools(
            @Parameters(arity = "0..1", paramLabel = "POOL", description = "Show only this pool, in full.") @Nullable
                    String pool,
            @Mixin Page page)
            throws CommandFailure {
        AdminClient client = ctl().client();
        if (pool == null) {
            ctl().show(
                            client.get("/gtm/pools" + page.query()),
                            AddressPools.class,
                            list -> GtmTables.pools(list, page.offset));
        } else {
            ctl().show(client.get(AdminClient.path("gtm", "pools", pool)), AddressPoolReport.class, GtmTables::pool);
        }
    }

    @Command(description = "List the forced addresses and the pinned policies.")
    void overrides() throws CommandFailure {
        ctl().show(ctl().client().get("/gtm/overrides"), GtmOverrides.class, GtmTables::overrides);
    }

    @Command(description = "Force a target out of the answers, whatever its health check reports.")
    void offline(@Parameters(paramLabel = "TARGET", description = TARGET) String target, @Mixin Term term)
            throws CommandFailure {
        changeAddresses(target, term.body("offline"));
    }

    @Command(description = "Force a target into the answers, whatever its health check reports.")
    void online(@Parameters(paramLabel = "TARGET", description = TARGET) String target, @Mixin Term term)
            throws CommandFailure {
        changeAddresses(target, term.body("online"));
    }

    @Command(description = "Clear a target's override, so that its health check decides again.")
    void restore(
            @Parameters(paramLabel = "TARGET", description = TARGET) String target,
            @Mixin Reason reason,
            @Mixin ScopeOption scope)
            throws CommandFailure {
        changeAddresses(target, scope.addTo(body(reason, "auto")));
    }

    @Command(description = "Pin the policies of a service to their default or backup pools.")
    void pin(
            @Mixin Policies policies,
            @Parameters(index = "1", paramLabel = "POOLS", description = "default or backup.") String pools,
            @Mixin Term term)
            throws CommandFailure {
        String state = pools.toLowerCase(Locale.ROOT);
        if (!state.equals("default") && !state.equals("backup")) {
            throw CommandFailure.misused("cannot pin to \"" + pools + "\" (expected: default or backup)");
        }
        changePolicies(policies, "", term.body(state));
    }

    @Command(description = "Clear a pin, so that health decides again.")
    void unpin(@Mixin Policies policies, @Mixin Reason reason, @Mixin ScopeOption scope) throws CommandFailure {
        changePolicies(policies, "", scope.addTo(body(reason, "auto")));
    }

    @Command(description = "Switch policies back to their recovered default pools now.")
    void failback(@Mixin Policies policies, @Mixin Reason reason, @Mixin ScopeOption scope) throws CommandFailure {
        changePolicies(policies, "/failback", scope.addTo(Ctl.because(reason)));
    }

    private static Map<String, Object> body(Reason reason, String state) {
        Map<String, Object> body = Ctl.because(reason);
        body.put("state", state);
        return body;
    }

    private void changeAddresses(String target, Map<String, Object> body) throws CommandFailure {
        AdminClient client = ctl().client();
        ctl().show(client.post(path(target, client), body), AddressPools.class, list -> GtmTables.pools(list, 0));
    }

    /** A word with a dot or a colon is an address, unless a pool has that name. */
    private static String path(String target, AdminClient client) throws CommandFailure {
        int slash = target.indexOf('/');
        if (slash >= 0) {
            return AdminClient.path(
                    "gtm", "pools", target.substring(0, slash), "addresses", target.substring(slash + 1));
        }
        String pool = AdminClient.path("gtm", "pools", target);
        boolean isAddress = (target.contains(".") || target.contains(":")) && !client.exists(pool);
        return isAddress ? AdminClient.path("gtm", "addresses", target) : pool;
    }

    private void changePolicies(Policies policies, String action, Map<String, Object> body) throws CommandFailure {
        if (policies.policy != null) {
            body.put("policy", policies.policy);
        }
        String path = AdminClient.path("gtm", "services", policies.service) + action;
        ctl().show(ctl().client().post(path, body), GtmServiceReport.class, GtmTables::service);
    }
}
