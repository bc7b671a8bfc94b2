package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** The routes of one path, as keys of the file. All that reach a backend have the same guards. */
@NullMarked
final class PathRoutes {

    private final Inputs inputs;
    private final IngressPath path;
    private final Map<String, Object> match;
    private final Annotations annotations;
    private final LimitAnnotations limits;
    private final Map<String, Object> policies = new HashMap<>();
    private final List<Canary.Choice> choices;
    private final List<Canary.Choice> secureChoices;

    PathRoutes(Inputs inputs, Backends backends, HostShare.Claim claim, List<String> warnings)
            throws InvalidException, UnresolvedException {
        Ingress ingress = claim.main().ingress();
        this.inputs = inputs;
        path = claim.main().path();
        match = IgnoredHosts.matchOf(claim.main(), inputs);
        // cert-manager can add its path to the application's own Ingress, and the CA has no credentials.
        annotations = path.isSolver() ? Annotations.NONE : ingress.annotations;
        limits = new LimitAnnotations(annotations, ingress.key());
        policies.putAll(limits.access());
        policies.putAll(new AuthAnnotations(inputs, annotations, ingress.key(), backends).keys(path.host()));
        var proxy = new ProxyAnnotations(annotations);
        policies.putAll(proxy.cors());
        var urls = new UrlAnnotations(annotations);
        Map<String, Object> redirect = urls.redirect();
        if (redirect.isEmpty()) {
            policies.putAll(urls.rewrite(path));
            policies.putAll(proxy.routeKeys());
            choices = forward(backends, claim, proxy.poolKeys(path), warnings);
            secureChoices = proxy.securePoolKeys().isEmpty()
                    ? choices
                    : forward(backends, claim, merged(proxy.poolKeys(path), proxy.securePoolKeys()), warnings);
        } else {
            choices = Canary.Choice.always(redirect);
            secureChoices = choices;
        }
    }

    private static List<Canary.Choice> forward(
            Backends backends, HostShare.Claim claim, Map<String, Object> poolKeys, List<String> warnings)
            throws InvalidException {
        String pool;
        try {
            pool = backends.pool(claim.main().path(), poolKeys);
        } catch (UnresolvedException e) {
            warnings.add(claim.main().path().describe() + " responds 503: " + e.getMessage());
            return Canary.Choice.always(error(503));
        }
        if (claim.canary() != null) {
            try {
                return new Canary(claim, backends, poolKeys).choices(pool);
            } catch (InvalidException | UnresolvedException e) {
                // The canary reports this itself, and the main Ingress goes on without it.
            }
        }
        return Canary.Choice.always(Map.of("pool", pool));
    }

    /** In the order in which they are tried. */
    List<Map<String, Object>> on(ListenerConfig listener, boolean hasTls) throws InvalidException {
        List<Map<String, Object>> routes = new ArrayList<>();

        boolean forced = annotations.flag("force-ssl-redirect", false);
        boolean needsTls = (annotations.flag("ssl-redirect", true) && hasTls) || forced;
        if (needsTls && listener.tls() == null && !path.isChallenge()) {
            routes.add(route(
                    merged(match, Map.of("scheme", "http")),
                    Map.of("redirect", Map.of("scheme", "https", "status", 308))));
        }
        Map<String, Object> common = merged(
                policies, limits.body(inputs.settings().ingress().maxBodies().get(listener.name())));
        List<String> exempt = limits.exemptSources();
        for (Canary.Choice choice : listener.tls() == null ? choices : secureChoices) {
            Map<String, Object> when = merged(match, choice.condition());
            Map<String, Object> keys = merged(common, choice.action());
            if (!exempt.isEmpty()) {
                routes.add(route(merged(when, Map.of("source", exempt)), keys));
            }
            routes.add(route(when, merged(keys, limits.rates())));
        }
        return routes;
    }

    /** An action that, unlike {@code respond}, does not make its route a protected one. */
    static Map<String, Object> error(int status) {
        return Map.of("split", List.of(Map.of("status", status)));
    }

    static Map<String, Object> route(Map<String, Object> match, Map<String, Object> keys) {
        return merged(keys, Map.of("match", match));
    }

    static Map<String, Object> merged(Map<String, Object> keys, Map<String, Object> more) {
        Map<String, Object> all = new HashMap<>(keys);
        all.putAll(more);
        return all;
    }
}
