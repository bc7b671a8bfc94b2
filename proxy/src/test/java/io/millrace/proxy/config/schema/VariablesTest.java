package io.millrace.proxy.config.schema;

import static io.millrace.proxy.config.Samples.file;
import static io.millrace.proxy.config.Samples.problems;
import static io.millrace.proxy.config.Samples.valid;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.probe.Probe;
import io.millrace.proxy.config.Samples;
import io.millrace.proxy.config.Samples.Place;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.ObjectMapper;

/** Where {@code ${...}} expands, where it does not, and what errors and the admin API reveal. */
final class VariablesTest {
    private static final Map<String, String> ENVIRONMENT = Map.of(
            "PORT", "8080",
            "HOST", "db.example",
            "N", "3\n",
            "EMPTY", "",
            "DIR", "/var/log",
            "TOKEN", "s3cret",
            "URL", "postgres://user:s3cret@db:5432/app",
            "YAML", "[ a:80, b:80 ]",
            "INDIRECT", "${PORT}");

    @ParameterizedTest(name = "{1}")
    @CsvSource(delimiter = '|', textBlock = """
            LISTENER | bind: ${PORT}                          | bind: 0.0.0.0:8080
            LISTENER | bind: ":${PORT:-80}"                   | bind: 0.0.0.0:8080
            LISTENER | bind: ":${UNSET:-81}"                  | bind: 0.0.0.0:81
            LISTENER | bind: ":${EMPTY:-81}"                  | bind: 0.0.0.0:81
            LISTENER | bind: ":81${EMPTY-0}"                  | bind: 0.0.0.0:81
            LISTENER | bind: ":${UNSET:-${PORT}}"             | bind: 0.0.0.0:8080
            LISTENER | bind: ":${PORT:-${UNSET}}"             | bind: 0.0.0.0:8080
            LISTENER | bind: ":${PORT:?set it}"               | bind: 0.0.0.0:8080
            LISTENER | name: web-${PORT}                      | name: web-8080
            LISTENER | max-connections: ${N}                  | max-connections: 3
            LISTENER | protocol: ${UNSET:-tcp}                | protocol: tcp
            LISTENER | limits: { head: "${N}k" }              | limits: { head: 3KiB }
            LISTENER | access: { allow: "10.0.0.${N:-1}" }    | access: { allow: 10.0.0.3 }
            LISTENER | access-log: { to: "${DIR}/a.log" }     | access-log: { to: /var/log/a.log }
            LISTENER | access-log: { to: "${UNSET:-stdout}" } | access-log: { to: stdout }
            LISTENER | access-log: { to: "syslog+udp://${HOST}:${PORT}" } | access-log: { to: "syslog+udp://db.example:8080" }
            POOL     | endpoints: [ "${HOST}:${PORT}" ]       | endpoints: [ db.example:8080 ]
            POOL     | timeouts: { connect: "${PORT}ms" }     | timeouts: { connect: 8080ms }
            POOL     | tls: ${UNSET:-on}                      | tls: {}
            ROOT     | alarms: { name: a, on: failover, webhook: "https://h/${TOKEN}" } | alarms: { name: a, on: failover, webhook: "https://h/s3cret" }
            """)
    void expand(Place place, String written, String clean) {
        assertThat(valid(file(place, written), ENVIRONMENT).config())
                .isEqualTo(valid(file(place, clean), Map.of()).config());
    }

    @Test
    void stayAsWrittenInCommandsAndPatterns() {
        assertThat(probe("{ type: command, command: [ /bin/sh, -c, 'test ${PORT} = ${UNSET}' ] }"))
                .isEqualTo(new Probe.Command(List.of("/bin/sh", "-c", "test ${PORT} = ${UNSET}")));
        assertThat(probe("{ type: udp, send: '${PORT}', expect-prefix: '${UNSET}' }"))
                .isEqualTo(new Probe.Udp("${PORT}", "${UNSET}"));
    }

    @Test
    void stayAsWrittenInHeadersAndWithinFilePathsWithAWarning() {
        String header = file(Place.POOL, "health-check: { type: http, fields: { X-Key: 'a ${TOKEN}' } }");
        String log = file(Place.LISTENER, "access-log: { to: '/logs/${HOST}' }");

        assertThat(Samples.warnings(header))
                .singleElement()
                .asString()
                .contains("fields.X-Key: ${...} is sent as written");
        assertThat(Samples.warnings(log)).singleElement().asString().contains("expanded only at the start");
        assertThat(valid(log, ENVIRONMENT)
                        .config()
                        .listeners()
                        .get(0)
                        .accessLog()
                        .toString())
                .contains("/logs/${HOST}");
    }

