package io.millrace.proxy.traffic.route;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.millrace.proxy.config.ListenerConfig;
import io.millrace.proxy.config.Samples;
import io.millrace.proxy.node.RouteTables;
import io.millrace.proxy.testing.RequestHeads;
import io.millrace.proxy.traffic.policy.FilePresence;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A guard covers what its author meant. In the tables, a route is its match, then {@code >}, then its keys. An outcome is
 * 400, 404, or the index of the route followed by those whose guards apply too.
 */
final class GuardCoverTest {
    private static final String FILE_ORDER = "route-order: file";

    static RouteTable<Integer> table(String listenerKeys, String routes) {
        String list = Stream.of(routes.split(" & ", -1))
                .map(route -> route.split(">", 2))
                .map(parts -> "{ match: { " + parts[0] + " }, " + parts[1] + " }")
                .collect(Collectors.joining(", "));
        String yaml = """
                pools: [ { name: p, endpoints: a:1 }, { name: q, endpoints: b:1 } ]
                listeners: [ { name: l, bind: 80, protocol: http, routes: [ %s ], %s } ]
                """.formatted(list, listenerKeys)
                .replace("DENY", "respond: { status: 403 }")
                .replace("ALLOW", "pool: p, access: { allow: 10.0.0.0/8 }")
                .replace("LIMIT", "pool: p, rate-limit: { rate: 1/s }")
                .replace("ASK", "pool: p, auth: { forward: { pool: q } }")
                .replace("BASIC", "auth: { basic: { users: 'sample:$apr1$sample$A47mHn0dG9JsQkFD40wEG/' } }")
                .replace("OPEN", "pool: p");
        ListenerConfig listener =
                Samples.valid(yaml, Map.of()).config().listeners().get(0);
        return RouteTables.of(listener, FilePresence.BLOCKING, listener.routes()::indexOf);
    }

    /** The request is a path, or a method and a path, for the host a.test over http. */
    private static String outcome(RouteTable<Integer> table, String request) {
        return outcome(table, RequestHeads.of(request.startsWith("/") ? "GET " + request : request, "a.test"));
    }

    static String outcome(RouteTable<Integer> table, RequestHead head) {
        RouteRequest request = new RouteRequest().set(head);
        Route<Integer> route = table.route(request);
        OtherReadings<Integer> others = table.otherReadingsOrNull(request, route);
        if (others != null && others.refused()) {
            return "400";
        }
        return route == null
                ? "404"
                : route.target()
                        + Stream.ofNullable(others)
                                .flatMap(found -> found.guards().stream())
                                .map(guard -> "+" + guard.target())
                                .sorted()
                                .collect(Collectors.joining());
    }

