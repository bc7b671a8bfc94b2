package io.millrace.proxy.feature.acme;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keys of {@code acme} and {@code tls.acme}, and what {@code check} says of them. */
class AcmeSpecTest {
    private static final String FILE = """
            node: { state-dir: /var/lib/millrace }
            acme: { email: ops@example.com, accept-terms: true }
            listeners:
              - { name: plain, bind: ":80", protocol: http, redirect: { scheme: https } }
              - { name: web, bind: ":443", protocol: https, pool: app, tls: { acme: [ example.com ] } }
            pools: [ { name: app, endpoints: [ 127.0.0.1:8080 ] } ]
            """;
    private static final String GTM =
            "gtm: { bind: ':53', domains: [ { name: gtm.example.com, name-servers: [ ns.example.net ] } ] }\n";

    private static ConfigReader.Valid valid(String text) {
        ConfigReader.Result result = ConfigReader.read("t.yaml", text);
        assertThat(result).isInstanceOf(ConfigReader.Valid.class);
        return (ConfigReader.Valid) result;
    }

    private static List<String> problems(String text) {
        return ((ConfigReader.Invalid) ConfigReader.read("t.yaml", text))
                .problems().stream().map(ConfigProblem::message).toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            state-dir: /var/lib/millrace | state-dir: off            | no state directory
            # Tests run with an empty MILLRACE_STATE_DIR.
            state-dir: /var/lib/millrace | workers: 1                | no state directory
            accept-terms: true           | accept-terms: false       | terms of service are not accepted
            , accept-terms: true         | ''                        | terms of service are not accepted
            [ example.com ]              | '"*.example.com"'         | the wildcard *.example.com needs DNS-01
            '":'                         | '"127.0.0.1:'             | the CA can reach no listener
            acme: { email                | x-acme: { email           | no CA is set
            [ example.com ]              | on                        | no route has a host name
            [ example.com ]              | off                       | missing key "certificates"
            [ example.com ]              | [ 192.0.2.1 ]             | an address
            [ example.com ]              | [ localhost ]             | not a public name
            [ example.com ]              | [ ../example.com ]        | a DNS name in ASCII
            [ example.com ]              | [ a.com, A.com. ]         | duplicate name
            email: ops@example.com       | directory: http://ca.test | an https:// URL
            pools:                       | 'cluster: { bind: 127.0.0.1:7800 }\\npools:' | without mTLS
            """)
    void namesWhatCannotWork(String written, String replacement, String problem) {
        assertThat(problems(FILE.replace(written, replacement.translateEscapes())))
                .singleElement()
                .asString()
                .contains(problem);
    }

    @Test
    void usesTheStandardPortsIfThereAreAnyAndWarnsOtherwise() {
        assertThat(valid(FILE).warnings()).isEmpty();
        assertThat(valid(FILE.replace(":80\"", ":81\""))
                        .config()
                        .find(AcmeConfig.class)
                        .challenges())
                .containsExactly(Challenge.Type.TLS_ALPN_01);
        ConfigReader.Valid forwarded = valid(FILE.replace(":80\"", ":81\"").replace(":443", ":8443"));
        assertThat(forwarded.config().find(AcmeConfig.class).challenges())
                .containsExactly(Challenge.Type.HTTP_01, Challenge.Type.TLS_ALPN_01);
        assertThat(forwarded.warnings()).singleElement().asString().contains("the CA can reach no listener directly");
    }

    @Test
    void namesTheCnameThatAWildcardOutsideItsDomainsNeeds() {
        assertThat(valid(FILE.replace("[ example.com ]", "'*.gtm.example.com'") + GTM)
                        .warnings())
                .isEmpty();
        assertThat(valid(FILE.replace("[ example.com ]", "'*.example.com'") + GTM)
                        .warnings())
                .singleElement()
                .asString()
                .contains("a CNAME from _acme-challenge.example.com to _acme-challenge.gtm.example.com");
    }

    @ParameterizedTest
    @CsvSource({
        "50, n#.example.com,",
        "51, a.n#.example.com, 51 names are in example.com",
        "60, n#.example.co.uk, 60 names are in example.co.uk",
        "60, n#.co.uk,"
    })
    void warnsOfTheWeeklyLimitOfLetsEncrypt(int count, String form, String warning) {
        String names = IntStream.range(0, count)
                .mapToObj(i -> form.replace("#", "" + i))
                .collect(Collectors.joining(", ", "[ ", " ]"));
        String text = FILE.replace("[ example.com ]", names);
        assertThat(valid(text).warnings())
                .hasSize(warning == null ? 0 : 1)
                .allSatisfy(each -> assertThat(each.toString()).contains(warning, "50 new certificates a week"));
        assertThat(valid(text.replace("email: ops@example.com", "directory: https://ca.test"))
                        .warnings())
                .isEmpty();
    }

    @Test
    void onTakesTheHostNamesOfTheRoutes() {
        String routes = "routes: [ { match: { host: [ B.test, 192.0.2.1, localhost ] }, pool: app },"
                + " { match: { host: [ a.test, b.test ], path: /a }, pool: app } ], tls: { acme: on }";
        assertThat(valid(FILE.replace("pool: app, tls: { acme: [ example.com ] }", routes))
                        .config()
                        .listeners()
                        .get(1)
                        .tls()
                        .managed()
                        .names())
                .containsExactly("b.test", "a.test");
    }

    @Test
    void showsNoHmacKey(@TempDir Path directory) throws IOException {
        Path key = Files.writeString(directory.resolve("key"), "c2VjcmV0+2VjcmV0/2VjcmV0ZQ==\r\n");
        String text =
                FILE.replace("email: ops@example.com", "external-account: { key-id: k, hmac-key-file: " + key + " }");
        AcmeConfig config = valid(text).config().find(AcmeConfig.class);
        assertThat(config.externalAccount().hmacKey()).isEqualTo("c2VjcmV0-2VjcmV0_2VjcmV0ZQ");
        assertThat(config.toString()).doesNotContain("c2Vj");
        Files.writeString(key, "hunter2 hunter2 hunter2");
        assertThat(problems(text))
                .singleElement()
                .asString()
                .contains("not an HMAC key")
                .doesNotContain("hunter2");
    }
}
