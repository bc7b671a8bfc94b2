package io.millrace.proxy.lab.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.NpmPackages;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.ObjectMapper;

/** The npm package {@code http-cache-tests} against a route with {@code cache: on}, in a network namespace. */
@Tag("conformance")
final class HttpCacheSuiteIT {
    private static final String PACKAGE = "http-cache-tests@0.4.5";
    private static final int REQUIRED = 157;
    private static final int MIN_REQUIRED_PASSED = 138;

    /** The required tests that may fail, each with its reason. */
    private static final Map<String, String> KNOWN_FAILURES = Stream.of(
                    known(
                            "a backend that closes the connection has been reached, so its client gets 502",
                            "stale-close-must-revalidate",
                            "stale-close-proxy-revalidate",
                            "stale-close-no-cache",
                            "stale-close-s-maxage=2"),
                    known(
                            "a response that sets a cookie is never stored",
                            "headers-store-Set-Cookie",
                            "headers-store-Set-Cookie2",
                            "304-etag-update-response-Set-Cookie",
                            "304-etag-update-response-Set-Cookie2"),
                    known("an unknown transfer coding is refused", "headers-store-Transfer-Encoding"),
                    known("a 400 judges one request and is never stored", "status-400-stale"),
                    known(
                            "RFC 9111 section 5.1 says to ignore an invalid Age",
                            "age-parse-nonnumeric",
                            "age-parse-negative",
                            "age-parse-float",
                            "age-parse-parameter",
                            "age-parse-numeric-parameter"),
                    known(
                            "RFC 9111 section 5.1 says to use the first member of Age",
                            "age-parse-prefix-twoline",
                            "age-parse-dup-0",
                            "age-parse-dup-0-twoline",
                            "age-parse-dup-old"))
            .flatMap(reason -> reason)
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));

    /**
     * Prints an {@link Outcome} for each test. As in the suite's own tables, dependencies must pass too. The suite's
     * index leaves out its tests of Surrogate-Control, which is no part of RFC 9111.
     */
    private static final String OUTCOMES = """
            import fs from 'fs'
            import groups from './tests/index.mjs'
            const results = JSON.parse(fs.readFileSync('results.json'))
            const tests = groups.flatMap(group => group.tests).filter(test => !test.browser_only)
            const failure = id => {
              const unmet = tests.find(test => test.id === id)?.depends_on?.find(failure)
              if (unmet) return `depends on ${unmet}: ${failure(unmet)}`
              return results[id] === true ? '' : results[id]?.join(': ') ?? 'not run'
            }
            console.log(JSON.stringify(
              tests.map(test => ({ id: test.id, kind: test.kind ?? 'required', failure: failure(test.id) }))))
            """;

    /** The result of one test of the suite. The failure is empty if it passed. */
    record Outcome(String id, String kind, String failure) {}

    private static Stream<Map.Entry<String, String>> known(String reason, String... tests) {
        return Stream.of(tests).map(test -> Map.entry(test, reason));
    }

    @Test
    void onlyKnownRequiredTestsFail() throws Exception {
        Path suite = install();
        new Shell(List.of("unshare", "-rn"))
                .run(
                        "ip link set lo up; exec \"$@\"",
                        Path.of(System.getProperty("java.home"), "bin", "java"),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Inside.class.getName(),
                        suite);
        String json = Shell.HOST.run(
                "cd \"$1\"; \"$2\" --no-warnings --input-type=module -e \"$3\"", suite, Programs.node(), OUTCOMES);
        List<Outcome> outcomes = List.of(new ObjectMapper().readValue(json, Outcome[].class));

        reportFailures(outcomes, "optimal");
        List<Outcome> failed = reportFailures(outcomes, "required");

        assertThat(outcomes.stream()
                        .filter(test -> test.kind().equals("required"))
                        .count())
                .isEqualTo(REQUIRED);
        assertThat(REQUIRED - failed.size()).as("required tests passed").isGreaterThanOrEqualTo(MIN_REQUIRED_PASSED);
        assertThat(failed)
                .filteredOn(test -> !KNOWN_FAILURES.containsKey(test.id()))
                .as("required tests that failed without a known reason")
                .isEmpty();
    }

    /**
     * Installs the suite without running any of its scripts, and returns its directory. Its own request headers would
     * count as credentials, so the route removes them, and the origin gets the request's number under an ordinary name.
     */
    private static Path install() throws Exception {
        Path prefix = Files.createDirectories(Path.of("target", "suites", "npm").toAbsolutePath());
        NpmPackages.install(prefix, PACKAGE);
        Path suite = prefix.resolve("node_modules/http-cache-tests");
        Path origin = suite.resolve("server/handle-test.mjs");
        Files.writeString(origin, Files.readString(origin).replace("'req-num'", "'x-correlation-id'"));
        return suite;
    }

    /** Prints the failed tests of one kind and the score, and returns those tests. */
    private static List<Outcome> reportFailures(List<Outcome> outcomes, String kind) {
        List<Outcome> all =
                outcomes.stream().filter(test -> test.kind().equals(kind)).toList();
        List<Outcome> failed =
                all.stream().filter(test -> !test.failure().isEmpty()).toList();
        for (Outcome test : failed) {
            String reason = KNOWN_FAILURES.get(test.id());
            System.out.printf(
                    "%s %s: %s%s%n", kind, test.id(), test.failure(), reason == null ? "" : " (known: " + reason + ")");
        }
        System.out.printf("%s: %d of %d %s tests passed%n", PACKAGE, all.size() - failed.size(), all.size(), kind);
        return failed;
    }

    /** Runs inside the namespace, because the suite's origin binds all addresses. Writes {@code results.json}. */
    static final class Inside {
        private static final String CONFIG = """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes:
                      - pool: origin
                        cache: on
                        request-headers:
                          set: { X-Correlation-Id: "%{header.req-num}" }
                          remove: [ Req-Num, Test-ID, Test-Name ]
                pools:
                  - { name: origin, endpoints: [ 127.0.0.1:8000 ] }
                """;
        private static final String ORIGIN = """
                cd "$1"
                export npm_config_protocol=http npm_config_port=8000 npm_config_pidfile=server.pid
                exec "$2" server/server.mjs
                """;
        private static final String CLIENT = """
                cd "$1"
                export npm_config_base="http://127.0.0.1:$3" npm_package_config_id=
                exec "$2" --no-warnings cli.mjs >results.json
                """;

        private Inside() {}

        public static void main(String[] arguments) throws Exception {
            try (ChildProcess origin = Shell.HOST.start(ORIGIN, arguments[0], Programs.node())) {
                origin.awaitLine(line -> line.startsWith("Listening"));
                try (TestNode node = TestNode.start(2, CONFIG)) {
                    Shell.HOST.run(
                            CLIENT, arguments[0], Programs.node(), node.web().getPort());
                }
            }
        }
    }
}