    @ParameterizedTest(name = "{0} : {1}")
    @CsvSource(delimiterString = " : ", quoteCharacter = '`', textBlock = """
            path: /admin > ALLOW & > OPEN                            : /ADMIN/users   : 1+0
            path: /Admin > ALLOW & > pool: q                         : /admin         : 1+0
            path: /admin > ALLOW & > OPEN                            : /ADMINISTRATOR : 1
            path: /admin > ALLOW                                     : /ADMIN         : 404
            path: =/metrics > DENY & > OPEN                          : /metrics/      : 1+0
            path: =/metrics/ > LIMIT & > OPEN                        : /Metrics       : 1+0
            path: =/metrics > DENY & > OPEN                          : /metrics/x     : 1
            path: =/metrics > DENY & path: /metrics > OPEN           : /metrics/      : 1+0
            path: /admin > ALLOW & > OPEN                            : //ADMIN        : 400
            path: /admin > ALLOW & > OPEN                            : /ADMIN;x       : 400
            path: /admin > ALLOW & > OPEN                            : /%2541dmin     : 400
            path: =/metrics > DENY & > OPEN                          : /metrics//     : 400
            path: /a%40b > ALLOW & > OPEN                            : /A@b           : 1+0
            path: /admin > ALLOW & > OPEN, access: off               : /ADMIN         : 1+0
            path: /admin > ALLOW & > OPEN, BASIC                     : /ADMIN         : 1+0
            path: /admin > ALLOW & > ALLOW                           : /ADMIN         : 1
            path: /admin > ASK & > OPEN                              : /ADMIN         : 400
            path: /admin > ASK & > ASK                               : /ADMIN         : 1
            path: /admin > ALLOW & > redirect: { scheme: https }     : /ADMIN         : 1
            path: /admin, method: PUT > DENY & > OPEN                : /ADMIN         : 1
            path: /admin, method: PUT > DENY & > OPEN                : PUT /ADMIN     : 1+0
            path: /admin > ALLOW & path: /Admin > OPEN & > OPEN      : /Admin/x       : 1
            path: /Admin > OPEN & path: /admin > ALLOW & > OPEN      : /Admin/x       : 0
            path: /admin > ALLOW & path: /Admin > OPEN & > OPEN      : /ADMIN/x       : 2+0
            path: =/m > DENY & path: =/m/ > OPEN                     : /m/            : 1
            path: /Assets > OPEN & > ALLOW                           : /Assets/a      : 0
            path: /Assets > OPEN & > ALLOW                           : /assets/a      : 1
            path: =/login > OPEN & > ALLOW                           : /login         : 0
            path: =/login > OPEN & > ALLOW                           : /login/        : 1
            path-regex: '\\.php$' > DENY & > OPEN                     : /a.PHP/        : 1+0
            path-regex: '^/Admin/' > DENY & > OPEN                   : /admin         : 1+0
            path-regex: '^/admin/' > DENY & > OPEN                   : /administrator : 1
            path-regex: '(?-i)^/admin' > DENY & > OPEN               : /ADMIN         : 1
            path-regex: '[A-Z]' > DENY & > OPEN                      : /lower         : 1
            path-regex: '(?is)/$' > DENY & > OPEN                    : /file          : 1
            path-regex: '/$' > DENY & > OPEN                         : /file          : 1
            not: { path: /admin } > OPEN & > DENY                    : /ADMIN         : 0+1
            not: { path: '/admin*' } > OPEN & > DENY                 : /admin/users   : 0+1
            not: { path: /admin } > OPEN & > DENY                    : /other         : 0
            not: { path: =/a } > OPEN & path: =/a > ALLOW & > OPEN   : /a/            : 0+1
            not: { path: =/a } > OPEN & path: =/a > ALLOW & > OPEN   : /b             : 0
            not: { path: /a } > OPEN & path: /a > ALLOW              : /A/x           : 0+1
            not: { path: /public } > DENY & > OPEN                   : /PUBLIC        : 0
            """)
    void caseAndAFinalSlashLeadAroundNoGuard(String routes, String request, String outcome) {
        assertInEveryOrderAndForm(routes, request, outcome);
    }

    @ParameterizedTest(name = "{0} : {1}")
    @CsvSource(delimiterString = " : ", quoteCharacter = '`', textBlock = """
            path: '/admin*' > ALLOW & > OPEN                            : /admin/users   : 0
            path: '/admin*' > ALLOW & > OPEN                            : /administrator : 0
            path: '/admin*' > ALLOW & > OPEN                            : /admin         : 0
            path: '/admin*' > ALLOW & > OPEN                            : /admi          : 1
            path: '/admin*' > ALLOW & > OPEN                            : /ADMINs        : 1+0
            path: '/admin*' > ALLOW & > OPEN                            : /%2561dmins    : 400
            path: /admin/login > OPEN & path: '/admin*' > ALLOW         : /admin/login   : 0
            path: '/*.php' > DENY & > OPEN                              : /a/b.php/c     : 0
            path: '/*.php' > DENY & > OPEN                              : /a.phps        : 1
            path: '/*.php' > DENY & path: /app > OPEN                   : /app/a.css     : 1
            path: [ /b, '/a/*/c' ] > DENY & > OPEN                      : /a/x/y/c/d     : 0
            path: [ /b, '/a/*/c' ] > DENY & > OPEN                      : /a/c           : 1
            path: [ /b, '/a/*/c' ] > DENY & > OPEN                      : /b/c           : 0
            path: '=/a/*.txt' > DENY & > OPEN                           : /a/b.txt       : 0
            path: '=/a/*.txt' > DENY & > OPEN                           : /a/b.txt/c     : 1
            path: '/api/*' > DENY & path: /api > OPEN                   : /api/a         : 0
            path: '/a*', method: PUT > DENY & > OPEN                    : /ab            : 1
            path: /a%2A > DENY & > OPEN                                 : /ab            : 1
            path: /a%2A > DENY & > OPEN                                 : /a%2A          : 0
            path: '/public*' > OPEN & > DENY                            : /public/a      : 1
            """)
    void anAsteriskInAProtectedPathStandsForAnyText(String routes, String request, String outcome) {
        assertInEveryOrderAndForm(routes, request, outcome);
    }

