package io.millrace.proxy.feature.kubernetes;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.config.PoolConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.gateway.GatewayTranslation;
import io.millrace.proxy.feature.kubernetes.gateway.PortOwners;
import io.millrace.proxy.feature.kubernetes.ingress.HealthzRoutes;
import io.millrace.proxy.feature.kubernetes.ingress.IngressTranslator;
import io.millrace.proxy.feature.kubernetes.model.BackendTls;
import io.millrace.proxy.feature.kubernetes.model.Budget;
import io.millrace.proxy.feature.kubernetes.model.ClosedHosts;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.HostOwners;
import io.millrace.proxy.feature.kubernetes.model.HostRecord;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.Machine;
import io.millrace.proxy.feature.kubernetes.model.ServicePlan;
import io.millrace.proxy.feature.kubernetes.model.ServicePool;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The configuration that a file and the objects of a cluster make together. It depends on earlier ones only at a limit.
 *
 * @param reports one for each object with a status or warnings
 * @param warnings those that concern no object
 */
@NullMarked
record Translation(
        Config config,
        List<Contribution> reports,
        List<String> warnings,
        HostRecord hosts,
        @Nullable ServicePlan services) {

    /**
     * The translation of the present objects. If only pods have changed, it replaces their pools and reads nothing else.
     *
     * @param last the latest translation of these inputs within this budget; null for none
     */
    static Translation after(@Nullable Translation last, Inputs inputs, Machine machine, Budget budget) {
        List<Inputs.Revised> revised =
                last == null || budget.hasRefused() ? null : inputs.revise(ObjectKind.ENDPOINT_SLICE, machine);
        Translation patched = last == null || revised == null ? null : last.withPools(revised, budget);
        return patched == null ? of(inputs, machine, budget) : patched;
    }

    /** Null if the change concerns more than the endpoints of pools, or does not fit. */
    @SuppressWarnings("ReferenceEquality") // Of several pools with one name, the configuration has one.
    private @Nullable Translation withPools(List<Inputs.Revised> revised, Budget budget) {
        Object[] present = config.pools().toArray();
        List<PoolConfig> pools = new ArrayList<>(config.pools());
        for (Inputs.Revised each : revised) {
            if (!(each.before() instanceof ServicePool.Built before
                    && each.after() instanceof ServicePool.Built after
                    && before.warnings().equals(after.warnings())
                    && budget.resizePool(after))) {
                return null;
            }
            for (int index = 0; index < present.length; index++) {
                if (present[index] == before.pool()) {
                    pools.set(index, after.pool());
                }
            }
        }
        return new Translation(config.with(config.listeners(), pools), reports, warnings, hosts, services);
    }

    /** Whether it serves a route to whose backends a BackendTLSPolicy could apply. */
    boolean needsPolicies() {
        return reports.stream()
                .anyMatch(each -> BackendTls.appliesTo(each.object().key().kind())
                        && !each.routes().isEmpty());
    }

    /** Whether it has the same reports and warnings. */
    boolean reportsAs(Translation other) {
        return reports.equals(other.reports) && warnings.equals(other.warnings);
    }

    static Translation of(Inputs inputs, Machine machine, Budget budget) {
        Translation result = inputs.run(machine, each -> round(each, budget));
        if (budget.endRound()) {
            result = inputs.run(machine, each -> round(each, budget));
            budget.endRound();
        }
        return result;
    }

    private static Translation round(Inputs inputs, Budget budget) {
        HostOwners owners = IngressTranslator.decideOwners(inputs);
        ClosedHosts closed = new ClosedHosts(inputs);
        GatewayTranslation gateways = GatewayTranslation.of(inputs, budget, owners, closed);
        ConfigAssembly assembly = new ConfigAssembly(inputs, budget, owners, closed);
        assembly.addDefaultCertificate();
        inputs.get(new HealthzRoutes(gateways.checkedListeners())).forEach(assembly::addRoute);
        gateways.contributions().forEach(assembly::add);
        IngressTranslator.translateAll(inputs, budget, closed).forEach(assembly::add);
        return assembly.finish(
                gateways.listeners(),
                inputs.get(new PortOwners.AddTo(owners.record(), gateways.holderLines())),
                gateways.services());
    }

    /** Before the first lists, nobody knows whether a route exists, so the response is 503 and not 404. */
    static Translation waiting(Inputs inputs) {
        ConfigAssembly assembly = new ConfigAssembly(
                inputs,
                new Budget(Budget.Limits.ofHeap(0)),
                IngressTranslator.decideOwners(inputs),
                new ClosedHosts(inputs));
        inputs.settings().ingress().listeners().forEach((listener, form) -> {
            try {
                RouteConfig route =
                        Fragments.route(Map.of("name", "kubernetes.waiting", "respond", Map.of("status", 503)), form);
                assembly.addRoute(Contribution.RankedRoute.last(listener, route, Tier.ofIngress("", 0)));
            } catch (Fragments.InvalidException bug) {
                throw new IllegalStateException(bug);
            }
        });
        return assembly.finish(List.of(), HostRecord.UNCHANGED, null);
    }

    /** One printable line for each warning. */
    Stream<String> allWarnings() {
        return Stream.concat(
                        warnings.stream(),
                        reports.stream()
                                .filter(report -> !report.warnings().isEmpty())
                                .flatMap(report ->
                                        report.warnings().stream().map(text -> report.object() + ": " + text)))
                .map(Refused::printable);
    }
}
