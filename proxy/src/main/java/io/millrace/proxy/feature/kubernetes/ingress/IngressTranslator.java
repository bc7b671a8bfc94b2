package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.RouteConfig;
import io.millrace.proxy.config.policy.PathForm;
import io.millrace.proxy.config.spec.Fragments;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.api.ObjectKind;
import io.millrace.proxy.feature.kubernetes.model.Budget;
import io.millrace.proxy.feature.kubernetes.model.ClosedHosts;
import io.millrace.proxy.feature.kubernetes.model.Contribution;
import io.millrace.proxy.feature.kubernetes.model.DesiredStatus;
import io.millrace.proxy.feature.kubernetes.model.HostOwners;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.ObjectNames;
import io.millrace.proxy.feature.kubernetes.model.PublishedAddresses;
import io.millrace.proxy.feature.kubernetes.model.References;
import io.millrace.proxy.feature.kubernetes.model.RouteMemory;
import io.millrace.proxy.feature.kubernetes.model.Tier;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

/** Builds the routes, certificates and status of one Ingress. If any part is not valid, all its paths refuse requests. */
@NullMarked
public final class IngressTranslator {

    private record Translated(Contribution contribution, long bytes) implements Budget.Sized {}

    private record Translate(Ingress ingress, boolean hasRoom) implements Inputs.Query<Translated> {
        @Override
        public Translated compute(Inputs inputs) {
            try {
                var translator = new IngressTranslator(inputs, ingress, hasRoom);
                return new Translated(translator.translate(), translator.memory.bytes());
            } catch (RuntimeException bug) {
                return new Translated(Contribution.failed(ingress.object, bug), 0);
            }
        }
    }

    /** Where a route goes among the others. */
    private record Place(Tier tier, long ofMatch, String tieBreak) {
        static Place of(HostShare.Claim claim) {
            return new Place(claim.tier(), claim.rank(), claim.main().path().tieBreak());
        }
    }

    private record Status(List<String> addresses) implements DesiredStatus {
        @Override
        public Map<String, Object> over(JsonNode current, String now) {
            if (addresses.isEmpty() && current.at("/loadBalancer/ingress").isEmpty()) {
                return Map.of();
            }
            return Map.of(
                    "loadBalancer",
                    Map.of(
                            "ingress",
                            addresses.stream()
                                    .map(address ->
                                            Map.of(IpLiteral.parseOrNull(address) == null ? "hostname" : "ip", address))
                                    .toList()));
        }
    }

    private static final int MAX_ROUTES = 8192;
    private static final int MAX_WARNINGS = 16;
    private static final long FIRST_RANK = 1L << 32;

    private final Inputs inputs;
    private final Ingress ingress;
    private final List<HostShare> shares;
    private final Backends backends;
    private final List<Contribution.RankedRoute> routes = new ArrayList<>();
    private final List<Contribution.ListenerCertificate> certificates = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();

    /** Listeners share equal routes, which then have one name. */
    private final Map<List<Object>, RouteConfig> built = new HashMap<>();

    /** The names of listeners with those of their routes. */
    private final Set<List<String>> placed = new HashSet<>();

    private final RouteMemory memory;

    private IngressTranslator(Inputs inputs, Ingress ingress, boolean hasRoom) {
        this.inputs = inputs;
        this.ingress = ingress;
        memory = new RouteMemory(hasRoom);
        shares = ingress.pathsByHost.keySet().stream()
                .map(host -> inputs.get(new HostShare.Find(ingress, host)))
                .toList();
        backends = new Backends(inputs, ingress.key());
    }

    /** One contribution for each Ingress of our class, oldest first. */
    public static List<Contribution> translateAll(Inputs inputs, Budget budget, ClosedHosts closed) {
        ServedIngresses served = inputs.get(new ServedIngresses.Find());
        inputs.ingressListeners()
                .forEach(listener -> served.closed().forEach(tier -> closed.add(listener.name(), tier)));
        List<Contribution> all = new ArrayList<>();
        for (Ingress each : served.all()) {
            Translated translated = budget.admitRoutes(inputs, each.key(), new Translate(each, true));
            if (translated == null) {
                translated = inputs.get(new Translate(each, false));
            }
            all.add(translated.contribution());
        }
        return all;
    }

    /** Must come first in a translation. */
    public static HostOwners decideOwners(Inputs inputs) {
        return ServedIngresses.decideOwners(inputs);
    }