    @ParameterizedTest(name = "{0} : {1}")
    @CsvSource(delimiterString = " : ", quoteCharacter = '`', textBlock = """
            path: /public > OPEN                                     : /public/..%2fprivate       : 400
            path: /public > OPEN                                     : /public/%252e%252E/private : 400
            path: /public > OPEN                                     : /public/a\\..\\..\\private    : 400
            path: /public > OPEN                                     : /public/..;/private        : 400
            path: /public > OPEN                                     : /public/a%2Fb              : 0
            path: /public > OPEN                                     : /public/a..b/..c/.../%2e   : 0
            path: /public > OPEN                                     : /public/a/../b             : 0
            path: /public > OPEN                                     : /public/a?b=/../..         : 0
            path: /public > OPEN & > OPEN                            : /public/..;/private        : 0
            path: /public > OPEN & > pool: q                         : /public/..;/private        : 400
            path: /public > OPEN & > static: .                       : /public/..;/private        : 400
            path: /public > split: [ { pool: p }, { pool: q } ] & > OPEN : /public/..;/private    : 400
            path: /public > static: . & > OPEN                       : /public/..;/private        : 0
            """)
    void dotsLeadToNoOtherPartOfAPool(String routes, String request, String outcome) {
        assertInEveryOrderAndForm(routes, request, outcome);
    }

    private static void assertInEveryOrderAndForm(String routes, String request, String outcome) {
        for (String order : List.of("specific", "file")) {
            for (String form : List.of("normalized", "raw", "decoded")) {
                String keys = "route-order: " + order + ", path-form: " + form;
                // A form that decodes or merges slashes leads some of these requests straight to the guard, or nowhere.
                List<String> allowed = outcome.equals("400") && form.equals("decoded")
                        ? List.of("400", "404", "1+0")
                        : List.of(outcome);
                assertThat(outcome(table(keys, routes), request)).as(keys).isIn(allowed);
            }
        }
    }

