package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.nginx.ServerLocations.Modifier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes a route that forwards: its pool, its rewrite, and the policies between Millrace and the backend. */
@NullMarked
final class ProxyRoutes {

    private static final long BUFFERED_BY_DEFAULT = 1L << 30;
    private static final long BUFFERED_IN_MEMORY = 32 << 10;
    private static final long MAX_BUFFERED = 1L << 40;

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
            Directive change = scope.find(target.isFastCgi() ? name.replace("proxy", "fastcgi") : name);
            if (change != null && !change.arg(0).matches("on|\\$request_(?:method|body)")) {
                return draft.refuse(
                        change, "Millrace forwards the method, headers and body; remove headers by name instead");
            }
        }
        NginxUri sent = target.sent(draft.flow());
        Mapping rewrite = sent == null || target.isFastCgi()
                ? new Mapping()
                : sent.toRewrite(draft.flow().requests());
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

        route.put("rewrite", rewrite.isEmpty() ? null : rewrite);
        timeouts(pool);
        retries();
        if (!target.module().equals("grpc")) {
            new CacheRules(draft).write();
            buffering();
        }
        internalRedirects();
        draft.alwaysDiffers(pass);
        return true;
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

    private boolean buffersRequests() {
        return !target.module().equals("grpc")
                && !scope.value(target.module() + "_request_buffering", "on").equalsIgnoreCase("off");
    }

    /** nginx stores a request's body of any size, and a response in its memory buffers even without a file. */
    private void buffering() {
        long request = Math.min(Math.max(draft.flow().maxBody, BUFFERED_BY_DEFAULT), MAX_BUFFERED);
        Directive limit = scope.find(target.module() + "_max_temp_file_size");
        long file = draft.context().values().bytes(limit, BUFFERED_BY_DEFAULT);
        long response = Math.min(Math.max(file, BUFFERED_IN_MEMORY), MAX_BUFFERED);
        boolean buffersResponses =
                !scope.value(target.module() + "_buffering", "on").equalsIgnoreCase("off");
        Mapping buffering = Mapping.of("request", buffersRequests() ? bufferSize(request) : "off")
                .put("response", buffersResponses ? bufferSize(response) : "off");
        if (buffersRequests() || buffersResponses || target.isFastCgi()) {
            route.put("buffering", buffering.isEmpty() ? "on" : buffering);
        }
    }

    private static @Nullable Object bufferSize(long bytes) {
        return bytes == BUFFERED_BY_DEFAULT ? null : NginxValues.size(bytes);
    }

    private void retries() {
        Directive next = scope.find(target.module() + "_next_upstream");
        List<String> causes = next == null ? List.of() : next.readAll();
        List<Integer> statuses = causes.stream()
                .filter(cause -> cause.matches("http_[45][0-9][0-9]"))
                .map(cause -> Integer.valueOf(cause.substring("http_".length())))
                .distinct()
                .toList();
        String limit = scope.value(target.module() + "_next_upstream_tries", "0");
        String tries = causes.contains("off") ? "1" : limit;
        Mapping retries = Mapping.of(
                        "count", tries.matches("[1-9]") ? Integer.valueOf(Integer.parseInt(tries) - 1) : null)
                .put("statuses", statuses.isEmpty() ? null : statuses)
                .put(
                        "methods",
                        causes.contains("non_idempotent") && buffersRequests()
                                ? List.of("POST", "PATCH", "LOCK")
                                : null);
        route.put("retries", retries.isEmpty() ? null : retries);
        if (next != null) {
            draft.differsInGeneral(
                    next, "a failed connect always moves on to another endpoint, and a timeout only with http_504");
        }
    }

    /** The internal locations with files, which a backend names in X-Accel-Redirect. */
    private void internalRedirects() {
        if (CacheRules.ignoresHeader(draft, "X-Accel-Redirect")) {
            return;
        }
        List<Mapping> targets = new ArrayList<>();
        for (NginxScope location : draft.flow().server.locations().internal()) {
            Modifier modifier = ServerLocations.modifier(location);
            String prefix = modifier == Modifier.REGEX
                    ? Pcre.head(ServerLocations.name(location).replaceFirst("^/", "^/"))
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
                InternalRequests.checkResponse(draft, location, "X-Accel-Redirect");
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