    private Contribution translate() {
        for (String host : ingress.forbiddenHosts) {
            warnings.add("its rules " + (host.isEmpty() ? "without a host" : "for " + host)
                    + " are ignored, because kubernetes.ingress.hosts does not list its namespace for them");
        }
        warnings.addAll(ingress.aliases.warnings());
        List<Contribution.Passthrough> passthroughs = List.of();
        try {
            ingress.annotations.requireSupported();
            for (HostShare share : shares) {
                serve(share);
            }
            passthroughs = new SslPassthrough(inputs, ingress, backends, memory, warnings).of(shares);
        } catch (InvalidException | UnresolvedException e) {
            refuse(String.valueOf(e.getMessage()));
        } catch (RuntimeException bug) {
            refuse("internal error: " + bug);
        }
        for (HostShare share : shares) {
            warnings.addAll(share.warnings());
            addCertificate(share);
            if (share.isOldest() && !share.host().isEmpty()) {
                addEverywhere(
                        IngressPath.rest(share.host()).match(),
                        PathRoutes.error(404),
                        new Place(Tier.ofIngress(share.host(), Tier.LAST), 0, ""));
            }
        }
        if (!backends.pools.isEmpty() && !ingress.isCanary) {
            shares.stream()
                    .filter(share -> share.problem() == null)
                    .flatMap(share -> share.claims().stream())
                    .forEach(this::addSlashRedirect);
        }
        warnings.addAll(ingress.annotations.warnings());
        return new Contribution(
                ingress.object,
                routes,
                certificates,
                ingress.isCanary ? List.of() : backends.pools,
                inputs.settings().publishService() == null ? null : new Status(inputs.get(new PublishedAddresses())),
                warnings.stream().distinct().limit(MAX_WARNINGS).toList(),
                passthroughs);
    }

    private void serve(HostShare share) throws InvalidException, UnresolvedException {
        if (ingress.isTooLarge) {
            throw new InvalidException(ingress.tooLarge());
        }
        if (ingress.isCanary) {
            for (HostShare.Claim claim : share.claims()) {
                // Only to report its problems: the main Ingress has the routes.
                var unused = new Canary(claim, backends, Map.of());
            }
            return;
        }
        String problem = share.problem();
        ClientAuthGuard guard = null;
        try {
            guard = problem == null ? clientAuthGuard(share) : null;
        } catch (InvalidException | UnresolvedException e) {
            problem = String.valueOf(e.getMessage());
        }
        if (ingress.annotations.has("app-root") && problem == null) {
            addAppRoot(share);
        }
        for (HostShare.Claim claim : share.claims()) {
            if (problem != null && !claim.main().path().isSolver()) {
                warnings.add(claim.main().path().describe() + " responds 503: " + problem);
                close(claim);
                continue;
            }
            String target = ingress.redirectTarget(share.host());
            if (target != null && !claim.main().path().isSolver()) {
                addEverywhere(
                        claim.main().path().match(),
                        Map.of("redirect", Map.of("host", target, "status", 308)),
                        Place.of(claim));
                continue;
            }
            var path = new PathRoutes(inputs, backends, claim, warnings);
            for (ListenerConfig listener : inputs.ingressListeners()) {
                for (Map<String, Object> keys : path.on(listener, share.hasTls(), guard)) {
                    Variables.requireFewUses(keys);
                    Variables.requireOwnUser(keys, listener);
                    add(listener, keys, Place.of(claim), true);
                }
            }
            if (routes.size() > MAX_ROUTES) {
                throw new InvalidException("it needs too many routes (expected: at most " + MAX_ROUTES + ")");
            }
        }
    }

    /** Null if the host asks for no client certificates. */
    private @Nullable ClientAuthGuard clientAuthGuard(HostShare share) throws InvalidException, UnresolvedException {
        if (share.claims().isEmpty() || ingress.redirectTarget(share.host()) != null) {
            return null;
        }
        ClientAuth ofHost = share.claims().getFirst().clientAuth();
        if (ingress.clientAuth != null) {
            ingress.clientAuth.requireMetBy(ofHost, inputs);
        } else if (!ingress.annotations.has(ClientAuth.SECRET)
                && ingress.annotations.values().keySet().stream().anyMatch(name -> name.startsWith("auth-tls-"))) {
            warnings.add("its auth-tls annotations are ignored, because it has no " + ClientAuth.SECRET);
        }
        return ofHost == null ? null : ofHost.guard(inputs, memory);
    }

