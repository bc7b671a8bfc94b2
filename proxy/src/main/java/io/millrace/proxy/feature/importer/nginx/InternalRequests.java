package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Reports the settings of the locations that nginx requests itself. Such a location has no route of its own for those
 * requests, so only its target is translated.
 */
@NullMarked
final class InternalRequests {

    /** What {@code auth.forward} and its pool take over, and what only shapes a response that no client gets. */
    private static final Pattern FINE_FOR_AUTH = Pattern.compile("""
            (proxy|grpc)_(set_header|(connect|read)_timeout|(hide|pass)_header)\\s.*
            | proxy_(http_version|bind|redirect|cookie_\\w+|\\w*buffering|max_temp_file_size|pass_request_body)\\s.*
            | proxy_(method\\sGET|pass_request_headers\\son|(cache|intercept_errors)\\soff|ignore_headers\\s.*)
            """, Pattern.COMMENTS | Pattern.DOTALL);

    /** nginx adds these only to a success or a redirect. */
    private static final Pattern NOT_ON_ERRORS =
            Pattern.compile("expires .*|add_header (?!.* always$).*", Pattern.DOTALL);

    private InternalRequests() {}

    /** For the location of an {@code auth_request}. */
    static void checkAuth(RouteDraft draft, NginxScope location, ProxyTarget target) {
        location.inheritedNames().stream()
                .filter(name -> name.startsWith(target.module() + "_"))
                .flatMap(name -> location.peek(name).stream())
                .filter(setting -> WithoutEffect.appliesInternally(setting, location, target.module()))
                .filter(setting -> !FINE_FOR_AUTH.matcher(setting.text()).matches())
                .filter(setting -> !setting.name().equals("proxy_intercept_errors")
                        || !location.peek("error_page").isEmpty())
                .forEach(setting -> draft.context().out().missed(setting, "for the requests of auth_request"));
    }

    /** For the location of an error page. */
    static void checkErrorPage(RouteDraft draft, NginxScope location) {
        Predicate<Directive> applies =
                setting -> !NOT_ON_ERRORS.matcher(setting.text()).matches();
        RouteGuards.refuseMissing(
                draft,
                ResponseEdits.protectiveHeaders(location).stream()
                        .filter(applies)
                        .toList(),
                ResponseEdits.protectiveHeaders(draft.scope()));
        report(draft, location, applies, "error_page");
    }

    /** For a location whose response is a success or a redirect. {@code cause} leads there. */
    static void checkResponse(RouteDraft draft, NginxScope location, String cause) {
        report(draft, location, setting -> true, cause);
    }

    /** The response gets the settings of the route, so only the others are lost. */
    private static void report(RouteDraft draft, NginxScope location, Predicate<Directive> applies, String cause) {
        location.inheritedNames().stream()
                .filter(name -> !location.peek(name).equals(draft.scope().peek(name)))
                .flatMap(name -> location.peek(name).stream())
                .filter(applies)
                .filter(setting -> WithoutEffect.appliesInternally(setting, location, ""))
                .filter(setting -> draft.scope().peek(setting.name()).stream()
                        .noneMatch(own -> own.args().equals(setting.args())))
                .forEach(setting -> draft.context().out().missed(setting, "where " + cause + " leads to its location"));
    }
}
