package io.millrace.proxy.feature.importer.haproxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.core.ImportResult;
import io.millrace.proxy.feature.importer.core.Outcome;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HaproxyImportTest {

    private static final String HTTP = "defaults\nmode http\nlisten web\nbind :80\nserver a 10.0.0.1:80\n";

    @TempDir
    Path directory;

    @Test
    void reducesTheUsualForwardingRulesToNothing() throws Exception {
        assertThat(yaml(HTTP + """
                        option forwardfor
                        http-request del-header X-Forwarded-For
                        http-request set-header X-Forwarded-Proto https if { ssl_fc }
                        http-request set-header X-Forwarded-Proto http if !{ ssl_fc }
                        http-request set-header X-Forwarded-Host %[req.hdr(host)]
                        """))
                .contains("pool: web", "underscore-names: allow")
                .doesNotContain("request-headers", "routes", "route-order", "path-form");
    }

    @Test
    void mapsTheShutdownOfSessionsToCloseOn() throws Exception {
        String source = """
                listen db
                  bind :5432
                  default-server check on-marked-down shutdown-sessions
                  server a 10.0.0.5:5432 on-marked-up shutdown-backup-sessions
                  server b 10.0.0.6:5432 backup
                """;
        assertThat(yaml(source)).contains("close-on: [down, maintenance, failback]", "overprovisioning: off");
        assertThat(yaml(source.replace(" backup\n", "\n"))).contains("close-on: [down, maintenance]");
        assertThat(yaml(source.replace("check ", ""))).contains("close-on: [maintenance, failback]");
        assertThat(yaml(source.replace("on-marked-down shutdown-sessions", ""))).contains("close-on: [failback]");
    }

    @Test
    void inheritsFromTheLatestOrTheNamedDefaults() throws Exception {
        assertThat(yaml("""
                        defaults base
                          mode http
                          timeout server 7000
                          default-server weight 3
                        defaults longer from base
                          timeout connect 3s
                        defaults
                        listen plain
                          bind :81
                          server a 10.0.0.1:81
                        listen web from longer
                          bind :82
                          server a 10.0.0.2:82
                          default-server weight 5
                          server b 10.0.0.3:82
                        """))
                .contains(
                        "{name: plain, bind: ':81', protocol: tcp, pool: plain}",
                        "timeouts: {stream-idle: off}, endpoints: ['10.0.0.1:81']",
                        "connect: 3s, connect-budget: 12s, response-head: 7s",
                        "{address: '10.0.0.2:82', weight: 3}, {address: '10.0.0.3:82', weight: 5}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            defined(A) ; 81
            !defined(A) || streq("$A",no) ; 83
            0 && 1 || 1 && (0 || version_atleast(2.4)) ; 81
            1 || 0 && 0 ; 81
            version_before(2.0) || "${MISSING-0}" ; 83
            """)
    void takesOneBranchOfAConditionalBlock(String condition, int port) throws Exception {
        assertThat(yaml("global\nsetenv A yes\nlisten a\nserver a 10.0.0.1:1\n.if " + condition
                        + "\nbind :81\n.elif 0\n.if 1\nbind :82\n.endif\n.else\nbind :83\n.endif\n"))
                .contains("bind: ':" + port + "'");
    }

    @Test
    void leavesAnUnsetVariableOfAnAddressToMillrace() throws Exception {
        ImportResult result = imported("listen a\nbind \":${PORT-8080}\"\nserver a \"${APP}:80\"\n");
        assertThat(result.report().refused()).isZero();
        assertThat(result.yaml()).contains(":8080", "${APP}:80");
    }

    @Test
    void givesEachPortOfARangeItsPoolIfServersFollowThePort() throws Exception {
        assertThat(yaml("""
                        listen ftp
                          bind :2000-2001
                          server a 10.0.0.1:+10
                        listen same
                          bind :3000-3001,unix@/run/a.sock mode 600
                          server a /run/b.sock
                        """))
                .contains("'10.0.0.1:2010'", "'10.0.0.1:2011'", "':3000-3001'", "unix:/run/b.sock", "mode: '600'");
    }

    @Test
    void findsCertificatesInDirectoriesAndLists() throws Exception {
        Path certificates = Files.createDirectory(directory.resolve("certs"));
        certificate("certs/a.pem");
        certificate("b.pem");
        Files.writeString(certificates.resolve("a.pem.issuer"), "");
        Files.writeString(directory.resolve("list"), "# sites\nb.pem [alpn h2] b.test\n");
        Certificates.writeAuthority(directory, "ca", Certificates.authority());
        assertThat(yaml(HTTP + "bind :443 ssl crt certs crt-list list ssl-min-ver TLSv1.3 alpn http/1.1"
                        + " verify required ca-file ca.pem\n"))
                .contains("[certs/a.pem, b.pem]", "profile: modern", "{mode: required, ca: ca.pem}", "{enabled: off}");
    }

    @Test
    void routesByServerNameAndClosesWhatTheRulesReject() throws Exception {
        assertThat(yaml("""
                        frontend tls
                          bind :443
                          tcp-request inspect-delay 5s
                          tcp-request connection reject if { src 192.0.2.0/24 }
                          tcp-request content reject if { req.ssl_sni -i admin.test } !{ src 10.1.2.3/8 }
                          tcp-request content accept if { req_ssl_hello_type 1 }
                          use_backend a if { req.ssl_sni -m end .test }
                        backend a
                          server a 10.0.0.1:443 send-proxy-v2
                        """))
                .contains(
                        "protocol: tls-passthrough",
                        "access: {deny: [192.0.2.0/24]}",
                        "{host-regex: \\.test$, not: {host: admin.test}}",
                        "{host-regex: \\.test$, source: 10.0.0.0/8}",
                        "proxy-protocol: v2");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
            balance source ; hash: {on: source} timeouts
            balance source|hash-balance-factor 150 ; hash: {on: source, bounded-load: '1.50'}
            redirect scheme https ; redirect: {scheme: https, status: 302}
            balance hdr(X-User) ; on: {header: X-User}
            cookie S insert httponly secure maxlife 1h ; {cookie: {name: S, max-age: 1h, secure: always}}
            cookie JSESSIONID prefix ; {name: JSESSIONID, mode: prefix}
            stick-table type ip size 1m expire 30m|stick on src ; {table: {on: source, idle: 30m}}
            option httpchk ; type: http, method: OPTIONS
            option httpchk GET /up HTTP/1.1\\r\\nHost:\\ a.test ; host: a.test, path: /up
            option httpchk|http-check send meth GET uri /up|http-check expect ! rstatus ^5 ; expect-status: 200-499
            option httpchk GET /|http-check expect string ok ; expect-body: ok, expect-status: 200-599
            option tcp-check|tcp-check send PING\\r\\n|tcp-check expect string +PONG ; {send: "PING\\r\\n", expect: +PONG}
            option redis-check ; expect: +PONG
            option tcp-check|tcp-check send ${A} ; send-hex: 247b417d
            server c *:81 check ; '127.0.0.1:81'
            option mysql-check user check ; send-hex: '0100000001'
            option pgsql-check user check ; 0000001400030000757365720063686563
            option smtpchk EHLO a.test ; EHLO a.test
            option ldap-check ; expect-hex: 0a0100
            option ssl-hello-chk ; type: tls, verify: false
            server c 10.0.0.3:80 check backup|server d 10.0.0.4:80 check backup ; {name: backup-2, tier: 2
            source 0.0.0.0 usesrc clientip ; transparent: true
            source 10.0.0.9 ; via: from-10.0.0.9
            server-template s 5 app.test:80 check ; 'app.test:80'
            compression algo gzip|compression type text/ application/json ; types: [text/*, application/json]
            http-request cache-use c|http-response cache-store c|cache c ; max-ttl: 1m, stale-if-error: 0s
            http-request set-timeout server 5m ; timeouts: {response-head: 5m, stream-idle: 5m}
            http-response replace-header Set-Cookie (.*) \\1\\x3b\\ Secure ; name: Set-Cookie
            reqirep ^Host: Host:\\ a.test ; set: {Host: a.test}
            rspirep ^Location:\\ http://(.*) Location:\\ /\\1 ; regex: '(?i)^http://(.*)', to: /$1
            rsprep ^(X-A:.*) \\1x ; regex: ^(.*), to: $1x
            timeout server 15min ; response-head: 15m
            reqrep ^([^\\ ]*\\ /)old/(.*) \\1\\2 ; {path-prefix: /old/}, pool: web, rewrite: {prefix: /}
            option httpchk GET /{a} ; /%7Ba%7D
            errorfile 503 /missing/503.http ; pool: web
            backend b|server-template s 3 _web._tcp.a.test check ; srv: _web._tcp.a.test
            http-request set-src hdr(x-forwarded-for) if { src 10.0.0.0/8 } ; trusted-proxies: [10.0.0.0/8]
            reqrep ^([^\\ :]*)\\ /old/(.*) \\1\\ /new/\\2 ; {path-prefix: /old/}, pool: web, rewrite: {prefix: /new/}
            reqadd X-A:\\ b|rspidel ^Server:.* ; remove: [Server]
            reqadd X-Forwarded-Proto:\\ https ; {set: {X-Forwarded-Proto: https}}
            maxconn 50 ; max-connections: 50 when-full: wait
            log 10.0.0.7 local0 ; syslog+udp://10.0.0.7:514
            resolvers dns|nameserver a 10.0.0.53:53|hold valid 10s ; servers: ['10.0.0.53:53']
            """)
    void translatesASetting(String lines, String expected) throws Exception {
        String source =
                HTTP.replace("10.0.0.1:80", "10.0.0.1:80 check cookie a") + "server b 10.0.0.2:80 check cookie b\n";
        assertThat(yaml(source + lines.replace('|', '\n')).replace(",", "")).contains(expected.replace(",", ""));
    }

    @Test
    void keepsRoutesApartThatReplaceDifferentPrefixes() throws Exception {
        assertThat(yaml(HTTP + """
                        http-request replace-path ^/a/(.*) /\\1
                        http-request replace-path ^/b/(.*) /\\1
                        """)).contains("{match: {path-prefix: /a/b/}, pool: web, rewrite: {prefix: /}}");
    }

    @Test
    void aClientOfAUnixSocketHasNoAddress() throws Exception {
        assertThat(yaml(HTTP + "bind /run/web.sock\nhttp-request deny unless LOCALHOST\n"))
                .containsPattern("unix:/run/web.sock[^{]* respond: .status: 403");
    }

    @Test
    void aCopyOfAVariableKeepsItsConverters() throws Exception {
        assertThat(yaml(HTTP + """
                        http-request set-var(txn.a) path
                        http-request set-var(txn.b) var(txn.a),lower
                        http-request deny if { var(txn.b) -m beg /x }
                        """)).contains("{match: {path-prefix: /x, ignore-case: true}, respond: {status: 403}}");
    }

    @Test
    void expandsListsAndMaps() throws Exception {
        Files.writeString(directory.resolve("blocked"), "# networks\n192.0.2.0/255.255.255.0\n");
        Files.writeString(directory.resolve("hosts"), "a.test api\nb.test api\nc.test missing\n");
        assertThat(yaml(HTTP + """
                        http-request deny if { src -f blocked }
                        use_backend %[req.hdr(host),field(1,:),lower,map(hosts)]
                        backend api
                          server a 10.0.0.2:80
                        """))
                .contains("{source: 192.0.2.0/24}", "{match: {host: [a.test, b.test]}, pool: api} - {pool: web}");
    }

    @Test
    void servesTheErrorFileOfABackendWithoutServers() throws Exception {
        Files.writeString(directory.resolve("robots"), "HTTP/1.0 200 OK\r\nContent-Type: text/x\r\n\r\n100%{x}");
        assertThat(yaml(HTTP + "use_backend robots if { path /robots.txt }\nbackend robots\nerrorfile 503 robots\n"))
                .contains("status: 200, content-type: text/x, body: '100%%{x}'");
    }

    @Test
    void keepsPasswordsOutOfTheOutput() throws Exception {
        Files.writeString(directory.resolve("staff.htpasswd"), "");
        ImportResult result = imported(HTTP + """
                http-request auth realm Staff unless { http_auth(staff) }
                userlist staff
                  user alice insecure-password hunter2
                listen stats
                  bind :9000
                  stats enable
                  stats auth admin:hunter2
                """);
        assertThat(result.yaml() + Imports.report(result)).doesNotContain("hunter2");
        assertThat(result.yaml())
                .contains("{users-file: staff.htpasswd, realm: Staff}")
                .doesNotContain("admin:", "9000");
    }

    @Test
    void replacesAnOpenStatisticsPageByTheLocalAdminApi() throws Exception {
        assertThat(yaml(HTTP + "frontend metrics\nbind :8405\nhttp-request use-service prometheus-exporter\n"))
                .contains("admin: {}")
                .doesNotContain("8405");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "http-request lua.check",
                "filter spoe engine waf config waf.cfg",
                "http-request deny if { req.body -m sub x }",
                "http-request deny if { capture.req.uri -m sub x }",
                "http-request deny if { path,url_dec -m beg /admin }",
                "http-request deny if { path_reg ^/(?!public) }",
                "http-request deny if { src -f /missing/list }",
                "http-request deny if { hdr(x) \"$UNSET\" }",
                "http-request deny if undefined",
                "http-request set-header X-A '${HOME}'",
                "http-request set-var(txn.a) src,map_ip(x)\nhttp-request deny if { var(txn.a) -m str x }",
                "tcp-request session set-var(sess.a) ssl_c_s_dn\nhttp-request deny if { var(sess.a) -m str x }",
                "http-request replace-path (.*)x \\1\nhttp-request deny if { path /admin }",
                "tcp-request connection reject if { src_conn_cur ge 10 }",
                "use_backend web if { http_auth(u) }\nuserlist u",
                "reqideny ^X-Bad",
                "defaults\nlisten tcp\nbind :81\nhttp-request deny\nserver a 10.0.0.1:81",
                "http-request deny if { env(UNSET) -m bool }",
                ".if defined(UNSET)\nhttp-request deny\n.endif",
                "http-request deny if { var(txn.a,x) -m str x }",
                "http-request set-var(txn.a) str(x)\nhttp-request set-var(txn.a) hdr(a)\nhttp-request deny if { var(txn.a) -m str x }",
                "http-request set-var(txn.a) bool(1) if { capture.req.uri -m sub x }\nhttp-request deny if { var(txn.a) -m bool }",
                "use_backend no if { capture.req.uri -m sub x }\nbackend no\nhttp-request deny",
                "http-request deny if { src 10.0.0.4 }\nhttp-request set-src hdr(x-forwarded-for) if { src 10.0.0.0/8 }",
                "bind :81 interface eth1",
                "server b 10.0.0.2:443 ssl verify none"
            })
    void refusesAPossibleGuardSoThatCheckFails(String lines) throws Exception {
        ImportResult result = imported(HTTP + lines + "\n");
        assertThat(result.report().count(Outcome.REFUSED_GUARD)).isPositive();
        assertThat(Imports.read(directory, result)).isNotInstanceOf(ConfigReader.Valid.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"bind :80\nmode http", "global\n.if 1", "global\n.endif", "global\n.if what(1)\n.endif"})
    void reportsTheLineOfASyntaxError(String source) {
        assertThatThrownBy(() -> imported(source))
                .isInstanceOf(ImportException.class)
                .hasMessageContaining("haproxy.cfg:");
    }

    private void certificate(String name) throws IOException {
        Certificates.PemFiles files =
                Certificates.write(directory, "made", Certificates.ecdsa(name.replaceAll(".*/", "")));
        Files.writeString(directory.resolve(name), Files.readString(files.chain()) + Files.readString(files.key()));
    }

    private ImportResult imported(String source) throws Exception {
        return Imports.of(directory, "haproxy.cfg", source);
    }

    /** The valid output on one line, without comments. */
    private String yaml(String source) throws Exception {
        ImportResult result = imported(source);
        Imports.valid(directory, result);
        return result.yaml().replaceAll("# .*", "").replaceAll("\\s+", " ");
    }
}