    /** nginx redirects /docs to the location /docs/, unless another path is exactly /docs. */
    private void addSlashRedirect(HostShare.Claim claim) {
        IngressPath path = claim.main().path();
        if (path.type() == IngressPath.Type.TEXT && path.text().endsWith("/")) {
            var bare = IngressPath.of(path.host(), IngressPath.Type.EXACT, path.place(), MissingNode.getInstance());
            addEverywhere(
                    bare.match(),
                    Map.of("redirect", Map.of("path", IngressPath.encoded(path.text()), "status", 301)),
                    new Place(claim.tier(), HostConflicts.rankBelow(path.place()), ""));
        }
    }

    private void addAppRoot(HostShare share) throws InvalidException {
        if (!share.isOwner()) {
            warnings.add("app-root is ignored, because another namespace had its host first");
            return;
        }
        var root = IngressPath.of(share.host(), IngressPath.Type.EXACT, "/", MissingNode.getInstance());
        for (ListenerConfig listener : inputs.ingressListeners()) {
            add(
                    listener,
                    PathRoutes.route(
                            root.match(),
                            new UrlAnnotations(ingress.annotations, new HostShare.Entry(ingress, root)).appRoot()),
                    new Place(Tier.ofIngress(share.host(), 0), FIRST_RANK, ""),
                    true);
        }
    }

    private void refuse(String reason) {
        if (ingress.isCanary) {
            warnings.add("the canary gets no requests: " + reason);
            return;
        }
        warnings.add(0, "its paths respond 503: " + reason);
        routes.clear();
        built.clear();
        placed.clear();
        backends.pools.clear();
        shares.stream().flatMap(share -> share.claims().stream()).forEach(this::close);
    }

    private void close(HostShare.Claim claim) {
        if (!addEverywhere(claim.main().path().match(), ClosedHosts.REFUSAL, Place.of(claim))) {
            addEverywhere(claim.main().path().widerMatch(), ClosedHosts.REFUSAL, Place.of(claim));
        }
    }

    /** Returns false if the match is not valid. */
    private boolean addEverywhere(Map<String, Object> match, Map<String, Object> action, Place place) {
        try {
            for (ListenerConfig listener : inputs.ingressListeners()) {
                // A path must be closed even above the limit, and then without a regular expression.
                add(listener, PathRoutes.route(match, action), place, match.containsKey("path-regex"));
            }
            return true;
        } catch (InvalidException e) {
            return false;
        }
    }

    private void add(ListenerConfig listener, Map<String, Object> keys, Place place, boolean counted)
            throws InvalidException {
        PathForm form =
                Objects.requireNonNull(inputs.settings().ingress().listeners().get(listener.name()));
        List<Object> identity = List.of(keys, form, place);
        RouteConfig route = built.get(identity);
        if (route == null) {
            var named = PathRoutes.merged(
                    RegexBytes.forForm(keys, form), Map.of("name", ObjectNames.of(ingress.key(), built.size())));
            var guard = (ClientAuthGuard) named.remove(ClientAuthGuard.NAME);
            route = counted ? memory.route(named, form) : Fragments.route(named, form);
            route = guard == null ? route : guard.addTo(route);
            built.put(identity, route);
        }
        if (placed.add(List.of(listener.name(), route.name()))) {
            routes.add(new Contribution.RankedRoute(
                    listener.name(), route, place.tier(), place.tier().rank(place.ofMatch()), place.tieBreak()));
        }
    }

    private void addCertificate(HostShare share) {
        if (!share.secret().isEmpty()) {
            try {
                var secret = new ObjectKey(ObjectKind.SECRET, ingress.namespace(), share.secret());
                addCertificate(share.host(), References.certificate(inputs, ingress.key(), secret));
            } catch (UnresolvedException e) {
                warnings.add(share.host() + " has no certificate of its own: " + e.getMessage());
            }
        }
    }

    private void addCertificate(String host, References.Certificate certificate) {
        inputs.ingressListeners().stream()
                .filter(listener -> listener.tls() != null)
                .forEach(listener ->
                        certificates.add(new Contribution.ListenerCertificate(listener.name(), host, certificate)));
    }
}