    @ParameterizedTest(name = "{0} : {1}")
    @CsvSource(delimiterString = " : ", quoteCharacter = '`', textBlock = """
            path: /admin > ALLOW & path-regex: '[.]pdf$' > OPEN                     : /admin/a.pdf   : 1+0
            path: /admin > ALLOW & path-regex: '[.]pdf$' > OPEN                     : /ADMIN/a.pdf   : 1+0
            path: /admin > ALLOW & path-regex: '[.]pdf$' > OPEN                     : //admin/a.pdf  : 400
            path: /admin > ALLOW & path-regex: '[.]pdf$' > OPEN                     : /admin/a%20.pdf : 1+0
            path: /admin > ALLOW & path-regex: '[.]pdf$' > OPEN                     : /other/a.pdf   : 1
            path: /admin > ASK & host: a.test > split: [ { pool: p } ]              : /admin         : 1+0
            path: /admin > DENY & host: '*.test' > static: .                        : /admin         : 1+0
            path: /admin > DENY & scheme: http > OPEN                               : /admin         : 1+0
            host: a.test > ALLOW & scheme: http > OPEN                              : /              : 1+0
            method: DELETE > DENY & path: /api > OPEN                               : DELETE /api    : 1+0
            not: { source: 10.0.0.0/8 } > DENY & path: /api > OPEN                  : /api           : 1+0
            path: '/*.php' > DENY & path: /app > OPEN                               : /app/a.php     : 1+0
            path-regex: '\\.php$' > OPEN & path-regex: '^/up/.*\\.php$' > DENY        : /up/a.php      : 0+1
            path: /a > ALLOW & path-regex: '^/a/pub|pdf$|^/a/x' > OPEN              : /a/b.pdf       : 1+0
            path: /x > ALLOW & path-regex: '^/[^/]+/.*pdf$' > OPEN                  : /x/b.pdf       : 1+0
            path: /a > ALLOW & host: a.test > LIMIT                                 : /a             : 1+0
            path: /a > ALLOW & host: a.test > OPEN, access: { deny: 192.0.2.1 }     : /a             : 1+0
            path: /a > ALLOW & host: a.test > OPEN, auth: off                       : /a             : 1+0
            path: /a > ALLOW & path: /a/b > pool: q & path-regex: pdf$ > OPEN       : /a/b/c.pdf     : 2+0
            path: /a > ALLOW & path: /a/b > OPEN & path-regex: pdf$ > OPEN          : /a/b/c.pdf     : 2
            path: /a > ALLOW & path: /a/b > ASK & path-regex: pdf$ > OPEN           : /a/b/c.pdf     : 2+1
            path: /admin > ALLOW & path: /admin/login > OPEN                        : /admin/login   : 1
            path: /admin > ALLOW & path: /admin, method: OPTIONS > OPEN             : OPTIONS /admin : 1
            path: /admin > ALLOW & path-regex: '^/admin/.*\\.(css|js)$' > OPEN       : /admin/a.js    : 1
            path: /admin > DENY & host: a.test, path: /admin > OPEN                 : /admin         : 1
            path-regex: '^/\\.well-known/' > OPEN & path-regex: '/\\.' > DENY         : /.well-known/a : 0
            method: POST > ASK & path: =/hook > OPEN                                : POST /hook     : 1
            > DENY & scheme: http > OPEN                                            : /              : 1
            > ASK & path-regex: pdf$ > OPEN                                         : /a.pdf         : 1
            path: /a > ALLOW & host: a.test > pool: q                               : /a             : 1
            path: /a > DENY & host: a.test > respond: {}                            : /a             : 1
            path: /a > DENY & host: a.test > ALLOW                                  : /a             : 1
            path: /a > ALLOW & host: a.test > ASK                                   : /a             : 1
            path: /a > LIMIT & host: a.test > OPEN, rate-limit: { rate: 9/s }       : /a             : 1
            path: /a > LIMIT & host: a.test > OPEN, rate-limit: off                 : /a             : 1
            path: /a > ASK & host: a.test > OPEN, auth: off                         : /a             : 1
            path: /a > ALLOW & host: a.test > OPEN, access: off                     : /a             : 1
            path: /a > DENY & host: a.test > OPEN, access: off                      : /a             : 1
            path: /a > ALLOW & host: a.test, not: { path: /a } > OPEN, access: off & > OPEN : /A     : 1+0
            """)
    void aRouteThatOverlapsAProtectedOneRunsItsGuards(String routes, String request, String outcome) {
        for (String form : List.of("normalized", "raw")) {
            assertThat(outcome(table("path-form: " + form, routes), request))
                    .as(form)
                    .isEqualTo(outcome);
        }
    }

