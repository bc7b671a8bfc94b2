package io.millrace.proxy.feature.kubernetes.gateway;

import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.feature.kubernetes.api.ApiObject;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Budget;
import io.millrace.proxy.feature.kubernetes.model.ClosedHosts;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.HostClaim;
import io.millrace.proxy.feature.kubernetes.model.HostOwners;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.ObjectNames;
import io.millrace.proxy.feature.kubernetes.model.RouteMemory;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** Attaches one route to the listeners of its Gateways, and translates its rules. */
@NullMarked
final class RouteTranslator {

    /**
     * What a route adds, the listeners that count it as attached, the tiers that it cannot serve by listener, and its memory.
     *
     * @param claimed the TCP or UDP listeners that admit it, even if it cannot be served
     * @param withPolicies its Services that a BackendTLSPolicy names
     */
    record Translated(
            Contribution contribution,
            List<AttachmentPoint> attached,
            List<Map.Entry<String, Tier>> unserved,
            List<AttachmentPoint> claimed,
            Set<ObjectKey> withPolicies,
            long bytes)
            implements Budget.Sized {}

    record Translate(ApiObject route, HostOwners.Standing standing, boolean hasRoom)
            implements Inputs.Query<Translated> {
        @Override
        public Translated compute(Inputs inputs) {
            try {
                return new RouteTranslator(inputs, route, standing, new RouteMemory(hasRoom)).translate();
            } catch (RuntimeException bug) {
                return new Translated(Contribution.failed(route, bug), List.of(), List.of(), List.of(), Set.of(), 0);
            }
        }
    }

    /** The hosts with which a route is attached to Ingress listeners. */
    record SharedHosts(ApiObject route) implements Inputs.Query<List<HostClaim.Use>> {
        @Override
        public List<HostClaim.Use> compute(Inputs inputs) {
            var translator =
                    new RouteTranslator(inputs, route, HostOwners.Standing.UNCONTESTED, new RouteMemory(false));
            translator.attachToParents();
            return translator.targets.stream()
                    .filter(Target::isShared)
                    .map(target -> GatewayHosts.use(
                            HostClaim.Kind.ROUTE,
                            target.host(),
                            route,
                            Objects.requireNonNull(target.point().shared())))
                    .distinct()
                    .toList();
        }
    }

    /** One host on one listener. */
    private record Target(AttachmentPoint point, String host) {
        /** Whether a more specific listener gets all its requests. */
        boolean isHidden() {
            return point.narrower().stream().anyMatch(other -> AttachmentPoint.covers(other, host));
        }

        boolean isShared() {
            return point.shared() != null && !isHidden();
        }
    }

    private static final int MAX_ROUTES = 4096;
    private static final String HOW_TO_SHARE = " (to share a host, list both namespaces in kubernetes.ingress.hosts)";

    private final Inputs inputs;
    private final ApiObject route;
    private final ObjectKey key;
    private final JsonNode spec;
    private final HostOwners.Standing standing;
    private final RuleBackends backends;
    private final RouteMemory memory;
    private final Map<JsonNode, StatusCondition> attachments = new LinkedHashMap<>();
    private final Set<JsonNode> foreign = new HashSet<>();
    private final Set<Target> targets = new LinkedHashSet<>();
    private final List<Contribution.RankedRoute> routes = new ArrayList<>();
    private final Map<String, Integer> routesByListener = new HashMap<>();
    private final Map<Integer, String> invalidRules = new TreeMap<>();

    private RouteTranslator(Inputs inputs, ApiObject route, HostOwners.Standing standing, RouteMemory memory) {
        this.standing = standing;
        this.inputs = inputs;
        this.route = route;
        this.memory = memory;
        this.key = route.key();
        this.spec = route.json().path("spec");
        this.backends = new RuleBackends(inputs, key);
    }

    private void attachToParents() {
        spec.path("parentRefs")
                .valueStream()
                .filter(ObjectKind.GATEWAY::isNamedBy)
                .forEach(reference -> {
                    Gateways.Parent parent =
                            inputs.get(new Gateways.FindParent(key.resolve(ObjectKind.GATEWAY, reference)));
                    if (!parent.listeners().isEmpty()) {
                        attachments.put(reference, attach(reference, parent.listeners()));
                    } else if (parent.exists()) {
                        foreign.add(reference);
                    }
                });
    }

