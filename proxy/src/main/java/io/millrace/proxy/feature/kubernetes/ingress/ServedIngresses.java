package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.gateway.GatewayHosts;
import io.millrace.proxy.feature.kubernetes.model.HostClaim;
import io.millrace.proxy.feature.kubernetes.model.HostOwners;
import io.millrace.proxy.feature.kubernetes.model.HostRecord;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.KubernetesConfig;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/**
 * The Ingresses of our class, oldest first, and who owns their hosts.
 *
 * @param byHost in the order of their tiers, and then by age
 * @param closed the tiers in which an Ingress is not fully known, or asks for a guard of the whole host
 */
@NullMarked
record ServedIngresses(List<Ingress> all, Map<String, List<Ingress>> byHost, HostOwners owners, List<Tier> closed) {
    private record ByClass(List<Ingress> ours, List<Ingress> others) {}

    private record Classify() implements Inputs.Query<ByClass> {
        @Override
        public ByClass compute(Inputs inputs) {
            if (inputs.settings().ingress().listeners().isEmpty()) {
                return new ByClass(List.of(), List.of());
            }
            String name = inputs.settings().className();
            ApiObject object = inputs.object(new ObjectKey(ObjectKind.INGRESS_CLASS, "", name));
            JsonNode ingressClass = object == null ? MissingNode.getInstance() : object.json();
            boolean isOurs = ingressClass.at("/spec/controller").asString("").equals(KubernetesConfig.CONTROLLER);
            boolean isDefault = object != null && object.isDefaultClass();
            List<Ingress> all = new ArrayList<>();
            List<Ingress> others = new ArrayList<>();
            for (ApiObject each : inputs.all(ObjectKind.INGRESS)) {
                Ingress ingress = inputs.get(new Ingress.Read(each, HostAliases.Added.NONE));
                boolean named = ingress.className.isEmpty() ? isDefault : ingress.className.equals(name);
                if (named && (isOurs || (object == null && ingress.hasLegacyClass))) {
                    all.add(ingress);
                } else {
                    others.add(ingress);
                }
            }
            return new ByClass(HostAliases.addTo(all, inputs), HostAliases.addTo(others, inputs));
        }
    }

    /** The hosts that Ingresses name or have a recorded place on: with all that cover them, and only the wildcards. */
    private record Named(Set<String> patterns, Set<String> wildcards) implements Predicate<String> {
        /** Whether the host overlaps one of them. */
        @Override
        public boolean test(String host) {
            return patterns.contains(host)
                    || (!wildcards.isEmpty() && !Collections.disjoint(wildcards, HostClaim.patternsOf(host)));
        }
    }

    private record FindNamed() implements Inputs.Query<Named> {
        @Override
        public Named compute(Inputs inputs) {
            Set<String> hosts = new HashSet<>();
            for (Ingress ingress : inputs.get(new Classify()).ours()) {
                hosts.addAll(ingress.claimedHosts);
                hosts.addAll(ingress.ignoredHosts);
            }
            HostRecord.claims(stored(inputs)).stream()
                    .filter(HostClaim::isIngress)
                    .map(HostClaim::host)
                    .forEach(hosts::add);
            return new Named(
                    hosts.stream()
                            .flatMap(host -> HostClaim.patternsOf(host).stream())
                            .collect(Collectors.toSet()),
                    hosts.stream().filter(host -> host.startsWith("*")).collect(Collectors.toSet()));
        }
    }

    /** The first step of a translation. A change of a route that overlaps no Ingress stops here. */
    static HostOwners decideOwners(Inputs inputs) {
        Named named = inputs.all(ObjectKind.GATEWAY).isEmpty() ? null : inputs.get(new FindNamed());
        inputs.setGatewayClaims(
                named == null || named.patterns().isEmpty() ? List.of() : GatewayHosts.uses(inputs, new FindNamed()));
        return inputs.get(new Find()).owners();
    }

    record Find() implements Inputs.Query<ServedIngresses> {
        @Override
        public ServedIngresses compute(Inputs inputs) {
            ByClass ingresses = inputs.get(new Classify());
            HostOwners owners = owners(inputs, ingresses);
            Map<String, List<Ingress>> byHost = new HashMap<>();
            List<HostClaim> closed = new ArrayList<>();
            for (Ingress ingress : ingresses.ours()) {
                for (String host : ingress.pathsByHost.keySet()) {
                    if (ingress.isCanary || owners.isGranted(ingress.claim(host))) {
                        byHost.computeIfAbsent(host, unused -> new ArrayList<>(1))
                                .add(ingress);
                    }
                }
                if (ingress.hostProblem != null) {
                    (ingress.isCanary ? ingress.pathsByHost.keySet() : ingress.claimedHosts)
                            .forEach(host -> closed.add(ingress.claim(host)));
                }
            }
            byHost.forEach((host, rivals) -> {
                if (rivals.size() > 1) {
                    List<String> tenants = owners.tenants(host);
                    rivals.sort(Comparator.comparingInt(each -> tenants.indexOf(each.namespace())));
                }
            });
            closed.addAll(owners.ingressClaimsOf(inputs.shortage().incompleteNamespaces()));
            return new ServedIngresses(
                    ingresses.ours(),
                    byHost,
                    owners,
                    closed.stream()
                            .filter(owners::isGranted)
                            .map(claim -> Tier.ofIngress(
                                    claim.host(),
                                    Math.max(0, owners.tenants(claim.host()).indexOf(claim.namespace()))))
                            .toList());
        }

        private static HostOwners owners(Inputs inputs, ByClass ingresses) {
            List<HostClaim.Use> uses = new ArrayList<>(inputs.gatewayClaims());
            List<HostClaim> ignored = new ArrayList<>();
            for (Ingress ingress : ingresses.ours()) {
                ingress.claimedHosts.forEach(host -> uses.add(ingress.use(host)));
                ingress.ignoredHosts.forEach(host -> ignored.add(ingress.claim(host)));
            }
            Set<HostClaim> parked = new HashSet<>(ignored);
            ingresses.others().forEach(other -> other.claimedHosts.forEach(host -> parked.add(other.claim(host))));
            return new HostOwners(
                    inputs.settings().ingress(),
                    stored(inputs),
                    uses,
                    ignored,
                    parked,
                    inputs.shortage().incompleteNamespaces());
        }
    }

    private static String stored(Inputs inputs) {
        return HostRecord.text(inputs.object(HostRecord.key(inputs.settings())));
    }

    /** The Ingresses of one host, and its {@link HostOwners#tenants}. */
    record Rivals(List<Ingress> ingresses, List<String> tenants) {}

    /** A change on another host stops at this step. */
    record OnHost(String host) implements Inputs.Query<Rivals> {
        @Override
        public Rivals compute(Inputs inputs) {
            ServedIngresses served = inputs.get(new Find());
            return new Rivals(served.byHost.getOrDefault(host, List.of()), served.owners.tenants(host));
        }
    }
}
