package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.feature.importer.core.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.nginx.ServerLocations.Modifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes a route that forwards: its pool, its rewrite, and the policies between Millrace and the backend. */
@NullMarked
final class ProxyRoutes {

    private final RouteDraft draft;
    private final NginxScope scope;
    private final Mapping route;
    private final ProxyTarget target;

    private ProxyRoutes(RouteDraft draft, ProxyTarget target) {
        this.draft = draft;
        this.scope = draft.scope();
        this.route = draft.route();
        this.target = target;
    }

    static @Nullable ProxyTarget target(RouteDraft draft) {
        return ProxyTarget.of(
                draft.end().directive(), draft.text(draft.end().directive().arg(0)));
    }

    static boolean write(RouteDraft draft) {
        ProxyTarget target = target(draft);
        if (target == null) {
            return draft.refuse(
                    draft.end().directive(), "a request cannot choose the backend; write a route and a pool for each");
        }
        return new ProxyRoutes(draft, target).write();
    }

    private boolean write() {
        Directive pass = target.directive();
        for (String name :
                List.of("proxy_method", "proxy_set_body", "proxy_pass_request_body", "proxy_pass_request_headers")) {
            Directive change = scope.find(name);
            if (change != null && !change.arg(0).equals("on")) {
                return draft.refuse(
                        change, "Millrace forwards the method, headers and body; remove headers by name instead");
            }
        }
        NginxUri sent = target.sent(draft.flow());
        Mapping rewrite =
                sent == null ? new Mapping() : sent.toRewrite(draft.flow().requests());
        if (rewrite == null) {
            return draft.refuse(
                    pass,
                    "the backend's target depends on more than one match of"
                            + " the client's path; write the rewrite by hand");
        }
        Mapping pool = draft.context().upstreams().forRequests(target, scope);
        if (pool == null) {
            return false;
        }
        Directive dropsQuery = sent == null ? null : sent.keepsQuery() ? draft.flow().dropsQuery : pass;
        if (dropsQuery != null
                && sent != null
                && (dropsQuery.name().equals("rewrite") || !sent.query().parts().isEmpty())) {
            draft.refuse(
                    dropsQuery,
                    "Millrace cannot keep the client's query from the backend; check that it does no harm there");
        } else if (dropsQuery != null) {
            draft.differs(dropsQuery, "the backend also gets the client's query");
        }
        route.put("pool", Translation.nameOf(pool)).put("rewrite", rewrite);
        BackendHeaders.write(draft, target, rewrite);
        mapResponses(rewrite, sent != null && !sent.path().equals(NginxText.PATH));
        route.put("rewrite", rewrite.isEmpty() ? null : rewrite);
        timeouts(pool);
        retries();
        if (target.module().equals("proxy")) {
            new CacheRules(draft).write();
        }
        cookies();
        internalRedirects();
        draft.differsInGeneral(
                pass,
                "backends always get X-Forwarded-For, -Proto, -Host"
                        + " and X-Request-Id in place of a client's own;"
                        + " behind another proxy, set forwarded.trusted-proxies. An unreachable"
                        + " backend gives 503, not 502, and Millrace adds no Server header. It forwards WebSocket upgrades");
        return true;
    }

    /** nginx repairs a Location that has the URL of proxy_pass, and cookies only on request. */
    private void mapResponses(Mapping rewrite, boolean changesPath) {
        List<Directive> explicit = Stream.of("proxy_redirect", "proxy_cookie_domain", "proxy_cookie_path")
                .flatMap(name -> scope.all(name).stream())
                .filter(each -> each.args().size() == 2 && !each.arg(1).startsWith(each.arg(0) + ";"))
                .toList();
        List<Directive> redirects = scope.all("proxy_redirect");
        boolean byDefault = target.module().equals("proxy")
                && !target.directive().arg(0).contains("$")
                && (redirects.isEmpty()
                        || redirects.stream().anyMatch(each -> each.arg(0).equals("default")));
        boolean hasOwnHost =
                rewrite.has("host") && !String.valueOf(rewrite.get("host")).contains("%{");
        explicit.stream()
                .filter(rule -> narrowsCookies(rule, rewrite))
                .forEach(
                        rule -> draft.refuse(
                                rule,
                                "Millrace only reverses the route's own rewrite, so cookies would reach more URLs; set their scope in the backend"));
        if (!explicit.isEmpty() || (byDefault && hasOwnHost)) {
            rewrite.put("responses", true);
            explicit.forEach(each ->
                    draft.differs(each, "Millrace reverses the route's own rewrite instead of applying this rule"));
            if (changesPath) {
                draft.differs(
                        target.directive(),
                        rewrite.has("regex")
                                ? "the path in a backend's Location is not mapped back"
                                : "a Location without a host and the paths of cookies are mapped back too");
            }
        } else if (byDefault && !draft.context().upstreams().isDefined(target.authority())) {
            draft.differsInGeneral(
                    target.directive(),
                    "a Location with the backend's own address is not repaired; rewrite.responses does that");
        }
    }

    private boolean narrowsCookies(Directive rule, Mapping rewrite) {
        String to = rule.arg(1).replaceFirst(";.*", "");
        if (rule.name().equals("proxy_cookie_path")) {
            boolean isReversed = rule.arg(0).equals(rewrite.get("prefix"))
                    && ServerLocations.name(scope).startsWith(to);
            return !isReversed && !rule.arg(0).startsWith(to) && !to.equals("/");
        }
        String from = rule.arg(0).replaceFirst("^\\.?", ".");
        return rule.name().equals("proxy_cookie_domain")
                && (rule.arg(0).startsWith("~")
                        || (to.contains("$") ? draft.flow().server.name() : to).endsWith(from));
    }