    private Translated translate() {
        attachToParents();
        StatusCondition ofRules =
                attachments.isEmpty() ? StatusCondition.met(StatusCondition.ACCEPTED) : translateRules();
        Map<JsonNode, List<StatusCondition>> parents = new LinkedHashMap<>();
        attachments.forEach((reference, attachment) ->
                parents.put(reference, conditions(attachment.holds() ? ofRules : attachment)));
        var status = new RouteStatus(route.generation(), parents, Set.copyOf(foreign), RouteStatus.Members.PARENTS);
        List<String> warnings = Stream.concat(
                        parents.values().stream().flatMap(StatusCondition::warnings), backends.warnings.stream())
                .toList();
        return new Translated(
                new Contribution(
                        route, routes, List.of(), routes.isEmpty() ? List.of() : backends.pools, status, warnings),
                ofRules.holds() ? targets.stream().map(Target::point).distinct().toList() : List.of(),
                targets.stream()
                        .filter(target -> target.isShared()
                                && (routes.isEmpty() || target.point().served() == null))
                        .map(target ->
                                Map.entry(Objects.requireNonNull(target.point().shared()), tier(target)))
                        .distinct()
                        .toList(),
                key.kind().takesWholePort()
                        ? targets.stream().map(Target::point).toList()
                        : List.of(),
                Set.copyOf(backends.withPolicies),
                routes.isEmpty() ? 0 : memory.bytes());
    }

    private StatusCondition attach(JsonNode reference, List<AttachmentPoint> listeners) {
        String none = "no listener of " + listeners.get(0).gateway();
        List<AttachmentPoint> named =
                listeners.stream().filter(each -> each.isNamedBy(reference)).toList();
        if (named.isEmpty()) {
            return refused("NoMatchingParent", none + " has this sectionName and port");
        }
        List<AttachmentPoint> allowing =
                named.stream().filter(each -> each.allows(key, inputs)).toList();
        if (allowing.isEmpty()) {
            return refused("NotAllowedByListeners", none + " allows this kind of route from this namespace");
        }
        List<Target> found = allowing.stream()
                .flatMap(point ->
                        point.intersect(spec.path("hostnames")).stream().map(host -> new Target(point, host)))
                .toList();
        List<Target> reserved = found.stream().filter(this::isReservedForOthers).toList();
        if (!reserved.isEmpty()) {
            return refused(
                    "NotAllowedByListeners",
                    "kubernetes.ingress.hosts reserves " + reserved.get(0).host() + " for other namespaces");
        }
        List<Target> granted = new ArrayList<>();
        String problem = "";
        for (Target target : found) {
            if (target.isShared() && standing.refused().contains(target.host())) {
                problem = target.host() + " is ignored, because an Ingress of another namespace has a wildcard for it"
                        + HOW_TO_SHARE;
                backends.warnings.add(problem);
            } else {
                granted.add(target);
                if (tier(target).number() > 0) {
                    backends.warnings.add("on " + target.host()
                            + " it gets no request that an earlier namespace with an Ingress matches" + HOW_TO_SHARE);
                }
            }
        }
        if (granted.isEmpty() && !found.isEmpty()) {
            return refused("NotAllowedByListeners", problem);
        }
        targets.addAll(granted);
        return found.isEmpty()
                ? refused("NoMatchingListenerHostname", none + " has one of these host names")
                : StatusCondition.met(StatusCondition.ACCEPTED);
    }

    /** On an Ingress listener, the route would go before the Ingresses of its host. */
    private boolean isReservedForOthers(Target target) {
        return target.point().shared() != null && !inputs.settings().ingress().allows(target.host(), key.namespace());
    }

    private Tier tier(Target target) {
        String host = GatewayHosts.claimed(target.host());
        Tier first = new Tier(host, 0, Tier.Holder.ROUTE);
        return target.isShared() ? standing.tiers().getOrDefault(host, first) : first;
    }

    /** The hosts within the target's that belong to a more specific listener, or to ignored rules of this namespace. */
    private List<Map<String, Object>> exclusions(Target target) {
        Predicate<String> isWithin = other ->
                !other.isEmpty() && !other.equals(target.host()) && AttachmentPoint.covers(target.host(), other);
        List<Map<String, Object>> matches = new ArrayList<>(ClosedHosts.exclusions(
                target.isShared() ? standing.ignored().stream().filter(isWithin).toList() : List.of()));
        List<String> narrower =
                target.point().narrower().stream().filter(isWithin).toList();
        if (!narrower.isEmpty()) {
            matches.add(Map.of("host", narrower));
        }
        return matches;
    }

