package io.millrace.proxy.config.schema;

import static io.millrace.proxy.config.ConfigReaderTest.invalid;
import static io.millrace.proxy.config.Samples.file;
import static io.millrace.proxy.config.Samples.warnings;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Samples;
import io.millrace.proxy.config.Samples.Place;
import io.millrace.proxy.config.spec.ReferenceTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What users bring from HAProxy and nginx gets a message that names the Millrace way. */
final class ForeignHabitsTest {

    private static String route(String keys) {
        return "pools: { name: p, endpoints: a:1 }\nlisteners: { name: l, bind: 80, protocol: http, routes: [ { " + keys
                + " } ] }";
    }

    private static String header(String value) {
        return route("pool: p, request-headers: { set: { A: '" + value + "' } }");
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            POOL     | balance: source                            | balance: maglev with hash: { on: source }
            POOL     | balance: ip_hash                           | balance: maglev with hash: { on: source }
            POOL     | balance: hdr(Host)                         | hash: { on: { header: NAME } }
            POOL     | endpoints: [ { address: a:1, backup: true } ] | in a zone with role: backup
            POOL     | endpoints: [ { address: a:1, max_conns: 9 } ] | limits: { per-endpoint: N } on the pool
            POOL     | health-check: true                         | or type: http with a path
            POOL     | timeouts: { tunnel-idle: 0s }              | write off to disable it
            LISTENER | max-body: 0                                | write off to disable it
            LISTENER | max-connections: 0                         | write auto to let Millrace choose
            LISTENER | client_max_body_size: 1m                   | write max-body
            LISTENER | retries: 3                                 | write retries: { count: N }
            LISTENER | access-log: { to: a, format: $remote_addr } | for nginx's $remote_addr, write %{client}
            LISTENER | access-log: { to: a, format: "%ci" }       | for HAProxy's %ci, write %{client}
            ROOT     | backends: []                               | write pools
            """)
    void areRefusedWithAdviceInPlaceOfAGuess(Place place, String written, String advice) {
        assertThat(invalid(file(place, written)))
                .singleElement()
                .asString()
                .endsWith(advice)
                .doesNotContain("did you mean");
    }

    @Test
    void getTheSameAdviceInRoutesAndZones() {
        assertThat(invalid(route("pool: p, gzip: on")))
                .singleElement()
                .asString()
                .endsWith("write compression: on");
        assertThat(invalid(route("redirect: { location: 'https://$host$request_uri' }")))
                .singleElement()
                .asString()
                .endsWith("for nginx's $host, write %{host}; for nginx's $request_uri, write %{target}");
        assertThat(invalid(route("pool: p")
                        .replace("endpoints: a:1", "zones: { name: z, endpoints: { address: a:1, down: true } }")))
                .singleElement()
                .asString()
                .endsWith("write state: maintenance");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/dev/log", "syslog", "STDOUT", "stderr", "unix:/dev/log", "syslog:server=10.0.0.1"})
    void inALogDestinationAreWarnedOf(String to) {
        assertThat(warnings(file(Place.LISTENER, "access-log: { to: '" + to + "' }")))
                .singleElement()
                .asString()
                .contains("is taken for the name of a file", "syslog+unix:///PATH");
    }

    @Test
    void areListedForKeysThatExist() {
        String reference = ReferenceTable.markdown().replace("[]", "");

        assertThat(ForeignHabits.ALL)
                .filteredOn(habit -> !habit.path().isEmpty())
                .allSatisfy(habit -> assertThat(reference).contains("| `" + habit.path() + "` |"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            $remote_addr               | for nginx's $remote_addr, write %{client}
            %[src]                     | for HAProxy's %[src], write %{client}
            %ci:%cp                    | write %{client}; for HAProxy's %cp, write %{client_port}
            for=$remote_addr;by=me     | write %{client}
            $http_x_tenant             | write %{header.x-tenant}
            %[req.hdr(X-Tenant),lower] | write %{header.x-tenant}
            $proxy_add_x_forwarded_for | Millrace sends X-Forwarded-For itself
            $scheme                    | write %{scheme}
            $cookie_session            | no variable for nginx's $cookie_session
            %[str(hunter2),base64]     | %[...] is not evaluated
            $my_hunter2                | looks like an nginx variable
            Bearer $HUNTER2            | write ${NAME}
            """)
    void inAHeaderValueAreWarnedOfWithoutShowingTheValue(String value, String advice) {
        assertThat(warnings(header(value)))
                .singleElement()
                .asString()
                .contains("request-headers.set.A: used as plain text", advice)
                .doesNotContainIgnoringCase("hunter2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "%{client}",
                "$5",
                "100%",
                "pa$$word",
                "$2y$10$hostile",
                "/a?$filter=x&$top=1",
                "a%20b%C3%A9",
                "%%[src]"
            })
    void areNotSeenInOrdinaryValues(String value) {
        assertThat(warnings(header(value))).isEmpty();
    }

    @Test
    void areNotSoughtInTheValueOfAnEnvironmentVariable() {
        assertThat(Samples.valid(header("${TOKEN}"), Map.of("TOKEN", "$http_secret"))
                        .warnings())
                .isEmpty();
    }

    @Test
    void areWarnedOfWhereverTextIsSent() {
        List<String> files = List.of(
                route("pool: p, response-headers: [ { add: { A: $host } } ]"),
                route("respond: { headers: { A: $host } }"),
                route("respond: { body: $host }"),
                route("redirect: { location: 'https://a.test/$request_uri' }"),
                route("redirect: { prefix: /a$uri }"),
                route("pool: p, rewrite: { prefix: /a$uri }"),
                file(Place.LISTENER, "access-log: { to: a, format: '%{client} $status' }"),
                file(Place.POOL, "health-check: { type: http, fields: { A: $host } }"));

        assertThat(files)
                .allSatisfy(file ->
                        assertThat(warnings(file)).singleElement().asString().contains("plain text"));
        assertThat(warnings(route("respond: { body: '" + "var $status = $(x); ".repeat(5) + "' }")))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            503.http | HTTP/1.0 503 Service Unavailable~Content-Type: text/html~~<p>down |
            503.html | HTTP/1.1 503~~down                                               |
            503.http | <p>down                                                          | the extension sets the media type
            503.html | HTTP/2 is down                                                   |
            """)
    void inAnErrorPageAreWarnedOfOnce(String name, String content, String warning, @TempDir Path directory)
            throws IOException {
        Path page = Files.writeString(directory.resolve(name), content.replace("~", "\r\n"));

        assertThat(warnings(route("pool: p, error-pages: { 502: '" + page + "', 503: '" + page + "' }")))
                .hasSize(warning == null ? 0 : 1)
                .allSatisfy(message -> assertThat(message).contains(name, warning));
    }
}
