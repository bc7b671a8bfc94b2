package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.ProxyReports;
import io.millrace.proxy.feature.importer.core.Translation;
import io.millrace.proxy.feature.importer.nginx.FlowEnding.Kind;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Admission;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Writes {@code access} and {@code auth} from all the locations that a flow has passed. */
@NullMarked
final class RouteGuards {

    private static final Pattern SIGN_IN = Pattern.compile("(?:@|(/|https?://)[^?$]*)(?:\\?(\\w+)=.*)?");

    /** Headers that Millrace sends to an authentication service, or that do not change its decision. */
    private static final String SENT_TO_AUTH =
            "(?i)host|x-forwarded-(?:method|proto|host|uri|for|port|ssl)|x-original-(?:method|uri|url)|x-real-ip|x-request-id|x-scheme|x-auth-request-redirect";

    private RouteGuards() {}

    static boolean isGuarded(RequestFlow flow) {
        return !guards(flow).isEmpty();
    }

    /** Whether the other flow has passed every guard of this one. */
    static boolean addsNothing(RequestFlow flow, RequestFlow other) {
        return guards(other).containsAll(guards(flow));
    }

    private static List<Directive> guards(RequestFlow flow) {
        return flow.admissions.stream()
                .map(Admission::scope)
                .flatMap(scope -> Stream.of(
                        scope.all("allow", "deny").stream()
                                .filter(rule -> rule.name().equals("deny"))
                                .findFirst()
                                .orElse(null),
                        scope.enabled("auth_basic"),
                        scope.enabled("auth_request")))
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns false if a guard cannot be translated. */
    static boolean write(RouteDraft draft) {
        List<Admission> admissions = draft.flow().admissions;
        for (int i = 0; i < admissions.size(); i++) {
            Admission admission = admissions.get(i);
            NginxScope scope = admission.scope();
            Mapping access = admission.byAddress()
                    ? new AddressRules(
                                    scope,
                                    draft.context().out(),
                                    draft.context().limit())
                            .toAccess()
                    : null;
            Mapping auth = admission.byAuth() ? auth(draft, scope) : new Mapping();
            if (auth == null
                    || !add(draft, i, "access", access)
                    || !add(draft, i, "auth", auth.isEmpty() ? null : auth)) {
                return false;
            }
        }
        return true;
    }

    private static boolean add(RouteDraft draft, int admission, String key, @Nullable Mapping guard) {
        Object earlier = draft.route().get(key);
        Directive location = draft.flow().admissions.get(admission).scope().block();
        if (guard == null || guard.equals(earlier)) {
            return true;
        }
        if (earlier != null) {
            return draft.refuse(
                    location,
                    "requests pass two locations with different guards, and a route has one " + key + "; join them");
        }
        if (admission > 0 && !draft.flow().files.isEmpty()) {
            draft.differs(location, "its guard also applies to the files that are looked for first");
        }
        draft.route().put(key, guard);
        return true;
    }

    /** Empty without authentication; null if it is refused. */
    private static @Nullable Mapping auth(RouteDraft draft, NginxScope scope) {
        Directive basic = scope.enabled("auth_basic");
        Directive users = scope.find("auth_basic_user_file");
        Directive request = scope.enabled("auth_request");
        if (basic == null || users == null) {
            return request == null ? new Mapping() : forward(draft, scope, request);
        }
        String realm = draft.context().variables().constant(draft.flow(), basic.arg(0));
        if (request != null
                || realm == null
                || (realm.equals("off") && scope.value("satisfy", "all").equals("any"))) {
            draft.refuse(basic, "a route has one auth, which cannot depend on a variable; split the route by hand");
            return null;
        }
        if (!realm.matches("[ -~&&[^\"\\\\]]{1,128}")) {
            draft.differs(basic, "the realm must be plain ASCII, so it is Millrace's default");
        }
        draft.differsInGeneral(users, "the file may hold only bcrypt, apr1 and SHA-2 crypt hashes");
        return realm.equals("off")
                ? new Mapping()
                : Mapping.of(
                        "basic",
                        Mapping.of("users-file", draft.context().values().file(users))
                                .put("realm", realm.matches("[ -~&&[^\"\\\\]]{1,128}") ? realm : null));
    }

    private static @Nullable Mapping forward(RouteDraft draft, NginxScope scope, Directive request) {
        NginxContext context = draft.context();
        String[] uri = request.arg(0).split("\\?", 2);
        List<FlowEnding> ends =
                request.arg(0).contains("$") ? List.of() : RequestPhases.probe(context, draft.flow(), uri[0]);
        FlowEnding end = ends.size() == 1 && ends.get(0).kind() == Kind.PROXY ? ends.get(0) : null;
        String url = end == null
                ? null
                : context.variables().constant(end.flow(), end.directive().arg(0));
        ProxyTarget target = end == null || url == null ? null : ProxyTarget.of(end.directive(), NginxText.of(url));
        Mapping pool =
                end == null || target == null ? null : context.upstreams().forRequests(target, end.flow().scope);
        NginxUri sent = end == null || target == null ? null : target.sent(end.flow());
        if (end == null
                || target == null
                || target.isFastCgi()
                || pool == null
                || sent == null
                || sent.path().constant() == null) {
            draft.refuse(request, "its location must forward to one fixed URL; write auth.forward by hand");
            return null;
        }
        refuseSkippedLimits(draft, end.flow().scope, scope);
        InternalRequests.checkAuth(draft, end.flow().scope, target);
        Duration timeout = context.values().timeout(end.flow().scope.find(target.module() + "_read_timeout"), 60);
        String query = sent.query().start() + (uri.length > 1 ? uri[1] : "");
        Mapping forward = Mapping.of("pool", Translation.nameOf(pool))
                .put("path", NginxText.encode(sent.path().start()) + (query.isEmpty() ? "" : "?" + query))
                .put("host", target.host())
                .put("timeout", Duration.ofMillis(Math.clamp(timeout.toMillis(), 50, 300_000)));
        List<String> copied = BackendHeaders.headers(draft.scope(), end.directive()).stream()
                .map(header -> answeredHeader(scope, header.arg(1)))
                .filter(name -> !name.isEmpty())
                .distinct()
                .toList();
        for (Directive header : BackendHeaders.headers(end.flow().scope, end.directive())) {
            // Millrace removes a client's own value of a header that it copies.
            boolean isSame = header.arg(1).isEmpty()
                    ? header.arg(0).equalsIgnoreCase("Content-Type")
                            || copied.stream().anyMatch(header.arg(0)::equalsIgnoreCase)
                    : !ProxyReports.includes(header.arg(0))
                            && header.arg(1)
                                    .equalsIgnoreCase("$http_" + header.arg(0).replace('-', '_'));
            if (header.arg(0).equalsIgnoreCase("Host") && !header.arg(1).equals("$proxy_host")) {
                forward.put("host", context.variables().constant(end.flow(), header.arg(1)));
            } else if (!isSame && (!header.arg(0).matches(SENT_TO_AUTH) || isFixedTarget(header))) {
                draft.refuse(
                        header,
                        "Millrace sends an authentication service only the client's"
                                + " headers and X-Forwarded-*; check that it decides the same");
            }
        }
        forward.put("copy-headers", copied.isEmpty() ? null : copied);
        signIn(draft, scope, forward);
        draft.differsInGeneral(
                request,
                "the client gets the service's own response, and the service gets"
                        + " the original request in X-Forwarded-* and X-Original-*");
        return Mapping.of("forward", forward);
    }

    /** Whether the service is told a fixed request to decide on, where Millrace would send the client's. */
    private static boolean isFixedTarget(Directive header) {
        return header.arg(0).matches("(?i).*-(?:method|uri|url|host)")
                && !header.arg(1).contains("$");
    }

    /** An error page for 401 is where users sign in: a URL, a path, or a named location that redirects. */
    private static void signIn(RouteDraft draft, NginxScope scope, Mapping forward) {
        Directive page = NginxErrorPages.find(scope, 401);
        if (page == null || !String.join(" ", page.args()).matches("(?s).* (?:=|@|https?://).*")) {
            return;
        }
        NginxScope named = draft.flow().server.locations().named(NginxErrorPages.target(page));
        Directive jump = named == null || named.own("return").isEmpty()
                ? page
                : named.own("return").get(0);
        String written = NginxErrorPages.target(jump).replaceFirst("^(?:\\$scheme|https?)://\\$(?:http_)?host", "");
        Matcher url = SIGN_IN.matcher(written);
        if (url.matches() && url.group(1) != null) {
            forward.put("sign-in", written.replaceFirst("\\?.*", ""))
                    .put("sign-in-parameter", "rd".equals(url.group(2)) ? null : url.group(2));
            draft.differs(page, "Millrace redirects to the sign-in page, with the requested URL as a parameter");
            if (named != null) {
                InternalRequests.checkResponse(draft, named, "error_page");
            }
        }
    }

    /** The response header of the authentication service that an argument stands for; otherwise "". */
    static String answeredHeader(NginxScope scope, String argument) {
        return scope.all("auth_request_set").stream()
                .filter(set -> scope.isOn("auth_request")
                        && set.arg(0).equals(argument)
                        && set.arg(1).matches("\\$upstream_http_\\w+"))
                .map(set -> NginxVariables.headerName(set.arg(1).substring("$upstream_http_".length())))
                .findFirst()
                .orElse("");
    }

    /** Whether a header is passed on from the authentication service under its own name. */
    static boolean isCopied(NginxScope scope, Directive header) {
        return answeredHeader(scope, header.arg(1)).equalsIgnoreCase(header.arg(0));
    }

    /** Refuses the limits and protective headers of a location whose files a route serves with another's settings. */
    static void refuseSkipped(RouteDraft draft, NginxScope skipped, NginxScope applied) {
        refuseSkippedLimits(draft, skipped, applied);
        refuseMissing(draft, skipped.all("limit_rate"), applied.all("limit_rate"));
        if (!draft.flow().isPage(skipped)) {
            refuseMissing(draft, ResponseEdits.protectiveHeaders(skipped), ResponseEdits.protectiveHeaders(applied));
        }
    }

    private static void refuseSkippedLimits(RouteDraft draft, NginxScope skipped, NginxScope applied) {
        for (String name : List.of("limit_req", "limit_conn")) {
            if (applied.all(name).isEmpty()
                    && draft.flow().admissions.stream()
                            .allMatch(each -> each.scope().all(name).isEmpty())) {
                refuseMissing(draft, skipped.all(name), List.of());
            }
        }
    }

    static void refuseMissing(RouteDraft draft, List<Directive> wanted, List<Directive> applied) {
        wanted.stream()
                .filter(each -> applied.stream().noneMatch(other -> other.args().equals(each.args())))
                .forEach(
                        each -> draft.refuse(
                                each,
                                "requests also pass another location, and their route has that one's settings; repeat this line there"));
    }
}
