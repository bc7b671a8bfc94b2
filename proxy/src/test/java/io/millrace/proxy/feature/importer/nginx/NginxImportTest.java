package io.millrace.proxy.feature.importer.nginx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.core.ImportResult;
import io.millrace.proxy.feature.importer.core.Outcome;
import io.millrace.proxy.testing.tls.Certificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NginxImportTest {

    @TempDir
    Path directory;

    @Test
    void aLocationThatIgnoresClientAbortsKeepsItsRequestsRunning() throws Exception {
        String source =
                "server { listen 80; location / { proxy_pass http://10.0.0.1; proxy_ignore_client_abort on; } }";

        assertThat(valid(source)).containsPattern("abort-on-close: '?off");
        assertThat(valid(source.replace(" on;", " off;"))).doesNotContain("abort-on-close");
    }

    @Test
    void theIdiomsOfAReverseProxyLeaveNothing() throws Exception {
        assertThat(valid("""
                map $http_upgrade $connection { default upgrade; "" close; }
                upstream app { server 10.0.0.1:3000; keepalive 8; }
                server {
                    listen 80; listen [::]:80; server_name app.test;
                    location / {
                        proxy_pass http://app;
                        proxy_http_version 1.1;
                        proxy_set_header Host $http_host;
                        proxy_set_header Upgrade $http_upgrade;
                        proxy_set_header Connection $connection;
                        proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
                        proxy_set_header X-Forwarded-Proto $scheme;
                    }
                }
                """)).isEqualTo("""
                listeners:
                  - name: http-80
                    bind: [':80', '[::]:80']
                    protocol: http
                    timeouts: {request-head: 1m, client-idle: 75s}
                    underscore-names: drop
                    limits: {head: 32KiB, target: 8KiB}
                    route-order: file
                    max-body: 1MiB
                    buffering: on
                    response-headers:
                      - {remove: [Server, X-Accel-*]}
                      - replace:
                          - {name: Location, regex: '^http://app/', to: 'http://%{host_lower}/'}
                          - {name: Refresh, regex: '(?i:url=)http://app/', to: url=/}
                    routes:
                      - {match: {method: TRACE}, respond: {status: 405}}
                      - {pool: app}
                pools:
                  - name: app
                    endpoints: ['10.0.0.1:3000']
                    timeouts: {connect: 1m, connect-budget: 1m, response-head: 1m, stream-idle: 1m, tunnel-idle: 1m}
                """);
    }

    @Test
    void aSiteThatCertbotHasEditedNeedsOnlyItsCertificate() throws Exception {
        Certificates.write(directory, "site", Certificates.ecdsa("site.test"));

        assertThat(valid("""
                server {
                    server_name site.test; listen 443 ssl; ssl_certificate site.pem; ssl_certificate_key site.key;
                    include /nowhere/options-ssl-nginx.conf; ssl_client_certificate site.pem; ssl_verify_client on;
                    location / { proxy_pass http://unix:/run/app.sock; include /nowhere/proxy_params; }
                }
                server { if ($host = site.test) { return 301 https://$host$request_uri; } listen 80; return 404; }
                """))
                .contains(
                        directory + "/site.key",
                        "mode: required",
                        "X-Real-IP",
                        "unix:/run/app.sock",
                        "{host: site.test}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            upstream u { server a:1 weight=1000; server b:1 weight=500; }                    | weight: 128
            upstream u { ip_hash; server a:1; server b:1 backup; }                           | role: backup
            upstream u { hash $cookie_id; sticky cookie s; server a:1 max_conns=5; server b:1 down; } | on: {cookie: id}
            location / { grpc_pass grpcs://api.test; }                                       | upstream-protocol: h2
            location / { proxy_pass https://api.test; }                                      | tls: {verify: false}
            location / { proxy_pass http://a; proxy_cache c; proxy_cache_valid 200 5m; }     | ttl: 5m
            location / { proxy_pass http://a; proxy_next_upstream http_502; }                | statuses: [502]
            location / { proxy_pass http://a; limit_rate 125000; limit_rate_after 1m; }      | {rate: 1000kbit, after: 1MiB}
            location / { proxy_pass http://a; proxy_set_header X-Id $connection; }           | remove: [X-Id]
            location / { proxy_pass http://a; add_header A "%{user}"; }                      | %%{user}
            location / { root /nowhere; }                                                    | optional: true
            location / { proxy_pass http://a; } location /f/ { internal; root /nowhere; }    | optional: true
            location / { proxy_pass http://a; gzip on; gzip_types text/css; }                | types: [text/html, text/css]
            location ~ ^/b { if ($request_uri ~ ^/b(/.*)) { proxy_pass http://a$1; } }       | regex: ^/b
            location / { proxy_pass http://0.0.0.0:81; }                                     | 127.0.0.1:81
            upstream a { server [::]:81; } location / { proxy_pass http://a; }               | [::1]:81
            location = /a/b { return 302 web/; }                                             | location: /a/web/
            limit_req_zone $http_key zone=z:1m rate=5r/s; location / { limit_req zone=z burst=9 nodelay; proxy_pass http://a; } | rate: 5/s, burst: 10
            geo $in { default 0; 10.0.0.0/8 1; } location / { if ($in = 0) { return 444; } proxy_pass http://a; } | source: 10.0.0.0/8
            server { listen unix:/run/a.sock; return 204; }                                  | mode: '0666'
            server { listen 81 proxy_protocol; set_real_ip_from 10.0.0.1/8; real_ip_header proxy_protocol; return 204; } | from: [10.0.0.0/8]
            server { listen 53 udp; proxy_responses 1; proxy_pass 10.0.0.1:53; }             | responses: 1
            server { listen 25; proxy_protocol on; proxy_timeout 1h; proxy_pass a:25; }      | stream-idle: 1h
            map $ssl_preread_server_name $to { hostnames; .a.test a:1; ~^b b:1; default c:1; } server { listen 443; ssl_preread on; proxy_pass $to; } | protocol: tls-passthrough
            """)
    void aFragmentBecomesAValidFile(String source, String expected) throws Exception {
        assertThat(valid(source)).contains(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            location / { proxy_pass http://a; sub_filter a b; }                              | sub_filter
            location / { proxy_pass http://a; access_by_lua_block { deny() } }               | access_by_lua_block
            location / { proxy_pass http://a; mystery hunter2; }                             | mystery
            location / { proxy_pass http://$host; }                                          | proxy_pass
            location / { proxy_pass http://a; if ($msec ~ hunter2) { return 403; } }         | if
            location / { proxy_pass http://a; if ($request_uri ~ (hunter2)) { set $a $1; return 403; } }  | if
            location / { proxy_pass http://a; if ($http_x) { deny all; } }                        | deny
            location / { proxy_pass http://a; allow office.test; deny all; }                 | allow
            location / { proxy_pass http://a; include /nowhere/guard.conf; }                 | include
            location / { proxy_pass http://a; auth_request /; auth_basic a; auth_basic_user_file u; } | auth_basic
            location "" { deny all; }                                                        | location
            location / { include modules/guard.conf; }                                       | include
            server { listen unix:/run/a.sock; allow 127.0.0.1; deny all; }                   | listen
            location / { set_real_ip_from 10.0.0.1; deny 192.0.2.1; }                        | set_real_ip_from
            set_real_ip_from lb.test; real_ip_header X-Forwarded-For; server { deny ::1; }   | set_real_ip_from
            location / { if ($request_uri ~ ^/(?<a>.*)hunter2) { return 403; } }                   | if
            map $request_uri $bad { ~(?<a>hunter2) 1; } location / { if ($bad) { return 403; } }   | map
            location / { if ($request_uri ~ (?<a>a)) { set $bad 1; } if ($bad) { return 403; } }   | if
            location / { if ($request_method ~ ^P.+) { return 405; } }                       | if
            location / { if (-f /closed/$host) { return 404; } }                                   | if
            satisfy any; allow unix:; auth_basic a; auth_basic_user_file u; location / { }   | allow
            set $r off; satisfy any; deny all; auth_basic $r; auth_basic_user_file u;        | auth_basic
            auth_request /a; location = /a { proxy_pass http://a; proxy_set_header Role ""; } | proxy_set_header
            location ~ (?<!a)b { deny all; }                                                 | location
            server { listen 80; return 204; } server { listen 127.0.0.1:80; deny all; }      | listen
            """)
    void whatCouldGuardAccessIsRefusedWithoutItsArguments(String source, String directive) throws Exception {
        ImportResult result = Imports.of(directory, "nginx.conf", source.replace("; ", ";\n"));

        assertThat(result.report().findings())
                .anyMatch(finding -> finding.outcome() == Outcome.REFUSED_GUARD
                        && finding.directive().name().equals(directive));
        assertThat(Imports.read(directory, result)).isInstanceOf(ConfigReader.Invalid.class);
        assertThat(Imports.report(result)).doesNotContain("hunter2");
    }

    @Test
    void scriptsAreNeverServedAsFiles() throws Exception {
        ImportResult result = Imports.of(directory, "nginx.conf", """
                server {
                    root @DIR@; index index.php index.htm;
                    location ~ \\.php$ { include uwsgi_params; uwsgi_pass unix:/run/php.sock; }
                }
                """);

        assertThat(result.yaml()).containsSubsequence("path-regex: \\.php$", "status: 501", "index: [index.htm]");
        assertThat(result.report().refused()).isEqualTo(1);
    }

    @Test
    void anIndexFileThatALocationDeniesIsNotServedThroughItsDirectory() throws Exception {
        assertThat(valid("root @DIR@; location ~ ^/admin/.*html$ { deny all; }"))
                .contains("index: []");
        assertThat(valid("root @DIR@; location ~ /private/index { deny all; }")).contains("index: []");
        assertThat(valid("root @DIR@; location ~* ^/(a|b)/.+ { deny all; }")).contains("index: []");
        assertThat(valid("location ~ html$ { deny all; } location ~ ^/(a|b)/ { root @DIR@; }"))
                .contains("index: []");
        assertThat(valid("root @DIR@; location ~ /\\. { deny all; }")).doesNotContain("index: []", "optional");
        assertThat(valid("root @DIR@; location /admin/ { deny all; }")).doesNotContain("index: []");
    }

    @Test
    void aFileWithTheNameOfAStandardOneIsStillRead() throws Exception {
        Files.writeString(directory.resolve("uwsgi_params"), "deny all;");

        assertThat(valid("location / { include uwsgi_params; proxy_pass http://a; }"))
                .contains("status: 403");
    }

    @Test
    void aVariableThatTheFileDefinesIsNotTakenFromTheEnvironment() {
        assertThat(EnvTemplates.expand("set $LANG de; return 200 ${LANG}$PORT;", Map.of("LANG", "C", "PORT", "80")))
                .isEqualTo("set $lang de; return 200 ${lang}80;");
    }

    @Test
    void aPatternThatMatchesNoFileIsDoubtedUnlessNginxListedTheFiles() throws Exception {
        String source = "server { include @DIR@/*.inc; return 204; }";

        assertThat(Imports.report(Imports.of(directory, "nginx.conf", source))).contains("no file matches");
        assertThat(Imports.report(
                        Imports.of(directory, "dump", "# configuration file /etc/nginx/nginx.conf:\n" + source)))
                .doesNotContain("no file matches");
    }

    @Test
    void anErrorPageIsUsedOnlyIfItsFileExists() throws Exception {
        String source = "server { root @DIR@; error_page 502 /down.html; location /a { proxy_pass http://a; } }";
        assertThat(valid(source)).doesNotContain("error-pages");

        Files.writeString(directory.resolve("down.html"), "down");
        assertThat(valid(source)).containsSubsequence("error-pages", "502", "503");
    }

    @Test
    void conditionsThatOnlySetAVariableDoNotMultiplyRoutes() throws Exception {
        String conditions = IntStream.range(0, 20)
                .mapToObj(i -> "if ($http_h" + i + " = 1) { set $bad 1; }\n")
                .collect(Collectors.joining());

        String yaml = valid(conditions + "if ($bad) { return 403; } location / { proxy_pass http://a; }");

        assertThat(yaml.lines().filter(line -> line.contains("status: 403"))).hasSize(20);
    }

    @Test
    @Tag("import")
    void aFileWhoseRoutesExplodeIsAnError() {
        String conditions = IntStream.range(0, 30)
                .mapToObj(i -> "if ($http_h" + i + " = 1) { rewrite ^ /" + i + "; }\n")
                .collect(Collectors.joining());

        assertThatThrownBy(() -> valid(conditions))
                .isInstanceOf(ImportException.class)
                .hasMessageContaining("too many routes");
    }

    @Test
    void aDamagedFileIsImportedOrRefusedButNeverCrashesTheImporter() throws Exception {
        List<String> words = List.of("""
                upstream u { server a:1 weight=2 ; hash $uri ; } map $uri $m { default 1 ; ~^/(a) $1 ; }
                server { listen 80 ; server_name a.test ; root /tmp ; error_page 404 = @n ; expires 1d ;
                location /a/ { alias /tmp/ ; try_files $uri $uri/ /i.html @n ; limit_except GET { deny all ; } }
                location ~ ^/(b) { if ( $m = a ) { return 301 /$1 ; } rewrite ^/b(.*) /a/$1 last ; auth_request /c ; }
                location @n { proxy_pass http://u/$m ; proxy_set_header A $m ; add_header B $1 ; set $v 1 ; } }
                """.split("\\s+", -1));
        int imported = 0;
        for (int seed = 0; seed < 60 * Integer.getInteger("millrace.test.seeds", 1); seed++) {
            Random random = new Random(seed);
            List<String> damaged = new ArrayList<>(words);
            for (int at : random.ints(6, 0, words.size()).toArray()) {
                String other = random.nextBoolean() ? "" : words.get(random.nextInt(words.size()));
                damaged.set(at, (words.get(at) + other).matches(".*[;{}].*") ? words.get(at) : other);
            }
            try {
                imported += Imports.of(directory, "nginx.conf", String.join(" ", damaged))
                                .yaml()
                                .isEmpty()
                        ? 0
                        : 1;
            } catch (ImportException refused) {
                assertThat(refused).as("seed %d", seed).hasMessageContaining("nginx.conf");
            } catch (RuntimeException crash) {
                throw new AssertionError("seed " + seed + ": " + String.join(" ", damaged), crash);
            }
        }
        assertThat(imported).isPositive();
    }

    /** The output without its comment lines. */
    private String valid(String source) throws Exception {
        ImportResult result = Imports.of(directory, "nginx.conf", "sendfile on;\n" + source);
        Imports.valid(directory, result);
        return result.yaml().replaceAll("(?m)^#.*\n", "");
    }
}
