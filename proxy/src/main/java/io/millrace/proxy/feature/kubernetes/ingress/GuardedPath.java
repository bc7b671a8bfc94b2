package io.millrace.proxy.feature.kubernetes.ingress;

import static io.millrace.proxy.feature.kubernetes.ingress.PathRoutes.merged;

import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.spec.Fragments.InvalidException;
import io.millrace.proxy.feature.kubernetes.api.ObjectKey;
import io.millrace.proxy.feature.kubernetes.ingress.HeaderInheritance.Handler;
import io.millrace.proxy.feature.kubernetes.model.Inputs;
import io.millrace.proxy.feature.kubernetes.model.UnresolvedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The guards, policies and action of one path, for the requests that its snippets leave to it. */
@NullMarked
final class GuardedPath {

    private final Inputs inputs;
    private final LimitAnnotations limits;
    private final SourceRules sources;
    private final Map<String, Map<String, Object>> auth;
    private final ProxyAnnotations proxy;
    private final Snippet ofHost;
    private final boolean eitherAdmits;
    private final PathHeaders headers;
    private final Map<String, Object> policies = new HashMap<>();
    private final List<Canary.Choice> choices;
    private final List<Canary.Choice> secureChoices;

    /** Null if it forwards nothing. */
    private final @Nullable Map<String, Object> rewrite;

    GuardedPath(Inputs inputs, Backends backends, HostShare.Claim claim, List<String> warnings)
            throws InvalidException, UnresolvedException {
        this.inputs = inputs;
        ObjectKey ingress = claim.main().ingress().key();
        IngressPath path = claim.main().path();
        Annotations annotations = claim.annotations();
        ClientAuth own = claim.main().ingress().clientAuth;
        if (own != null && !path.isSolver()) {
            // A snippet of another Ingress may rewrite to this path.
            own.requireMetBy(claim.clientAuth(), inputs);
        }
        limits = new LimitAnnotations(annotations, ingress);
        sources = limits.sources(claim.ofHost());
        headers = new PathHeaders(claim, warnings);
        auth = new AuthAnnotations(inputs, annotations, ingress, backends, warnings).keys(path.host());
        eitherAdmits = annotations.text("satisfy").equals("any") && !auth.isEmpty() && sources.allowsSome();
        proxy = new ProxyAnnotations(annotations);
        ofHost = claim.ofHost();
        var urls = new UrlAnnotations(annotations, claim.main());
        Map<String, Object> action = claim.isRest() ? PathRoutes.error(404) : urls.redirect();
        if (action.isEmpty()) {
            var failures = new FailureAnnotations(annotations);
            var backend = new PathBackend(backends, claim, warnings);
            rewrite = urls.rewrite();
            policies.putAll(proxy.routeKeys());
            policies.putAll(failures.retries());
            policies.putAll(failures.errorPages(warnings));
            policies.putAll(backend.mirror());
            choices = backend.choices(proxy.poolKeys(path));
            secureChoices = proxy.securePoolKeys().isEmpty()
                    ? choices
                    : backend.choices(merged(proxy.poolKeys(path), proxy.securePoolKeys()));
        } else {
            rewrite = null;
            choices = Canary.Choice.always(action);
            secureChoices = choices;
        }
    }

    /** The header edits for a snippet's own response, which nginx sends before any login. */
    Map<String, Object> responseHeaders(List<HeaderEdit> edits) throws InvalidException {
        Map<String, Object> keys = new HashMap<>(headers.keys(edits, Handler.LOCAL, true));
        keys.remove("request-headers");
        return keys;
    }

    List<Map<String, Object>> routes(ListenerConfig listener, SnippetCases.Case requests) throws InvalidException {
        Map<String, Object> common = merged(
                policies, limits.body(inputs.settings().ingress().maxBodies().get(listener.name())));
        common.putAll(limits.responseRate(listener));
        List<HeaderEdit> ofPath = new ArrayList<>(requests.headers());
        ofHost.headers().forEach(ofPath::remove);
        common.putAll(proxy.cors(ofPath));
        if (rewrite != null && !(rewrite.isEmpty() && requests.keys().isEmpty())) {
            common.put("rewrite", merged(rewrite, requests.keys()));
        }
        Handler handler = rewrite == null ? Handler.LOCAL : proxy.handler();
        Map<String, Object> withLogin = merged(common, headers.keys(requests.headers(), handler, false));
        if (auth.containsKey("forward")) {
            withLogin.put(
                    "auth", Map.of("forward", merged(auth.get("forward"), headers.loginKeys(requests.headers()))));
        } else if (!auth.isEmpty()) {
            withLogin.put("auth", auth);
        }
        List<Map<String, Object>> routes = new ArrayList<>();
        if (eitherAdmits) {
            Map<String, Object> bySource =
                    merged(merged(common, sources.access()), headers.keys(requests.headers(), handler, true));
            sources.split(
                    requests.match(),
                    allowed -> add(listener, allowed, bySource, routes),
                    others -> add(listener, others, withLogin, routes));
        } else {
            add(listener, requests.match(), merged(withLogin, sources.access()), routes);
        }
        return routes;
    }

    private void add(
            ListenerConfig listener,
            Map<String, Object> match,
            Map<String, Object> common,
            List<Map<String, Object>> routes)
            throws InvalidException {
        List<String> exempt = limits.exemptSources();
        for (Canary.Choice choice : listener.tls() == null ? choices : secureChoices) {
            Map<String, Object> when = merged(match, choice.condition());
            Map<String, Object> keys = merged(common, choice.action());
            if (!exempt.isEmpty()) {
                routes.add(PathRoutes.route(merged(when, Map.of("source", exempt)), keys));
            }
            routes.add(PathRoutes.route(when, merged(keys, limits.rates())));
        }
    }
}
