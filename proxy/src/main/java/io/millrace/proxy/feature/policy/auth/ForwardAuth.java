package io.millrace.proxy.feature.policy.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import io.millrace.proxy.backend.pool.PoolRef;
import io.millrace.proxy.config.LoginHeadersConfig;
import io.millrace.proxy.config.Priority;
import io.millrace.proxy.stats.outcome.Outcome;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.policy.Decision;
import io.millrace.proxy.traffic.policy.Escaping;
import io.millrace.proxy.traffic.policy.Forward;
import io.millrace.proxy.traffic.policy.Forwarding;
import io.millrace.proxy.traffic.policy.LocalResponse;
import io.millrace.proxy.traffic.policy.PolicyCounter;
import io.millrace.proxy.traffic.policy.PolicyScope;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestFilter;
import io.millrace.proxy.traffic.policy.RoutePlan;
import io.millrace.proxy.traffic.policy.RouteTimeouts;
import io.millrace.proxy.traffic.policy.SubrequestResponse;
import io.millrace.proxy.traffic.policy.Template;
import io.millrace.proxy.traffic.wire.HeaderName;
import java.net.URLEncoder;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/** Asks an authentication service about each request. Only a complete 2xx response lets the request pass. */
@NullMarked
final class ForwardAuth implements RequestFilter {
    private static final HeaderName SET_COOKIE = HeaderName.of("Set-Cookie");
    private static final LocalResponse OVERLOADED = LocalResponse.error(503, "the authentication service is overloaded")
            .header("Retry-After", "1")
            .failure("auth_overloaded")
            .outcome(Outcome.SHED)
            .build();

    private static final LocalResponse UNSAFE_PATH = LocalResponse.error(400, "the path cannot be authenticated safely")
            .failure("unsafe_path")
            .build();

    /** Where Authelia, oauth2-proxy and others name the user. */
    private static final List<String> USER_HEADERS = List.of("Remote-User", "X-Auth-Request-User", "X-Forwarded-User");

    private final AuthConfig.Forward config;
    private final Map<Priority, RoutePlan> service = new EnumMap<>(Priority.class);
    private final List<AuthRequest.Header> headers;
    private final boolean needsRecord;
    private final List<HeaderName> copied;
    private final List<HeaderName> hiddenFromService;
    private final PolicyCounter allowed;
    private final PolicyCounter denied;
    private final PolicyCounter failed;

    ForwardAuth(AuthConfig.Forward config, PoolRef pool, String listener, PolicyScope scope) {
        this.config = config;
        Tally tally = new Tally();
        for (Priority priority : Priority.values()) {
            Forwarding forwarding = Forwarding.of(RouteTimeouts.INHERITED, priority);
            service.put(priority, new RoutePlan("auth", tally, List.of(), 0, new Forward(pool), forwarding, List.of()));
        }
        headers = config.headers().stream()
                .map(header -> new AuthRequest.Header(
                        HeaderName.of(header.getKey().replace("*", "")),
                        header.getKey().endsWith("*"),
                        Template.of(header.getValue(), listener, Escaping.NONE)))
                .toList();
        needsRecord = config.headers().stream().anyMatch(header -> Template.needsRecord(header.getValue()));
        copied = config.copyHeaders().stream().map(HeaderName::of).toList();
        // The service verifies credentials. It might believe or echo any other copied header.
        hiddenFromService = config.copyHeaders().stream()
                .filter(name -> !LoginHeadersConfig.isCredential(name))
                .map(HeaderName::of)
                .toList();
        allowed = scope.counter("auth", "allowed");
        denied = scope.counter("auth", "denied");
        failed = scope.counter("auth", "error");
    }

    /** The filter for a route that is exempt: its clients must not pass off the headers as the service's. */
    static RequestFilter exempt(AuthConfig.Forward config) {
        List<HeaderName> copied =
                config.copyHeaders().stream().map(HeaderName::of).toList();
        return request -> {
            copied.forEach(request::removeHeader);
            return Decision.CONTINUE;
        };
    }

    @Override
    public boolean needsRecord() {
        return needsRecord;
    }

    @Override
    public Decision apply(Request request) {
        String path = AuthTarget.of(config.path(), request);
        if (path == null) {
            request.record(denied);
            return UNSAFE_PATH;
        }
        hiddenFromService.forEach(request::removeHeader);
        String head = AuthRequest.head(request, config, path, headers);
        copied.forEach(request::removeHeader);
        return request.subrequest(
                requireNonNull(service.get(request.plan().forwarding().priority())),
                head,
                config.timeout().toNanos(),
                this::decide);
    }

    private Decision decide(Request request, SubrequestResponse response) {
        if (response.shed()) {
            request.record(failed, "overloaded");
            return OVERLOADED;
        }
        if (response.failed() || response.status() > 599) {
            request.record(failed, "service_failed");
            return LocalResponse.error(response.failed() ? response.status() : 502, "authentication service failed")
                    .failure("auth_failed")
                    .build();
        }
        if (response.status() < 300) {
            allow(request, response);
            return Decision.CONTINUE;
        }
        boolean error = response.status() >= 500;
        request.record(error ? failed : denied, "service_" + response.status());
        String signIn = response.status() == 401 ? config.signIn() : null;
        return (signIn == null ? passOn(response) : redirect(request, signIn, response))
                .failure(error ? "auth_failed" : "auth_denied")
                .build();
    }

    private void allow(Request request, SubrequestResponse response) {
        request.record(allowed);
        request.markAuthenticated();
        for (HeaderName name : copied) {
            response.values(name.toString()).forEach(value -> request.addHeader(name, value));
        }
        // A service that has refreshed the session sets a new cookie.
        response.values(SET_COOKIE.toString()).forEach(request::addResponseCookie);
        USER_HEADERS.stream()
                .flatMap(name -> response.values(name).stream())
                .findFirst()
                .ifPresent(request::setUser);
    }

    private static LocalResponse.Builder passOn(SubrequestResponse response) {
        LocalResponse.Builder builder = LocalResponse.status(response.status());
        response.headers().stream()
                .filter(header -> !response.body().isEmpty() || !header.name().equalsIgnoreCase("Content-Encoding"))
                .forEach(header -> builder.header(header.name(), header.value()));
        return builder.body(response.body().getBytes(ISO_8859_1));
    }

    private LocalResponse.Builder redirect(Request request, String signIn, SubrequestResponse response) {
        // oauth2-proxy accepts a whole URL only for domains on its allow list.
        boolean sameHost = signIn.startsWith("/") && !signIn.startsWith("//");
        String original = switch (config.signInReturn()) {
            case AUTO -> sameHost ? AuthRequest.originalPath(request) : AuthRequest.originalUrl(request);
            case URL -> AuthRequest.originalUrl(request);
            case PATH -> AuthRequest.originalPath(request);
            case NONE -> null;
        };
        String location = original == null
                ? signIn
                : signIn + (signIn.contains("?") ? "&" : "?") + config.signInParameter() + "="
                        + URLEncoder.encode(original, ISO_8859_1);
        LocalResponse.Builder builder =
                LocalResponse.status(302).header("Location", location).header("Cache-Control", "no-store");
        response.values(SET_COOKIE.toString()).forEach(cookie -> builder.header(SET_COOKIE.toString(), cookie));
        return builder;
    }
}
