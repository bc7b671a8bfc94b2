package io.millrace.proxy.feature.importer.nginx;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.foreign.Pcre;
import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.core.ImportResult;
import io.millrace.proxy.feature.importer.core.Outcome;
import io.millrace.proxy.testing.tls.Certificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What keeps users apart, denies or limits is translated, or makes the output fail {@code check}. */
class NginxGuardsTest {

    private static final String ZONES = """
            limit_req_zone $binary_remote_addr zone=fast:1m rate=9r/s; limit_req_zone $binary_remote_addr zone=slow:1m rate=1r/m;
            limit_conn_zone $binary_remote_addr zone=each:1m; limit_conn_zone $server_name zone=site:1m;
            """;

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            if | location / { if ($arg_debug) { return 403; } APP }
            if | location / { if ($http_x_key != k) { return 403; } APP }
            if | location / { if ($http_x_key = k) { APP break; } return 403; }
            if | location / { if ($cookie_key != k) { return 302 /login; } APP }
            if | location / { if ($request_uri ~ ^/(?<a>open)) { APP break; } return 403; }
            if | underscores_in_headers on; location / { if ($http_x_debug) { return 403; } APP }
            if | location /a { rewrite ^ /b?admin last; } location /b { if ($args ~ admin) { return 403; } APP }
            if | location / { if (-f down) { return 503; } APP }
            map | map $http_key $k { k ""; default $remote_addr; } limit_req_zone $k zone=z:1m rate=1r/s; location / { limit_req zone=z; APP }
            limit_req_zone | limit_req_zone $uri zone=z:1m rate=1r/s; location / { limit_req zone=z; APP }
            limit_req_zone | limit_req_zone $host zone=z:1m rate=1r/s sync;
            keepalive_requests | upstream a { server a:1; keepalive_requests 1; } location / { grpc_pass a; }
            limit_req | auth_request /a; location = /a { internal; limit_req zone=slow; APP }
            limit_conn | location / { limit_conn other 1; APP }
            limit_conn | stream { server { listen 25; limit_conn each 1; proxy_pass a:25; } }
            limit_rate | location / { limit_rate $upstream_http_rate; APP }
            limit_rate | location / { APP } location /f/ { internal; root /srv; limit_rate 9k; }
            proxy_limit_rate | location / { proxy_cache c; proxy_limit_rate 9k; APP }
            map | map $request_method:$http_key $k { POST:k 0; default 1; } location / { if ($k) { return 403; } APP }
            if | location / { if ($http_key ~ ^(?!k$)) { return 403; } APP }
            limit_conn | stream { limit_conn_zone $binary_remote_addr zone=s:1m; server { listen 25 udp; limit_conn s 1; proxy_pass a:25; } }
            limit_conn | stream { limit_conn_zone $server_port zone=s:1m; server { listen 25; limit_conn s 1; proxy_pass a:25; } }
            listen | stream { limit_conn_zone $binary_remote_addr zone=s:1m; limit_conn s 1; server { listen 25 proxy_protocol; proxy_pass a:25; } }
            proxy_download_rate | stream { server { listen 25; proxy_download_rate 9k; proxy_pass a:25; } }
            upstream | upstream a { server a:1 max_conns=1; } location / { APP } location /g { grpc_pass a; }
            client_max_body_size | location / { client_max_body_size ${SIZE}; APP }
            large_client_header_buffers | server { } server { server_name b; large_client_header_buffers 2 1k; }
            server | server { underscores_in_headers on; } server { server_name b; location / { APP } }
            max_ranges | max_ranges 0;
            auth_delay | auth_delay 3s;
            disable_symlinks | disable_symlinks if_not_owner;
            merge_slashes | merge_slashes off; location /open { APP } location / { deny all; }
            types | location / { root /srv; types { } try_files $uri @a; } location @a { APP }
            types | location / { APP } location /f/ { internal; root /srv; types { } }
            try_files | location = / { root html; try_files /down.html $uri @a; } location @a { APP }
            try_files | location / { root html; try_files /down.html $uri =404; }
            add_header | location / { add_header Content-Security-Policy $msec; APP }
            add_header | location / { root /srv; add_header Cache-Control private; try_files $uri @a; } location @a { APP }
            more_clear_headers | location / { more_clear_headers -s 500 X-Trace; APP }
            error_page | location / { proxy_intercept_errors on; error_page 500 /missing.html; APP }
            proxy_set_header | location / { proxy_set_header Upgrade ""; APP }
            proxy_set_header | location / { proxy_set_header Host $hostname; APP }
            proxy_set_header | HTTPS location / { proxy_set_header X-Dn $ssl_client_s_dn; APP }
            proxy_set_header | auth_request /a; location = /a { proxy_set_header X-Original-URI /admin; APP }
            proxy_bind | location / { proxy_bind 10.0.0.1; APP }
            rewrite | location / { rewrite ^ /a?role=guest? break; APP }
            set | location / { set $args ""; APP }
            real_ip_header | set_real_ip_from 10.0.0.1; real_ip_header X-Real-IP; location / { limit_req zone=slow; APP }
            real_ip_header | set_real_ip_from 10.0.0.0/8; real_ip_header X-Forwarded-For; location / { deny 10.0.0.9; APP }
            listen | listen [::]:80 proxy_protocol;
            listen | listen 80; listen 127.0.0.1:80 ssl;
            listen | listen 80 setfib=1;
            real_ip_header | set_real_ip_from 10.0.0.1; location / { real_ip_header X-Client; APP }
            server_name | server { } server { server_name $hostname; deny all; }
            include | location / { include /nowhere/*.conf; APP }
            ssl_protocols | server { HTTPS } server { HTTPS server_name b; ssl_protocols TLSv1.3; }
            ssl_ciphers      | HTTPS ssl_ciphers DHE-RSA-AES256-GCM-SHA384;
            ssl_ecdh_curve   | HTTPS ssl_ecdh_curve secp521r1;
            proxy_cookie_path| location / { proxy_cookie_path / /$cookie_a; APP }
            try_files        | root /srv; try_files /cache$uri.html $uri =404;
            ssl_conf_command | HTTPS ssl_conf_command MinProtocol TLSv1.3;
            ssl_conf_command | HTTPS ssl_conf_command Ciphersuites TLS_AES_256_GCM_SHA384;
            proxy_ssl_verify_depth | location / { proxy_pass https://a; proxy_ssl_verify on; proxy_ssl_verify_depth 1; }
            ssl_verify_depth | HTTPS ssl_verify_client on; ssl_client_certificate site.pem; ssl_verify_depth 0;
            proxy_ssl_ciphers | location / { proxy_pass https://a; proxy_ssl_ciphers AES256+EECDH; }
            waf_buffer_size | waf_buffer_size 1k;
            proxy_cache_private | proxy_cache_private on;
            """)
    void aGuardWithoutATranslationBlocksTheOutput(String directive, String source) throws Exception {
        ImportResult result = imported(source);

        assertThat(result.report().findings())
                .anyMatch(finding -> finding.outcome() == Outcome.REFUSED_GUARD
                        && finding.directive().name().equals(directive));
        assertThat(Imports.read(directory, result)).isInstanceOf(ConfigReader.Invalid.class);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {group: site, by: route, max: 9}       | server_name a; location / { limit_conn each 1; limit_conn site 9; APP }
            rate: 1/m | limit_req zone=fast; location /a { APP } location /login { limit_req zone=slow; APP }
            rate: 1/m | server { listen 80; listen [::]:80; location / { limit_req zone=slow; APP } } server { server_name b; }
            rate: 73kbit | location / { root /srv; limit_rate 9k; try_files $uri @a; } location @a { limit_rate 1m; APP }
            rate: 73kbit | location / { proxy_limit_rate 9k; APP }
            rate: 73kbit | location / { set $r 9k; if ($request_uri ~ mp4$) { set $r 1m; } limit_rate $r; APP }
            buffering: {response: off} | location / { proxy_limit_rate 9k; APP }
            prefix: /f/ | location / { APP } location ~ /f/(.+) { internal; alias /srv/$1; }
            pool: a | location / { real_ip_header X-Real-IP; APP }
            protocol: https | HTTPS ssl_ciphers EECDH+aRSA+AESGCM:!ECDSA;
            burst: 10 | location / { limit_req zone=fast burst=9; APP }
            burst: 21 | location / { limit_req zone=fast burst=20 delay=11; APP }
            idle-connections: {max: 0} | upstream a { server a:1; keepalive 8; keepalive_requests 1; } location / { APP }
            idle-connections: {max: 0} | upstream a { server a:1; keepalive 8; keepalive_timeout 0; } location / { APP }
            protocol: https | HTTPS ssl_conf_command Ciphersuites TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384;
            else: a | root /srv; try_files $uri/index.html $uri @a; location @a { APP }
            cookie: SID | limit_req_zone $cookie_SID zone=z:1m rate=1r/s; location / { limit_req zone=z; APP }
            {request: 4GiB, response: 32KiB}       | location / { client_max_body_size 4g; proxy_max_temp_file_size 0; APP }
            buffering: {response: off}             | location / { proxy_buffering off; APP }
            buffering: off                         | location /a { APP } location /b { proxy_pass http://b; } location /g { grpc_pass a; }
            cookie: route                          | upstream a { server a:1; server b:1; sticky path=/; }
            per-endpoint: 2 | upstream a { server a:1 max_conns=9; server b:1 max_conns=2; }
            idle-connections: {max: 0} | location / { proxy_set_header Connection close; APP }
            {head: 2KiB, target: 1KiB} | large_client_header_buffers 2 1k; listen 80 default_server backlog=9;
            request-body: 5s | client_body_timeout 5; listen 80;
            max-streams: 8 | HTTPS http2_max_concurrent_streams 8;
            rotation: 5m | HTTPS ssl_session_timeout 10m; ssl_ciphers HIGH:!aNULL:!MD5; ssl_ecdh_curve X25519:secp384r1;
            connection-limit: {max: 2, group: s} | stream { limit_conn_zone $binary_remote_addr zone=s:1m; limit_conn s 2; server { listen 25; proxy_pass a:25; } }
            handshake-timeout: 2s | stream { server { HTTPS ssl_handshake_timeout 2s; proxy_pass a:1; } }
            profile: modern | location / { proxy_pass https://a; proxy_ssl_protocols TLSv1.3; }
            access: {allow: ['0:0:0:0:0:0:0:1']} | stream { server { listen [::]:25; allow 10.0.0.1; allow ::1; deny all; proxy_pass a:25; } }
            deny: [0.0.0.0/0, '::/0'] | stream { server { listen [::]:25; allow 10.0.0.1; deny all; proxy_pass a:25; } }
            X-Secret | proxy_hide_header X-Secret; location / { grpc_hide_header X-Other; APP }
            X-Accel-Redirect | location / { proxy_pass_header Server; APP }
            group: slow                            | listen 80; listen 81; location / { limit_req zone=slow; APP }
            group: slow                            | location /a { limit_req zone=slow; APP } location /b { limit_req zone=slow burst=5; APP }
            group: fast                            | limit_req zone=slow; location /a { APP } location /b { limit_req zone=fast; APP }
            delay-after: 1                         | location / { limit_req zone=fast burst=10; APP }
            delay-after: 5                         | location / { limit_req zone=slow burst=5 delay=4; APP }
            group: site                            | server_name a; limit_conn each 1; limit_conn site 9; location /a { APP }
            suffixes: [/index.html]                | location / { root /srv; try_files $uri/index.html =404; }
            X-Frame-Options: DENY                  | root /srv; location = /index.html { add_header X-Frame-Options DENY; }
            $1/a/                                  | location /a/ { proxy_cookie_path / /a/; APP }
            $1app.a.test$2                         | location / { proxy_cookie_domain a.test app.a.test; APP }
            theme                                  | location / { proxy_cookie_flags theme nohttponly; APP }
            unknown-names: strict                  | server { listen 443 ssl; ssl_reject_handshake on; } server { HTTPS server_name a; }
            ciphers: [AES-256-GCM]                 | HTTPS ssl_ciphers ECDHE-RSA-AES256-GCM-SHA384;
            [AES-128-GCM, AES-256-GCM]             | HTTPS ssl_ciphers HIGH:!CHACHA20;
            curves: [P-384]                        | HTTPS ssl_ecdh_curve secp384r1;
            status: 301 | if ($arg_page) { return 301 /new; } location / { APP } location /a { deny all; }
            stale-if-error: 1h | location / { proxy_cache c; proxy_cache_use_stale error timeout; APP }
            stale-if-error: 1h | location / { proxy_cache c; proxy_cache_use_stale http_500; APP }
            cache: {} | location / { proxy_cache c; proxy_cache_use_stale error updating; APP }
            would share one limit | limit_req_zone $http_cf_connecting_ip zone=z:1m rate=1r/s; location / { limit_req zone=z; APP }
            stale-if-error: 0s | location / { proxy_cache c; proxy_cache_use_stale updating; APP }
            bypass: [{raw: {target: {regex: /cart  | location / { proxy_cache c; proxy_no_cache $s; if ($request_uri ~ /cart) { set $s 1; } APP }
            file-exists: /security/down            | if (-f /security/down) { rewrite ^ /down redirect; }
            file-exists: /srv/down                 | root /srv/; location / { if (-f $document_root/down) { return 503; } APP }
            query: {fresh | location / { proxy_cache c; proxy_cache_bypass $arg_fresh; APP }
            """)
    void aGuardIsTranslated(String expected, String source) throws Exception {
        assertThat(valid(source)).contains(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            proxy_cache c; proxy_no_cache 1;
            proxy_cache c; proxy_no_cache $upstream_http_x_personal;
            proxy_cache c; proxy_no_cache $arg_token;
            proxy_cache c; proxy_no_cache $skip; if ($request_uri ~ /(?<a>cart)) { set $skip 1; }
            proxy_cache c; proxy_cache_key $uri$who; set $who $remote_addr;
            proxy_cache c; proxy_cache_key $uri$geoip_country_code;
            proxy_cache c; proxy_ignore_headers cache-control;
            proxy_cache $zone; set $zone c; if ($cookie_sid) { set $zone off; }
            """)
    void nothingIsCachedIfNoMatchKeepsTheSameRequestsApart(String settings) throws Exception {
        assertThat(valid("location / { " + settings + " APP }"))
                .contains("nothing is cached")
                .doesNotContain("stale-if-error");
    }

    @Test
    void aTraceRequestDoesNotUseUpASharedLimit() throws Exception {
        assertThat(
                        valid(
                                "limit_req zone=slow; limit_conn each 1; limit_req zone=fast; limit_conn site 9; server_name a; location /a { APP } location /b { proxy_pass http://b; }"))
                .containsPattern("TRACE.*405.*rate-limit: off, concurrency-limit: off");
    }

    @Test
    void mimeTypesSetsATypeOnlyIfItKeepsBrowsersFromRunningFiles() throws Exception {
        String source = "include mime.types; location / { root @DIR@; }";
        Files.writeString(
                directory.resolve("mime.types"), "types { text/html html; image/svg+xml svg; text/xml xml; }");
        assertThat(valid(source)).doesNotContain("Content-Type:");

        Files.writeString(directory.resolve("mime.types"), "types { image/png png; }");
        assertThat(valid(source)).contains("Content-Type: image/png", "Content-Type: text/plain");
    }

    @Test
    void theOppositeOfAListAcceptsEveryOtherText() {
        for (int seed = 0; seed < 50; seed++) {
            Random random = new Random(seed);
            Supplier<String> word = () -> random.ints(random.nextInt(4), 0, 6)
                    .mapToObj(i -> "az-]^\\".substring(i, i + 1))
                    .collect(Collectors.joining());
            List<String> listed = Stream.generate(word).limit(5).toList();
            TextPattern opposite = TextPattern.regex("^" + Pcre.noneOf(listed), false);
            for (String text : Stream.concat(
                            listed.stream(), Stream.generate(word).limit(30))
                    .toList()) {
                assertThat(opposite.accepts(text)).as("seed %d: %s", seed, text).isEqualTo(!listed.contains(text));
            }
        }
    }

    private String valid(String source) throws Exception {
        ImportResult result = imported(source);
        Imports.valid(directory, result);
        return result.yaml();
    }

    private ImportResult imported(String source) throws Exception {
        if (source.contains("HTTPS")) {
            Certificates.write(directory, "site", Certificates.ecdsa("site.test"));
        }
        return Imports.of(
                directory,
                "nginx.conf",
                "sendfile on;\n" + ZONES
                        + source.replace("APP", "proxy_pass http://a;")
                                .replace(
                                        "HTTPS",
                                        "listen 443 ssl; ssl_certificate site.pem; ssl_certificate_key site.key;"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            $request_method $uri | access_log a own;                                   | %{method} %{path} %{protocol}
            $uri $arg_page       | access_log a; location /reset { access_log b own; } | %{method} %{path} %{protocol}
            $uri                 | access_log a;                                       | format: clf
            $status $request     | access_log a own;                                   | format: clf
            $uri?${args}         | access_log a own;                                   | format: clf
            """)
    void queriesStayOutOfALogThatOmittedThem(String format, String logs, String expected) throws Exception {
        ImportResult result = imported("log_format own '%s'; server { %s location / { APP } }".formatted(format, logs));
        Imports.valid(directory, result);
        assertThat(result.yaml()).contains(expected);
    }

    @Test
    void aSuffixThatAnotherLocationHidesIsRefused() throws Exception {
        assertThat(imported("root /srv; location / { try_files $uri.html =404; } location ~ \\.html$ { internal; }")
                        .report()
                        .findings())
                .anyMatch(finding -> finding.outcome() == Outcome.REFUSED
                        && finding.directive().name().equals("try_files"));
    }
}