    /** The first route of a pool sets the pool's timeouts, and those that need others have their own. */
    private void timeouts(Mapping pool) {
        Duration read = draft.context().values().timeout(scope.find(target.module() + "_read_timeout"), 60);
        Mapping wanted =
                Mapping.of("response-head", read).put("stream-idle", read).put("tunnel-idle", read);
        Mapping shared = pool.child("timeouts");
        if (!shared.has("response-head")) {
            shared.putAll(wanted);
        }
        route.put("timeouts", read.equals(shared.get("response-head")) ? null : wanted);
    }

    private void retries() {
        Directive next = scope.find(target.module() + "_next_upstream");
        List<String> causes = next == null ? List.of() : next.args();
        List<Integer> statuses = causes.stream()
                .filter(cause -> cause.matches("http_[45][0-9][0-9]"))
                .map(cause -> Integer.valueOf(cause.substring("http_".length())))
                .distinct()
                .toList();
        String tries = causes.contains("off") ? "1" : scope.value(target.module() + "_next_upstream_tries", "0");
        Mapping retries = Mapping.of(
                        "count", tries.matches("[1-9]") ? Integer.valueOf(Integer.parseInt(tries) - 1) : null)
                .put("statuses", statuses.isEmpty() ? null : statuses);
        route.put("retries", retries.isEmpty() ? null : retries);
        if (next != null) {
            draft.differsInGeneral(
                    next,
                    "a failed connect always moves on to another endpoint, a"
                            + " timeout does not, and a POST is never sent twice");
        }
    }

    private void cookies() {
        Mapping cookies = new Mapping();
        List<Directive> rules = new ArrayList<>(scope.all("proxy_cookie_flags"));
        scope.all("proxy_cookie_path").stream()
                .filter(rule -> rule.arg(1).contains(";"))
                .forEach(rules::add);
        for (Directive rule : rules) {
            for (String flag : rule.args().stream()
                    .skip(1)
                    .flatMap(arg -> Stream.of(arg.toLowerCase(Locale.ROOT).split("; *")))
                    .toList()) {
                boolean weakens = flag.matches("nosecure|nohttponly|samesite=none")
                        || (flag.equals("samesite=lax") && "strict".equals(cookies.get("same-site")));
                if ((flag.contains("$") && !flag.startsWith("/"))
                        || (weakens && (rules.size() > 1 || !rule.arg(0).matches("~|~\\.\\*|/")))) {
                    draft.refuse(
                            rule, "Millrace gives all cookies the same fixed attributes; set these in the backend");
                }
                switch (flag) {
                    case "secure", "nosecure" -> cookies.put("secure", flag.equals("secure"));
                    case "httponly", "nohttponly" -> cookies.put("http-only", flag.equals("httponly"));
                    case "samesite=lax", "samesite=strict", "samesite=none" ->
                        cookies.put("same-site", flag.substring("samesite=".length()));
                    default -> {}
                }
            }
            if (!rule.arg(0).matches("~|~\\.\\*|off")) {
                draft.differs(rule, "the attributes are set on every cookie");
            }
        }
        route.put("response-cookies", cookies.isEmpty() ? null : cookies);
    }

    /** The internal locations with files, which a backend names in X-Accel-Redirect. */
    private void internalRedirects() {
        if (CacheRules.ignoresHeader(scope, "X-Accel-Redirect")) {
            return;
        }
        List<Mapping> targets = new ArrayList<>();
        for (NginxScope location : draft.flow().server.locations().internal()) {
            Modifier modifier = ServerLocations.modifier(location);
            String prefix = modifier == Modifier.REGEX
                    ? Pcre.head(ServerLocations.name(location))
                    : ServerLocations.name(location);
            boolean servesNothing = location.find("root", "alias") == null && ProxyTarget.directive(location) == null;
            if (modifier == Modifier.EXACT
                    || modifier == Modifier.NAMED
                    || servesNothing
                    || draft.flow().server.locations().isRequestedByNginx(location)) {
                continue;
            }
            String name = prefix.endsWith("/") ? "file.bin" : "/file.bin";
            List<FlowEnding> ends =
                    prefix.isEmpty() ? List.of() : RequestPhases.probe(draft.context(), draft.flow(), prefix + name);
            String file = ends.size() == 1
                            && ends.get(0).flow().scope == location
                            && !RouteGuards.isGuarded(ends.get(0).flow())
                    ? StaticRoutes.fixedFile(ends.get(0))
                    : null;
            if (file == null || !file.endsWith("/file.bin")) {
                draft.context()
                        .out()
                        .refusedGuard(
                                location.own("internal").get(0),
                                "X-Accel-Redirect can only name files below a prefix; add internal-redirect by hand");
            } else {
                RouteGuards.refuseSkipped(draft, location, scope);
                FileTypes.refuseIfRestricted(draft, location);
                String root = file.replaceFirst("(.)/+file.bin$|^(/)file.bin$", "$1$2");
                targets.add(Mapping.of("prefix", NginxText.encode(prefix.replaceFirst("/?$", "/")))
                        .put("root", root)
                        .put("follow-links", location.isOn("disable_symlinks") ? null : true)
                        .put("optional", StaticRoutes.optional(List.of(root))));
            }
        }
        route.put("internal-redirect", targets.isEmpty() ? null : Mapping.oneOrList(targets));
    }
}