    @ParameterizedTest(name = "{0} : {1}")
    @CsvSource(delimiterString = " : ", quoteCharacter = '`', textBlock = """
            path-suffix: .pdf > OPEN & path: /admin > DENY                      : /admin/a.pdf : 0
            path-prefix: /admin/ > DENY & > OPEN                                : /Admin       : 1+0
            path-suffix: .php > DENY & > OPEN                                   : /a.PHP/      : 1+0
            path-suffix: / > DENY & > OPEN                                      : /file        : 1
            path-prefix: '/a*', path-suffix: '*.b', path-regex: c > DENY & > OPEN : /ac.b      : 0
            path-prefix: '/a*', path-suffix: '*.b', path-regex: c > DENY & > OPEN : /ad.b      : 1
            path: '/a*', ignore-case: true > DENY & > OPEN                      : /Ab          : 0
            path: /admin > DENY & path: /admin, ignore-case: true > OPEN        : /ADMIN       : 1+0
            path: /admin > DENY & path: /Admin, ignore-case: true > OPEN        : /ADMIN       : 1+0
            host-regex: ^b, path: /admin > DENY & > OPEN                        : /ADMIN       : 1
            not: { path: /a } > OPEN & path: /a > ALLOW & path: /A > OPEN : /A : 0
            not: { path: =/a } > OPEN & not: { path: =/a } > DENY & > OPEN : /a/ : 0
            not: { path: =/a } > OPEN & > pool: q & > DENY : /a/ : 0
            not: { path: =/a } > OPEN & path-suffix: / > respond: {} & path: =/a > ALLOW : /a/ : 0+2
            not: { path: /a, method: GET } > OPEN & path: /a, method: GET > ALLOW : HEAD /a : 0+1
            """)
    void inFileOrderOnlyAnEarlierGuardCoversARequest(String routes, String request, String outcome) {
        assertThat(outcome(table(FILE_ORDER, routes), request)).isEqualTo(outcome);
    }

    @ParameterizedTest
    @CsvSource({"/ADMIN, 1+0", "/other, 1"})
    void aRouteWithoutTheListenersGuardTakesNoSpellingOfOneWithIt(String request, String outcome) {
        assertThat(outcome(table("BASIC", "path: /admin > OPEN & > OPEN, auth: off"), request))
                .isEqualTo(outcome);
    }

    @ParameterizedTest(name = "{0} : {1}")
    @CsvSource(delimiterString = " : ", quoteCharacter = '`', textBlock = """
            path: /a.html > DENY & > static: .                                          : /A   : true
            path: '/*.html' > DENY & > static: .                                        : /a   : true
            path: /a.html > DENY & path-regex: html$ > static: . & > static: .          : /a   : true
            path: /a.html > DENY & path-regex: html$ > static: ., access: off & > static: . : /a : false
            path: /d > static: ., access: { allow: 10.0.0.0/8 } & > static: .           : /D/a : false
            """)
    void aFileKeepsTheGuardsThatCoverItsOwnPath(String routes, String path, boolean guarded) {
        RouteRequest request = new RouteRequest().set(RequestHeads.of("GET " + path, "a.test"));

        assertThat(table("", routes).isGuarded(new OwnPath(OwnPath.Kind.SUFFIX, ".html"), request))
                .isEqualTo(guarded);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/Shop/Cart/", "/admin/login", "/admin/users", "/a.css", "/"})
    void anOrdinaryRequestAllocatesNothingBeyondItsLookup(String path) {
        RouteTable<Integer> table = table(
                "",
                "path: /admin > ALLOW & path: /admin/login > OPEN & path: '/x*y' > DENY & method: PUT > DENY"
                        + " & path-regex: '\\.(php|cgi)$' > DENY & not: { path: /z } > OPEN");
        assertAllocatesNothing(table, path);
        assertAllocatesNothing(table("", "path: /a > OPEN & > pool: q"), path + "%20.%2F");
    }

    private static void assertAllocatesNothing(RouteTable<Integer> table, String path) {
        RequestHead head = RequestHeads.of("GET " + path, "a.test");
        RouteRequest request = new RouteRequest().set(head);
        Route<Integer> route = table.route(request);
        assertThat(table.otherReadingsOrNull(request, route)).isNull();

        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < 10_000; i++) {
            table.otherReadingsOrNull(request.set(head), route);
        }
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(10_000);
    }
}
