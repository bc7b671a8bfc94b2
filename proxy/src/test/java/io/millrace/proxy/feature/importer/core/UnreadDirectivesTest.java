package io.millrace.proxy.feature.importer.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.testing.tls.Certificates;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What no translation has read is reported, unless it has no effect in the source either. A bar ends a line. */
@NullMarked
class UnreadDirectivesTest {

    private static final String LISTEN = "listen web|bind :80|server a 10.0.0.1:80|server b 10.0.0.2:80";
    private static final String PASS = "location / { proxy_pass http://10.0.0.1; }";

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
            balance uri depth 2|@L ~ :3 balance: arguments 2, 3 are left out in some places that inherit it
            @L|cookie S insert dynamic preserve ~ :7 cookie: argument 4 is left out
            @L|cookie S insert dynamic attr Partitioned ~ :7 cookie: arguments 4, 5 are left out
            @L|http-request wait-for-body time 1s at-least 1k ~ wait-for-body: arguments 3, 4 are left out
            @L|option httplog clf ~ :7 option httplog: it is left out
            @L|server c 10.0.0.3:80 slowstart 9s ~ :7 server: the option slowstart is left out
            default-server resolve-prefer ipv6|@L ~ :6,7 server: the option resolve-prefer is left out
            @L|server c 10.0.0.3:80 observe layer4 ~ :7 server: failing traffic ejects
            @L|log stdout local0|log 10.0.0.9 local0 ~ :8 log: left out, because a listener has one access log
            @L|option forwardfor except 10.0.0.0/8|http-request deny if { src 10.1.1.1 } ~ except is left out
            option httpchk|default-server check|@L|http-check expect status 200|http-check expect status 204 ~ replaces
            @L|http-request set-log-level silent if { path /token } ~ :7 http-request set-log-level: left out
            @L|source 10.0.0.9:1000-2000 ~ :7 source: the system chooses the source port
            @L|server c app.test:80 init-addr libc,10.0.0.3 ~ :7 server: the option init-addr is left out
            @L|server c app.test:80 resolve-opts ignore-weight ~ :7 server: the option resolve-opts is left out
            default-server proto h2 ws h1|@L ~ server: the option ws is left out
            default-server ssl verify none no-sni-auto|@L ~ server: the option no-sni-auto is left out
            default-server ssl sni req.hdr(host) verifyhost b.test|@L ~ server: SNI is the name in verifyhost
            @L|timeout\u00a0server 5s ~ :7 line: no-break space U+00A0 (expected: an ordinary space)
            @L|server c 10.0.0.3:80\u00a0check ~ :7 server: no-break space U+00A0
            """)
    void haproxyReports(String lines, String finding, @TempDir Path directory) throws Exception {
        assertThat(Imports.report(haproxy(lines, directory))).contains(finding);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
            frontend f|compression type text/css|@B|compression algo gzip ~ types: [text/css]
            frontend f|compression algo gzip|@B|compression type text/css ~ types: [text/css]
            frontend f|@B|option forwardfor except 127.0.0.0/8 ~ trusted-proxies: [127.0.0.0/8]
            frontend f|http-request set-header X-C %{+Q}ci|@B|option forwardfor except 127.0.0.1 ~ "%{client}"
            default-server ssl sni str(a.test) verifyhost b.test|frontend f|@B ~ server-name: a.test
            """)
    void haproxyCombinesTheSettingsOfTwoSections(String lines, String yaml, @TempDir Path directory) throws Exception {
        ImportResult result =
                haproxy(lines.replace("@B", "bind :81|default_backend b|backend b|server a 10.0.0.1:80"), directory);
        assertThat(result.yaml()).contains(yaml);
    }

    @Test
    void theUsualDefaultsOfHaproxyNeedNoAction(@TempDir Path directory) throws Exception {
        Imports.valid(directory, Imports.of(directory, "haproxy.cfg", """
                global
                  log /dev/log local0
                  log /dev/log local1 notice
                  maxconn 4000
                  ca-base /etc/ssl/certs
                  crt-base /etc/ssl/private
                  ssl-default-bind-options ssl-min-ver TLSv1.2 no-tls-tickets
                  ssl-default-server-options ssl-min-ver TLSv1.2 no-sslv3
                  tune.bufsize 32768
                defaults
                  mode http
                  log global
                  option httplog
                  option http-server-close
                  option forwardfor except 127.0.0.0/8
                  option redispatch
                  option httpchk HEAD /up HTTP/1.1
                  http-check expect status 200
                  balance roundrobin
                  retries 3
                  timeout http-request 10s
                  timeout queue 1m
                  timeout connect 10s
                  timeout client 1m
                  timeout server 1m
                  timeout tunnel 1h
                  timeout http-keep-alive 10s
                  timeout check 10s
                  maxconn 3000
                  errorfile 503 /missing/503.http
                  compression algo gzip
                  compression type text/html
                  default-server inter 3s fastinter 1s init-addr last,libc,none slowstart 5s
                frontend web
                  bind :80 name plain
                  acl unused path /unused
                  use_backend app if { path_beg /app }
                  use_backend static if { path_beg /static }
                  default_backend none
                frontend redirects
                  bind :81
                  redirect scheme https code 301
                  default_backend app
                backend app
                  cookie JSESSIONID prefix nocache
                  server a 10.0.0.1:443 check ssl verify none cookie a maxconn 9 on-marked-down shutdown-sessions
                  server b 10.0.0.2:443 check ssl verify none cookie b maxconn 9 on-marked-down shutdown-sessions
                backend static
                  server a 10.0.0.1:80 send-proxy cookie a
                backend none
                  http-request deny deny_status 404
                backend unused
                  server a 10.0.0.1:80 check
                backend counters
                  stick-table type ip size 1k store http_req_rate(10s)
                listen db
                  mode tcp
                  bind :3306
                  option tcplog
                  option mysql-check user haproxy post-41
                  server a 10.0.0.1:3306 check port 3307
                  server b 10.0.0.2:3306 check port 3307 backup
                listen old
                  disabled
                  bind :82
                  server a 10.0.0.1:80
                listen stats
                  bind :8404
                  stats enable
                  stats uri /
                """));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
            server { @P }|server { server_name b; keepalive_timeout 5; @P } ~ :2 keepalive_timeout: a listener has one
            keepalive_timeout 5;|server { listen 81; @P }|server { keepalive_timeout 9; @P }|\
            server { server_name b; @P } ~ :1 keepalive_timeout: a listener has one
            server { @P }|server { server_name b; underscores_in_headers on; @P } ~ :2 underscores_in_headers: it is
            keepalive_timeout 9 8;|server { @P } ~ keepalive_timeout: argument 2 is left out
            server { location / { keepalive_timeout 0; proxy_pass http://10.0.0.1; } } ~ keepalive_timeout: it is
            server { proxy_cache c; proxy_ignore_headers X-Accel-Redirect Set-Cookie; @P } ~ argument 2 is left out
            server { proxy_cache c; proxy_cache_min_uses 3; @P } ~ proxy_cache_min_uses: a response is stored
            server { auth_request /a; @P location = /a { proxy_cache c; proxy_pass http://10.0.0.2; } } \
            ~ proxy_cache: it is left out for the requests of auth_request
            proxy_next_upstream off;|server { auth_request /a; @P location = /a { proxy_pass http://10.0.0.2; } } \
            ~ :1 proxy_next_upstream: it is left out for the requests of auth_request
            server { error_page 502 /nginx.conf; @P location = /nginx.conf { root @DIR@; \
            add_header Retry-After 9 always; } } ~ add_header: it is left out where error_page leads
            server { error_page 502 @e; @P location @e { more_set_headers "A: 1"; return 503 down; } } \
            ~ more_set_headers: it is left out where error_page leads
            server { auth_request /a; error_page 401 = @in; @P location = /a { proxy_pass http://10.0.0.2; } \
            location @in { add_header Set-Cookie a=1; return 302 /in; } } ~ add_header: it is left out where error_page
            server { @P location /f/ { internal; root /srv; expires 1h; } } ~ expires: it is left out where X-Accel
            gzip on;|server { root /srv; location / { try_files $uri @a; } \
            location @a { gzip off; proxy_pass http://10.0.0.1; } } ~ :1 gzip: it is left out
            """)
    void nginxReports(String lines, String finding, @TempDir Path directory) throws Exception {
        String source = lines.replace("@P", PASS).replace('|', '\n');
        assertThat(Imports.report(Imports.of(directory, "nginx.conf", source))).contains(finding);
    }

    @Test
    void theUsualSettingsOfNginxNeedNoAction(@TempDir Path directory) throws Exception {
        Certificates.write(directory, "site", Certificates.ecdsa("site.test"));
        Imports.valid(directory, Imports.of(directory, "nginx.conf", """
                http {
                  default_type application/octet-stream; keepalive_timeout 65; client_max_body_size 9m;
                  client_header_timeout 9s; access_log /var/log/nginx/access.log combined buffer=32k;
                  ssl_protocols TLSv1.2 TLSv1.3; ssl_session_timeout 1d; ssl_session_tickets off;
                  ssl_certificate site.pem; ssl_certificate_key site.key; ssl_trusted_certificate site.pem;
                  gzip on; gzip_types text/css; gzip_comp_level 5; gzip_min_length 256; gzip_static on;
                  set_real_ip_from 10.0.0.9; real_ip_header X-Forwarded-For; real_ip_recursive on;
                  limit_req_zone $binary_remote_addr zone=a:1m rate=9r/s; limit_req_status 429;
                  proxy_http_version 1.1; proxy_set_header Connection ""; proxy_redirect off; proxy_read_timeout 9s;
                  index index.html; root /srv; add_header X-Frame-Options DENY always;
                  upstream app { least_conn; server 10.0.0.1 max_fails=3 fail_timeout=9s; keepalive_timeout 9s; }
                  upstream unused { ip_hash; server 10.0.0.1 weight=2; }
                  server { listen 80 default_server; return 301 https://$host$request_uri; }
                  server {
                    listen 443 ssl http2; server_name site.test; error_page 500 502 /50x.html;
                    location / { try_files $uri $uri/ /index.html; }
                    location = /index.html { expires -1; }
                    location = /50x.html { internal; expires -1; }
                    location /staff { auth_request /auth; proxy_pass http://app; }
                    location = /auth { internal; proxy_pass_request_body off; proxy_set_header Content-Length "";
                      proxy_method GET; proxy_buffering off; proxy_pass http://app; }
                    location /assets/ { alias /srv/a/; expires 1y; access_log off; try_files $uri =404; }
                    location /app { try_files $uri @app; }
                    location @app { proxy_pass http://app; }
                    location /api { limit_req zone=a burst=5 nodelay; proxy_pass https://app;
                      limit_except GET { deny all; } }
                    location /rpc { grpc_pass grpc://app; }
                    location /old { rewrite ^/old(.*) /api$1 last; }
                    location /private { deny all; return 404; }
                    location /up { return 200 ok; }
                  }
                  server { listen 443 ssl; server_name b.test; client_header_timeout 5s; keepalive_timeout 65;
                    return 204; }
                }
                stream {
                  proxy_timeout 9s; proxy_connect_timeout 1s; proxy_responses 1;
                  server { listen 53 udp; proxy_pass 10.0.0.1:53; }
                  server { listen 53; ssl_preread on; allow 10.0.0.0/8; deny all; proxy_pass 10.0.0.1:53; }
                }
                """));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
            @L|http-request auth realm a b if { path /a } ~ http-request auth: argument 3 is left out
            @L|http-request allow a if { path /a }|http-request deny ~ http-request allow: argument 1 is left out
            maxconn 9 9|@L ~ maxconn: argument 2 is left out
            @L|acl a query(with_qm) ?a|http-request deny if a ~ the argument of query has no equivalent
            """)
    void haproxyRefusesAGuardThatIsPartlyLeftOut(String lines, String finding, @TempDir Path directory)
            throws Exception {
        assertRefusedGuard(haproxy(lines, directory), finding);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', textBlock = """
            auth_basic a; auth_basic_user_file a b; ~ auth_basic_user_file: argument 2 is left out
            deny 10.0.0.1 10.0.0.2; ~ deny: has a parameter
            rewrite ^/a /b last c; ~ rewrite: has a parameter
            location /a { return 403 a b; } ~ return: has a parameter
            auth_request /a; location = /a { internal; proxy_pass_request_headers off; proxy_pass http://10.0.0.2; } \
            ~ proxy_pass_request_headers: it is left out for the requests of auth_request
            auth_request /a; location = /a { internal; proxy_method POST; proxy_pass http://10.0.0.2; } \
            ~ proxy_method: it is left out for the requests of auth_request
            error_page 502 /nginx.conf; location = /nginx.conf { root @DIR@; add_header X-Frame-Options DENY always; } \
            ~ add_header: requests also pass another location
            """)
    void nginxRefusesAGuardThatIsPartlyLeftOut(String lines, String finding, @TempDir Path directory) throws Exception {
        assertRefusedGuard(Imports.of(directory, "nginx.conf", "server { " + lines + PASS + " }"), finding);
    }

    private static void assertRefusedGuard(ImportResult result, String finding) {
        assertThat(result.report().guards()).as(Imports.report(result)).anyMatch(line -> line.contains(finding));
    }

    @ParameterizedTest
    @CsvSource({"'', 1m", "proxy_read_timeout 9s;, 9s"})
    void anAuthenticationServiceKeepsItsTimeout(String line, String timeout, @TempDir Path directory) throws Exception {
        ImportResult result = Imports.of(
                directory,
                "nginx.conf",
                "server { auth_request /a; " + PASS + " location = /a { " + line + " proxy_pass http://10.0.0.2; } }");
        Imports.valid(directory, result);
        assertThat(result.yaml()).containsPattern("\\stimeout: " + timeout);
    }

    @Test
    void aSyntaxErrorNamesANoBreakSpace(@TempDir Path directory) {
        assertThatThrownBy(() -> Imports.of(directory, "nginx.conf", "server {\nlisten\u00a080;\n}"))
                .hasMessageContaining(":2: no-break space U+00A0");
    }

    private static ImportResult haproxy(String lines, Path directory) throws Exception {
        return Imports.of(
                directory, "haproxy.cfg", ("defaults|mode http|" + lines.replace("@L", LISTEN)).replace('|', '\n'));
    }
}