    private static StatusCondition refused(String reason, String message) {
        return StatusCondition.failed(StatusCondition.ACCEPTED, reason, message);
    }

    private List<StatusCondition> conditions(StatusCondition accepted) {
        StatusCondition resolved = StatusCondition.ofReferences(backends.unresolved);
        return accepted.holds() && !invalidRules.isEmpty()
                ? List.of(
                        accepted,
                        resolved,
                        new StatusCondition(
                                StatusCondition.PARTIALLY_INVALID,
                                true,
                                "UnsupportedValue",
                                "Dropped Rule: " + ruleProblems()))
                : List.of(accepted, resolved);
    }

    private String ruleProblems() {
        return invalidRules.entrySet().stream()
                .map(each -> "rules[" + each.getKey() + "]: " + each.getValue())
                .collect(Collectors.joining("; "));
    }

    /** Returns the condition Accepted, as far as the rules decide it. */
    private StatusCondition translateRules() {
        if (spec.has("outline")) {
            return refused("UnsupportedValue", "the objects of its namespace take too much memory");
        }
        JsonNode rules = spec.path("rules");
        if (key.kind().takesWholePort() && rules.size() > 1) {
            // Only v1alpha2 allows more.
            return refused("UnsupportedValue", "it has " + rules.size() + " rules (expected: one)");
        }
        if (rules.valueStream().mapToLong(rule -> matches(rule).size()).sum() * targets.size() > MAX_ROUTES) {
            return refused(
                    "UnsupportedValue",
                    "too many combinations of listener, host and match (expected: at most " + MAX_ROUTES + ")");
        }
        for (int index = 0; index < rules.size(); index++) {
            if (targets.isEmpty()) {
                // ResolvedRefs is reported for a route that is not attached, too.
                policies(index, 0);
            }
            for (Target target : targets) {
                Map<String, Object> policies =
                        policies(index, target.point().port().number());
                for (JsonNode match : matches(rules.get(index))) {
                    if (!addRoute(index, target, match, policies)) {
                        addRoute(index, target, match, backends.refusal());
                    }
                    if (memory.isExceeded()) {
                        routes.clear();
                        return refused("UnsupportedValue", memory.problem());
                    }
                }
            }
        }
        return !rules.isEmpty() && invalidRules.size() == rules.size()
                ? refused("UnsupportedValue", ruleProblems())
                : StatusCondition.met(StatusCondition.ACCEPTED);
    }

    private static List<JsonNode> matches(JsonNode rule) {
        return rule.path("matches").isEmpty()
                ? List.of(MissingNode.getInstance())
                : rule.path("matches").valueStream().toList();
    }

    private Map<String, Object> policies(int rule, int port) {
        try {
            return RulePolicies.of(spec.path("rules").get(rule), port, backends);
        } catch (Fragments.InvalidException e) {
            invalidRules.putIfAbsent(rule, e.getMessage());
            return backends.refusal();
        }
    }

    /** Returns false if the match or the policies are not valid. */
    private boolean addRoute(int rule, Target target, JsonNode entry, Map<String, Object> policies) {
        String listener = target.point().served();
        if (listener == null || target.isHidden()) {
            return true;
        }
        try {
            RuleMatch match = RuleMatch.of(key.kind(), entry);
            Map<String, Object> conditions = new HashMap<>(match.keys());
            conditions.put("host", target.host());
            List<Map<String, Object>> excluded = exclusions(target);
            if (!excluded.isEmpty()) {
                conditions.put("not", excluded);
            }
            Map<String, Object> keys = new HashMap<>(policies);
            if (!key.kind().takesWholePort()) {
                keys.put("match", conditions);
            }
            keys.put("name", ObjectNames.of(key, routesByListener.getOrDefault(listener, 0)));
            RouteConfig built = memory.route(keys, target.point().pathForm());
            Tier tier = tier(target);
            routes.add(new Contribution.RankedRoute(listener, built, tier, tier.rank(match.rank()), ""));
            routesByListener.merge(listener, 1, Integer::sum);
            return true;
        } catch (Fragments.InvalidException e) {
            invalidRules.putIfAbsent(rule, e.getMessage());
            return false;
        }
    }
}