    @Test
    void thatAreNotSetAreNamedWithLineAndColumn() {
        assertThat(problems(file(Place.LISTENER, "bind: 127.0.0.1:${UNSET}"), ENVIRONMENT))
                .containsExactly("t.yaml:5:11: listeners[0].bind: environment variable UNSET is not set"
                        + " (expected: a value in the environment, or a default: ${UNSET:-default})");
    }

    @ParameterizedTest(name = "{1}")
    @CsvSource(delimiter = '|', textBlock = """
            POOL     | endpoints: ${URL}                      | user name or password
            POOL     | endpoints: ${TOKEN}                    | no port in "${TOKEN}"
            POOL     | endpoints: ${YAML}                     | more than one address
            POOL     | timeouts: { connect: "${URL}" }        | not a duration "${URL}"
            POOL     | tls: ${URL}                            | "${URL}"
            POOL     | health-check: { type: http, path: "/${TOKEN}" } | not expanded here
            LISTENER | bind: ${INDIRECT}                      | after expanding variables
            LISTENER | bind: ${EMPTY:?choose a port}          | EMPTY is empty: "choose a port"
            LISTENER | bind: ${PORT                           | without a closing brace
            LISTENER | bind: ${PORT:80}                       | ${NAME:-default}
            LISTENER | access-log: { to: "${URL}" }           | not a place for a log "${URL}"
            LISTENER | access-log: { to: "${UNSET}/a.log" }   | UNSET is not set
            ROOT     | metrics: { otlp: { url: "${URL}" } }   | not valid
            ROOT     | metrics: { otlp: { url: "http://h/s3cret/${UNSET}" } } | UNSET is not set
            """)
    void neverPutTheirValueIntoAnError(Place place, String written, String message) {
        assertThat(problems(file(place, written), ENVIRONMENT))
                .singleElement()
                .asString()
                .contains(message)
                .doesNotContain("s3cret");
    }

    @Test
    void showInTheAdminViewAsTheyRunExceptForSecrets() {
        String yaml = """
                x-unused: { password: s3cret, self: &self [ *self ] }
                x-base: &base { protocol: http, timeouts: , forwarded: { for: yes } }
                listeners: [ { name: 1, bind: ":${PORT}", pool: p, max-connections: "${N}", <<: *base } ]
                pools: [ { name: p, endpoints: [ "${HOST}:80" ] } ]
                metrics: { otlp: { url: "http://h/${TOKEN}" } }
                """;

        assertThat(new ObjectMapper()
                        .valueToTree(valid(yaml, ENVIRONMENT).text().withoutSecrets())
                        .toString())
                .isEqualTo("""
                        {"listeners":[{"name":"1","bind":":8080","pool":"p","max-connections":3,"protocol":"http",\
                        "timeouts":{},"forwarded":{"for":true}}],"pools":[{"name":"p","endpoints":["db.example:80"]}],\
                        "metrics":{"otlp":{"url":"***"}}}""");
    }

    @Test
    void inAnyTextAreExpandedOrRefused() {
        String[] pieces = {"${", "}", "$", "{", ":-", "-", ":?", "PORT", "UNSET", "${PORT}", "${UNSET:-", "x"};
        Variables variables = new Variables(Map.of("PORT", "80"));
        Random random = new Random(1);
        int accepted = 0;
        for (int run = 0; run < 5000; run++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(12), 0, pieces.length).forEach(i -> text.append(pieces[i]));
            try {
                String expanded = variables.expand(text.toString(), Variables.Scope.ANYWHERE);
                assertThat(expanded.equals(text.toString())).as("%s", text).isEqualTo(text.indexOf("${") < 0);
                accepted += text.indexOf("${") < 0 ? 0 : 1;
            } catch (Refused refused) {
                assertThat(text).contains("${");
            }
        }
        assertThat(accepted).as("texts with a variable").isGreaterThan(100);
    }

    private static Probe probe(String check) {
        return valid(file(Place.POOL, "health-check: " + check), ENVIRONMENT)
                .config()
                .pools()
                .get(0)
                .healthCheck()
                .probe();
    }
}
