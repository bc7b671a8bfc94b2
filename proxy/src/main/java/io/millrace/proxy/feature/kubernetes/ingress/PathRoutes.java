package io.millrace.proxy.feature.kubernetes.ingress;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The routes of one path, as keys of the file. */
@NullMarked
final class PathRoutes {

    private final IngressPath path;
    private final Map<String, Object> match;
    private final Annotations annotations;
    private final List<SnippetCases.Case> cases;
    private final GuardedPath own;

    /** Itself, and the paths to which its snippets rewrite. */
    private final Map<HostShare.Entry, GuardedPath> targets = new HashMap<>();

    PathRoutes(Inputs inputs, Backends backends, HostShare.Claim claim, List<String> warnings)
            throws InvalidException, UnresolvedException {
        path = claim.main().path();
        match = IgnoredHosts.matchOf(claim.main(), inputs);
        annotations = claim.annotations();
        cases = SnippetCases.of(inputs, claim, match);
        own = new GuardedPath(inputs, backends, claim, warnings);
        targets.put(claim.main(), own);
        for (SnippetCases.Case each : cases) {
            if (each.claim() != null && !targets.containsKey(each.claim().main())) {
                targets.put(each.claim().main(), new GuardedPath(inputs, backends, each.claim(), warnings));
            }
        }
    }

    /** In the order in which they are tried. */
    List<Map<String, Object>> on(ListenerConfig listener, boolean hasTls, @Nullable ClientAuthGuard guard)
            throws InvalidException {
        List<Map<String, Object>> routes = new ArrayList<>();

        boolean forced = annotations.flag("force-ssl-redirect", false);
        boolean needsTls = (annotations.flag("ssl-redirect", true) && hasTls) || forced;
        if (needsTls && listener.tls() == null && !path.isChallenge()) {
            routes.add(route(
                    merged(match, Map.of("scheme", "http")),
                    Map.of("redirect", Map.of("scheme", "https", "status", 308))));
        }
        int redirects = routes.size();
        for (SnippetCases.Case each : cases) {
            if (each.claim() == null) {
                routes.add(route(each.match(), merged(each.keys(), own.responseHeaders(each.headers()))));
            } else {
                routes.addAll(
                        Objects.requireNonNull(targets.get(each.claim().main())).routes(listener, each));
            }
        }
        if (guard != null && !path.isSolver()) {
            routes.subList(redirects, routes.size())
                    .replaceAll(keys -> merged(keys, Map.of(ClientAuthGuard.NAME, guard)));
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
