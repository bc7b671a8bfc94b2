package io.millrace.proxy.feature.importer.haproxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.core.ImportResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A directive that keeps users apart, denies or limits is translated, or makes {@code check} fail. */
final class HaproxyGuardsTest {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
            http-reuse never ; idle-connections: {max: 0}
            option http-server-close ; idle-connections: {max: 0}
            server b 10.0.0.2:80 max-reuse 0 ; idle-connections: {max: 0}
            server b 10.0.0.2:80 pool-max-conn 7 ; idle-connections: {max: 7}
            @CONN|@TRACK src|http-request deny if { sc0_conn_cur ge 3 } ; concurrency-limit: {max: 2 group: web}
            @CONN|@TRACK src|http-request deny if { sc_conn_rate(0) gt 3 } ; rate: 3/9s
            cookie S insert postonly|server b 10.0.0.2:80 cookie b ; no-cache: true
            http-response set-header A 1 unless { res.hdr(a) -m found }|http-response set-header B 2 ; {default: {A: '1'}}
            option external-check|external-check command /bin/true|server b 10.0.0.2:80 check ; type: command
            @SPARE ; name: backup tier: 1 endpoints: ['10.0.0.3:80' '10.0.0.4:80']
            http-request deny if { hdr_len(x-k) 3 } ; ^.{3}$
            server b 10.0.0.2:80 weight 20% ; weight: 20
            http-request return content-type text/plain lf-string at%[date] ; at%{time}
            @CONN|@COUNT|@REJECT { sc0_conn_cur gt 3 } or { src_conn_rate ge 5 } ; connection-limit: {max: 3 group: web rate: 4/9s}
            @CONN|@REJECT { src_conn_cur ge 3 }|@COUNT ; connection-limit: {max: 3 group: web}
            @CONN|@TRACK src|@COUNT|http-request deny if { sc0_conn_cur ge 3 } ; connection-limit: {max: 2 group: web}
            mode tcp|@CONN|tcp-request content track-sc0 src|tcp-request content reject if { sc0_conn_cur gt 3 } ; connection-limit: {max: 3
            @CONN|@COUNT if !{ src 10.0.0.7 }|@REJECT { sc0_conn_cur gt 3 } !{ src 10.0.0.8 } ; except: [10.0.0.7 10.0.0.8]
            @CONN|@COUNT|@REJECT { sc0_conn_cur gt 3 } or { src 10.0.0.8 } ; deny: [10.0.0.8]
            acl has res.hdr_cnt(a) gt 0|http-response add-header A 1 if ! has { status 200 } ; status: '200' default: {A: '1'}
            acl has res.hdr(Set-Cookie),lower -m sub secure|rspirep ^(set-cookie:.*) \\1\\x3bSecure if !has !{ ssl_fc } ; name: set-cookie
            http-request deny if { hdr_len(x-k) lt 3 } ; ^.{02}$
            http-request deny if { hdr_val(content-length) ge 10 } ; ^0*([1-9][0-9]{1})$
            reqrep ^([^\\ ]*\\ /)old/(.*) \\1new/\\2 ; prefix: /new/
            option httpchk GET /a{b}|server b 10.0.0.2:80 check ; /a%7Bb%7D
            log log_host local0 ; to: stdout
            stick-table type ip size 1|stick on dst|server b 10.0.0.2:80 ; balance: first-available
            backend b|server b my_app:443 ssl verify none ; server-name: my-app
            retry-on none ; retries: {count: 0}
            retry-on conn-failure|retries 1 ; retries: {count: 0}
            retries 1 ; retries: {count: 1}
            retry-on conn-failure 503|retries 3 ; retries: {count: 3 statuses: 503}
            @TABLE|@TRACK src|@LIMIT|@TLS ; group: web
            @TLS|maxconn 50|frontend other|bind :81 ; max-connections: 25
            server b 10.0.0.2:80 maxconn 2|server c 10.0.0.3:80 maxconn 9 ; per-endpoint: 2
            http-response del-header ^x-secret -m reg ; remove-regex: [^x-secret]
            http-request del-header X-A if { path -m beg /a } ; remove: [X-A]
            http-request wait-for-body time 1s ; buffering: {request: 16KiB response: off}
            default_backend b|backend b|option http-buffer-request|timeout http-request 4s|server b 10.0.0.2:80 ; min-body-rate: 4096
            retries 1|http-request disable-l7-retry if { path /pay } ; /pay} pool: web retries: {count: 0}
            @TLS strict-sni ; unknown-names: strict
            @TLS ciphers ECDHE-RSA-AES256-GCM-SHA384 curves secp384r1 ; ciphers: [AES-256-GCM] curves: [P-384]
            @TLS|timeout client-hs 2s ; handshake-timeout: 2s
            @TLS|global|tune.ssl.lifetime 60 ; tickets: off
            @TLS|global|tune.h2.max-concurrent-streams 8 ; max-streams: 8
            @TLS ciphers ECDH+AESGCM:!aNULL curves X25519|global|tune.ssl.default-dh-param 2048 ; protocol: https
            @TLS|maxconn 50 ; limits: {connections: 50}
            bind :81 maxconn 5|maxconn 50 ; max-connections: 5 when-full: wait
            bind :::80 v6only ; bind: '[::]:80'
            global|tune.bufsize 8k|tune.http.maxhdr 20 ; limits: {fields: 20 head: 8192 target: 8192}
            option http-buffer-request|timeout http-request 4s ; request-body: 4s} limits: {min-body-rate: 4096}
            backend b|server b b.test:443 ssl|global|ssl-default-server-options force-tlsv13 ; profile: modern
            option originalto|option forwarded|http-send-name-header X-S ; remove: [X-Original-To Forwarded X-S]
            http-request set-src hdr(x-forwarded-for) if { src 10.0.0.1 }|http-request set-header X-Forwarded-For %[src] ; X-Forwarded-For: '%{real_client}'
            @TABLE|@TRACK src|@LIMIT|@TLS|redirect scheme https if !{ ssl_fc } ; rate: 5/1500ms
            @TABLE|@TRACK src|@LIMIT { path /a }|http-request auth unless { http_auth(u) }|userlist u ; realm: web}} rate-limit:
            """)
    void translates(String lines, String expected) throws Exception {
        assertThat(yaml(lines)).contains(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            @USE ; cache:
            acl p path /a /c|http-request add-header X 1 if p { path_beg /a }|http-request allow if p|use_backend b if { path_beg /a }|backend b|server b 10.0.0.2:80 ; /a} pool: web
            @USE|http-response cache-store other ; cache:
            option http-server-close|option http-keep-alive ; idle-connections
            option http-server-close|no option http-server-close ; idle-connections
            retries 3|retry-on conn-failure empty-response ; retries:
            stats enable|stats scope . ; admin:
            resolvers r|nameserver a kube-dns.kube-system.svc.cluster.local:53 ; servers
            http-request deny if { hdr(a:b) -m found } ; 403
            .if defined(UNSET)|log stdout local0|.endif|acl a path /a ; access-log
            """)
    void leavesOut(String lines, String key) throws Exception {
        assertThat(yaml(lines)).doesNotContain(key);
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
            @USE|@STORE unless { res.hdr(x-personal) -m found } ; cache-store
            @USE|@STORE if { status 200 } ; cache-store
            @USE|http-response set-header Cache-Control private|@STORE ; earlier edits
            @USE|http-response add-header Vary X-User|@STORE ; earlier edits
            @USE unless { capture.req.uri -m sub token }|@STORE ; without the query
            @USE unless { urlp(sid) -m found }|@STORE ; are decoded
            http-request set-header Host %[hdr(x-tenant)]|@USE|@STORE ; edit of Host
            cache c|new-setting on ; new-setting
            backend b|http-reuse never|server b 10.0.0.2:80 proto h2 ; share HTTP/2
            bind :::81 v6only ; IPv4 clients
            @TABLE|@TRACK src|@LIMIT { path /a }|http-request deny if { sc0_http_req_rate gt 9 } { path /b } ; share a stick table
            @TABLE peers all|@TRACK src|@LIMIT ; scope: cluster
            @TABLE|@TRACK src table all/t|@LIMIT ; no plain limit
            @TABLE|@TRACK src|http-request deny if { sc_http_req_rate(0,other) gt 5 } ; no plain limit
            @TABLE|@TRACK hdr_ip(x-forwarded-for,-1)|@LIMIT ; no plain limit
            @TABLE|http-request set-header X-K %[src]|@TRACK hdr(x-k)|@LIMIT ; no plain limit
            @TABLE|@TRACK src if { capture.req.uri -m sub login }|@LIMIT ; without the query
            @CONN|@COUNT|http-request deny if { sc0_conn_cur ge 3 } { path /a } ; one connection-limit
            @CONN|@COUNT|@REJECT { sc0_conn_cur gt 9 }|@REJECT { sc0_conn_cur gt 3 } ; one connection-limit
            @CONN|@COUNT|@REJECT { sc0_conn_cur gt 3 } !{ src 10.0.0.8 }|@REJECT { sc0_conn_cur gt 3 } ; one connection-limit
            @CONN|@COUNT|acl c sc0_conn_cur gt 3|@REJECT c !{ src 10.0.0.0/8 } or c { src 10.0.0.8 } ; one connection-limit
            @CONN|@COUNT|@REJECT !{ sc0_conn_cur gt 3 } ; one connection-limit
            @CONN|@COUNT|http-request allow if { path /a }|http-request deny if { sc0_conn_cur gt 3 } ; one connection-limit
            @CONN|@COUNT|bind :81 accept-proxy|http-request deny if { sc0_conn_cur gt 3 } ; one connection-limit
            @CONN|@REJECT { src_conn_cur gt 3 } ; one connection-limit
            @CONN peers all|@COUNT|@REJECT { sc0_conn_rate gt 3 } ; each node
            http-response set-header A 1 if !{ res.hdr(a) -m found } or { status 200 } ; res.hdr
            @SPARE|http-request deny if { path /a } ; live servers
            @SPARE|frontend other|bind :81|default_backend p ; live servers
            http-response set-header A 1 unless { res.hdr(b) -m found } ; res.hdr
            http-request set-path /a%[path]|http-request deny if { url_sub x } ; without the query
            http-request deny if { url_beg http:// } ; the scheme
            http-request allow if { query,url_dec -m reg ^[^<]*$ }|http-request deny ; not decoded
            rate-limit sessions 10 ; each client alone
            global|maxsslconn 10 ; maxsslconn
            global|harden.reject-privileged-ports.tcp on ; harden
            global|tune.h2.fe.glitches-threshold 5 ; glitches
            server b 10.0.0.2:80 agent-check ; agent-port
            server b 10.0.0.2:80 agent-check agent-port 81 agent-addr agent.test ; agent-addr
            server b /run/b.sock agent-check agent-port 81 ; agent-addr
            maxconn many ; maxconn
            server b 10.0.0.2:80 maxconn 1|use-server b if { path /b } ; several pools
            http-request set-var(txn.k) hdr(x-k)|http-request deny unless { var(txn.k) -m str k } ; every value
            capture request header K len 1|http-request deny if { capture.req.hdr(0) -m str k } ; full length
            http-request deny unless { urlp_reg(id) ^[^%]*$ } ; are decoded
            http-request deny if { cook_sub() bad } ; any cookie
            http-request deny if { nbsrv(other) eq 0 } ; live servers
            http-request redirect location /login if { capture.req.uri -m sub admin } ; without the query
            bind :81 accept-proxy|http-request deny if { dst_port 8443 } ; PROXY header
            http-request set-header X-Real-IP %[hdr(x-forwarded-for)] ; forge
            http-request del-header Upgrade ; WebSockets
            http-request del-header ^up -m reg ; WebSockets
            http-request replace-header X-A a b|http-request deny if { hdr(x-a) b } ; edited by pattern
            http-request replace-header X-Forwarded-For a b ; writes this header
            @USE|http-response replace-header Cache-Control a private|@STORE ; edited by pattern
            http-request set-uri %[path] ; the query
            http-request replace-uri ^([^?]*)(.*) \\1 ; the query
            http-request set-mark 1 ; set-mark
            option http-restrict-req-hdr-names reject ; punctuation
            http-send-name-header Host ; rewrite.host
            source 10.0.0.9 interface eth1 ; interface
            tcp-request later reject ; tcp-request later
            @TLS ciphers AES256-SHA ; your policy
            @TLS|global|ssl-default-bind-curves secp521r1 ; your policy
            backend b|server b b.test:443 ssl ciphersuites TLS_AES_256_GCM_SHA384 ; your policy
            bind :443 ssl crt-list options ; crt-list
            bind :443 ssl crt-list filters strict-sni ; filters
            .if defined(UNSET)|http-request del-header X-User|.endif ; not set
            .if !defined(UNSET)|http-request allow|.endif ; old machine
            .if version_before(3.0)|http-request deny|.endif ; skips it
            """)
    void blocks(String lines, String reason) throws Exception {
        Files.writeString(directory.resolve("options"), "a.pem [ssl-min-ver TLSv1.3]\n");
        Files.writeString(directory.resolve("filters"), "a.pem *.a.test !inner.a.test\n");
        ImportResult result = imported(lines);

        assertThat(flat(result)).containsPattern("unresolved-import:.*\\Q" + reason + "\\E.* listeners:");
        assertThat(Imports.read(directory, result)).isNotInstanceOf(ConfigReader.Valid.class);
    }

    @Test
    void aLimitByAProxysHeaderNeedsTrustedProxies() throws Exception {
        String limit = "@TABLE|@TRACK hdr_ip(CF-Connecting-IP,-1)|@LIMIT";
        assertThat(Imports.report(imported(limit))).containsPattern("To do.*\\n.*would share one limit");
        assertThat(Imports.report(imported("http-request set-src hdr(x-forwarded-for) if { src 10.0.0.9 }|" + limit)))
                .doesNotContain("trusted-proxies");
    }

    @Test
    void aNameServerKeepsItsVariable() throws Exception {
        ImportResult result = imported("resolvers r|nameserver a ${DNS}:53");
        assertThat(result.report().refused()).isZero();
        assertThat(ConfigReader.read("a.yaml", result.yaml().replace("${DNS}", "${UNSET_DNS:-127.0.0.1}")))
                .isInstanceOf(ConfigReader.Valid.class);
        assertThat(result.yaml()).contains("${DNS}:53");
    }

    @Test
    void aVerifiedNameFromTheRequestIsRefused() throws Exception {
        assertThat(imported("backend b|server b 10.0.0.2:443 ssl sni req.hdr(host)")
                        .toString())
                .contains("cannot come from the request");
    }

    @Test
    void aLimitOnTheLengthMatchesExactlyTheLargerNumbers() {
        for (int limit : new int[] {0, 8, 9, 10, 99, 190, 1024}) {
            var above = Pattern.compile(AclTranslator.numbersAbove(limit)).asPredicate();
            assertThat(IntStream.range(0, 11_000))
                    .as("limit %d", limit)
                    .allMatch(length -> above.test("0".repeat(length % 2) + length) == (length > limit));
        }
    }

    @Test
    void aBindGetsOnlyTheAddressOfItsOwnName() {
        String hosts = "10.0.0.1 lb2 # lb\n\n10.0.0.2\tlb.test LB\n";
        assertThat(HaproxyAddress.parse("lb:80").resolvedIn(hosts.lines()).text())
                .isEqualTo("10.0.0.2:80");
        assertThat(HaproxyAddress.parse("other:80").resolvedIn(hosts.lines()).isHostName())
                .isTrue();
    }

    @Test
    void theDenialsOfABackendNeedItsFrontend() throws Exception {
        assertThat(flat(Imports.of(directory, "haproxy.cfg", "backend b\nhttp-request deny\nserver a 10.0.0.1:80\n")))
                .contains("unresolved-import", "need a listener");
    }

    private ImportResult imported(String lines) throws Exception {
        String source = ("cache c|defaults|mode http|listen web|bind :80|server a 10.0.0.1:80|" + lines)
                .replace("@TLS", "bind :443 ssl crt a.pem")
                .replace("@CONN", "stick-table type ip size 1k store conn_cur,conn_rate(9s)")
                .replace(
                        "@SPARE",
                        "use_backend s if { nbsrv(p) lt 1 }|default_backend p|backend p|server p 10.0.0.2:80 check"
                                + "|backend s|server s 10.0.0.3:80 check|server t 10.0.0.4:80 check")
                .replace("@COUNT", "tcp-request connection track-sc0 src")
                .replace("@REJECT", "tcp-request connection reject if")
                .replace("@USE", "http-request cache-use c")
                .replace("@STORE", "http-response cache-store c")
                .replace("@TABLE", "stick-table type ip size 1k store http_req_rate(1500)")
                .replace("@TRACK", "http-request track-sc0")
                .replace("@LIMIT", "http-request deny if { sc_http_req_rate(0) gt 5 }");
        return Imports.of(directory, "haproxy.cfg", source.replace('|', '\n'));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            @TABLE nopurge|@TRACK src|@LIMIT ; nopurge
            stick-table type string len 8 size 1k|stick on hdr(x-user)|server b 10.0.0.2:80 ; len
            stick-table type ip size 1k write-to all/t|stick on src|server b 10.0.0.2:80 ; write-to
            """)
    void reportsTheOptionsOfAStickTable(String lines, String option) throws Exception {
        assertThat(imported(lines).yaml()).contains("stick-table: " + option + " is left out");
    }

    private String yaml(String lines) throws Exception {
        Files.writeString(directory.resolve("u.htpasswd"), "");
        ImportResult result = imported(lines);
        Imports.valid(directory, result);
        return flat(result);
    }

    /** The output on one line, without comments and commas. */
    private static String flat(ImportResult result) {
        return result.yaml().replaceAll("# .*|,", "").replaceAll("\\s+", " ");
    }
}
