package io.millrace.proxy.feature.importer.haproxy;

import static io.millrace.proxy.feature.importer.SampleRequest.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.proxy.feature.importer.PeerComparison;
import io.millrace.proxy.feature.importer.PeerComparison.Reported;
import io.millrace.proxy.feature.importer.PeerProgram;
import io.millrace.proxy.feature.importer.SampleRequest;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Compares imports with the real HAProxy. {@code -Dmillrace.test.seeds=N} runs more random files. */
@Tag("lab")
@ExtendWith(OwnNetwork.class)
class HaproxyComparisonIT {

    private static final String DEFAULTS =
            "defaults\nmode http\ntimeout connect 5s\ntimeout client 30s\ntimeout server 30s\n";
    private static final String FRONTEND = DEFAULTS + "frontend web\nbind 127.0.0.1:8080\n";
    private static final String BACKENDS =
            "backend a\nserver s @A@\nbackend b\nserver s @B@\nbackend c\nserver s @C@\n";
    private static final int FRONTENDS_PER_FILE = 12;
    private static final int FILES_PER_SEED = 10;

    private static final String ALWAYS = "#what-always-differs";

    private static final Reported AMBIGUOUS = new Reported(
            ALWAYS,
            difference -> difference.millrace().equals("400")
                    && difference.request().target().matches(".*(//|\\.\\.|%).*"));
    private static final Reported LOCAL_HEADERS = new Reported(
            ALWAYS,
            difference -> difference.aspect().equals("response cache-control")
                    && difference.peer().equals("no-cache"));

    @Test
    void theFirstMatchingRuleWinsOnTheUndecodedPath(@TempDir Path directory) throws Exception {
        List<SampleRequest> requests = new ArrayList<>();
        for (String host : List.of("site.test", "API.test", "api.test:8080")) {
            SampleRequest.around("/api", "/api/secret", "/").forEach(request -> requests.add(request.withHost(host)));
        }
        requests.add(get("/api").withHeader("X_Under: 1").withHeader("X-Forwarded-For: 192.0.2.1"));
        requests.add(get("/only-get").withMethod("DELETE"));
        requests.add(get("/only-get").withMethod("get"));
        compare(
                directory,
                FRONTEND + """
                use_backend a if { path_beg /api }
                use_backend b if { path_beg /api/secret }
                use_backend c if { hdr(host) -i api.test }
                http-request deny if { path_beg /api/secret }
                http-request deny if { path /only-get } !METH_GET
                use_backend b if { path /only-get }
                """ + BACKENDS,
                requests,
                AMBIGUOUS,
                PeerComparison.OWN_ADDRESS,
                new Reported(
                        ALWAYS,
                        each -> each.request().method().equals("get")
                                && each.millrace().equals("400")));
    }

    @Test
    @Tag("import")
    void phasesBeatTheOrderOfTheFileAndRoutingSeesTheNewPath(@TempDir Path directory) throws Exception {
        compare(
                directory,
                FRONTEND + """
                use_backend guarded if { path_beg /new/ }
                redirect location /moved if { path_beg /new/gone /denied }
                http-request replace-path ^/old/(.*) /new/\\1
                http-request deny if { path_beg /denied }
                http-request allow if { path /free }
                http-request deny if { path_beg /free }
                monitor-uri /denied/ping
                default_backend a
                backend guarded
                http-request deny deny_status 405 if { path /new/x }
                server s @D@
                """ + BACKENDS,
                Stream.of(
                                "/old/a?q=1",
                                "/old/x",
                                "/old/gone",
                                "/old",
                                "/new/x",
                                "/new/a",
                                "/denied",
                                "/free",
                                "/freedom")
                        .map(SampleRequest::get)
                        .toList());
    }

    @Test
    @Tag("import")
    void replacePathReplacesTheWholePath(@TempDir Path directory) throws Exception {
        compare(directory, FRONTEND + """
                use_backend middle if { path_beg /m }
                use_backend strip if { path_beg /strip }
                use_backend regsub if { path_beg /sub }
                use_backend whole if { path_beg /whole }
                default_backend prepend
                backend middle
                http-request replace-path /v([0-9])/ /version/\\1
                server s @A@
                backend strip
                http-request replace-path /strip(/)?(.*) /\\2
                server s @B@
                backend regsub
                http-request set-path %[path,regsub(^/sub/,/)]
                server s @C@
                backend whole
                http-request set-path /index
                server s @C@
                backend prepend
                http-request set-path /app%[path]
                server s @D@
                """, SampleRequest.around("/m/v2/x", "/strip", "/sub", "/whole", "/"), AMBIGUOUS);
    }

    @Test
    @Tag("import")
    void redirectsAndLocalResponsesAreTheSame(@TempDir Path directory) throws Exception {
        compare(
                directory,
                FRONTEND + """
                http-request redirect scheme https code 301 if { path_beg /secure }
                http-request redirect prefix http://www.%[hdr(host)] drop-query if { path_beg /www }
                http-request redirect scheme https if { path /upload }
                redirect location /100%{x} code 303 set-cookie seen=1 if { path /literal }
                http-request return status 200 content-type text/plain lf-string "%[src] 5%% %%{x}" hdr X-A b if { path /me }
                http-response set-header X-Proxied yes
                http-response add-header X-Missing yes if { status 404 } || { status 500:599 }
                http-response del-header Server
                http-after-response set-header X-Always yes
                use_backend a if { path /a }
                """ + BACKENDS,
                List.of(
                        get("/secure/a%20b?q=1"),
                        get("/secure").withHost("site.test:8080"),
                        get("/upload").withBody(1),
                        get("/www?q=1"),
                        get("/literal"),
                        get("/me"),
                        get("/a"),
                        get("/a").withHeader("Want-Status: 404"),
                        get("/a").withHeader("Want-Status: 502"),
                        get("/nothing")),
                new Reported(
                        "leaves out the port",
                        difference -> difference.peer().equals("https://site.test:8080/secure")));
    }

    @Test
    @Tag("import")
    void headerRulesSeeEarlierEditsAndVariablesKeepTheOldValue(@TempDir Path directory) throws Exception {
        compare(
                directory,
                FRONTEND + """
                option forwardfor header X-Real-IP
                http-request set-var(txn.mode) req.hdr(x-mode),lower
                http-request del-header X-Mode
                http-request del-header X-Internal- -m beg
                http-request set-header X-Host %[req.hdr(host)]:%[dst_port]
                http-request set-header Host inner.test if { hdr(connection) -i upgrade }
                http-request deny if { hdr(x-mode) -m found }
                use_backend b if { var(txn.mode) -m str beta }
                use_backend c if { hdr(host) inner.test }
                default_backend a
                """ + BACKENDS,
                List.of(
                        get("/"),
                        get("/").withHeader("X-Mode: BETA"),
                        get("/").withHeader("X-Internal-A: 1"),
                        get("/").withHeader("Connection: keep-alive, Upgrade"),
                        get("/").withHeader("X-Real-IP: 192.0.2.1")),
                new Reported(
                        "get a client's X-Real-IP",
                        difference -> difference.aspect().equals("request x-real-ip")
                                && difference.millrace().equals("127.0.0.1")));
    }

    @Test
    @Tag("import")
    void aProxysHeadersThatTheRulesReadReachTheBackend(@TempDir Path directory) throws Exception {
        List<SampleRequest> requests = new ArrayList<>(List.of(get("/")));
        for (String name : List.of("X-Real-IP", "CF-Connecting-IP", "X-Original-URL", "X-Host", "X-Scheme", "Proxy")) {
            requests.add(get("/").withHeader(name + ": old"));
        }
        compare(
                directory,
                FRONTEND + """
                capture request header CF-Connecting-IP len 40
                http-request set-header X-Real-IP %[src] unless { req.hdr(X-Real-IP) -m found }
                http-request replace-header X-Original-URL old new
                http-request deny if { hdr(X-Scheme) -m found }
                http-request set-header X-Copy %[req.hdr(X-Host)] if { req.hdr(X-Host) -m found }
                http-request del-header X-Host
                default_backend a
                """ + BACKENDS,
                requests,
                new Reported(
                        "get a client's X-Real-IP",
                        difference -> difference.aspect().equals("request proxy")));
    }

    @Test
    @Tag("import")
    void anAsteriskInADeniedPathIsLiteral(@TempDir Path directory) throws Exception {
        compare(
                directory,
                FRONTEND + """
                http-request deny if { path /a* } || { path_beg /b*c } || { path_end *.bak }
                default_backend a
                """ + BACKENDS,
                Stream.of("/a*", "/a", "/ab", "/b*c/d", "/bxc", "/x*.bak", "/x.bak")
                        .map(SampleRequest::get)
                        .toList());
    }

    @Test
    @Tag("import")
    void aRuleBeforeADenialOfEverythingElseStaysOpen(@TempDir Path directory) throws Exception {
        compare(directory, FRONTEND + """
                http-request allow if { path_reg [.]pdf$ }
                http-request deny
                default_backend a
                """ + BACKENDS, List.of(get("/admin/a.pdf"), get("/admin/a.txt")));
    }

    @Test
    @Tag("import")
    void backendsThatShareACookieKeepAClientOnOneServer(@TempDir Path directory) throws Exception {
        String backend = "cookie LB insert\nserver one @A@ cookie one\nserver two @B@ cookie two\n";
        assertBoth(
                directory,
                FRONTEND + "use_backend api if { path /api }\ndefault_backend site\nbackend api\n" + backend
                        + "backend site\n" + backend,
                List.of("LB=", "B", "B"),
                site -> List.of(
                        site.observe(get("/api")).get("response set-cookie").substring(0, 3),
                        site.observe(get("/api").withHeader("Cookie: LB=two")).get("backend"),
                        site.observe(get("/").withHeader("Cookie: LB=two")).get("backend")));
    }

    @Test
    @Tag("import")
    void aConnectionRuleAlsoStopsClientsBehindATrustedProxy(@TempDir Path directory) throws Exception {
        compare(
                directory,
                FRONTEND + """
                tcp-request connection reject if { src 127.0.0.9 }
                http-request set-src hdr(x-forwarded-for) if { src 127.0.0.1 }
                default_backend a
                """ + BACKENDS,
                List.of(
                        get("/").from("127.0.0.9"),
                        get("/").withHeader("X-Forwarded-For: 127.0.0.8"),
                        get("/").withHeader("X-Forwarded-For: 127.0.0.9")),
                new Reported(ALWAYS, difference -> difference.millrace().equals("127.0.0.8, 127.0.0.1")),
                new Reported(
                        "also get 403",
                        difference -> difference.request().headers().contains("X-Forwarded-For: 127.0.0.9")
                                && difference.millrace().equals("403")));
    }

    @Test
    @Tag("import")
    void denialsSeeCookiesFlagsAndTextAsHaproxyDoes(@TempDir Path directory) throws Exception {
        List<SampleRequest> requests = new ArrayList<>(List.of(get("/"), get("/flag"), get("/six"), get("/?stats")));
        Stream.of(
                        "Cookie: a=1, c=bad",
                        "Cookie: c=bad, a=1",
                        "Cookie: c = bad",
                        "Cookie: d=",
                        "Cookie: d=1",
                        "X: ${HOME}")
                .forEach(header -> requests.add(get("/").withHeader(header)));
        compare(
                directory,
                FRONTEND + """
                stats uri /?stats
                stats auth root:other
                http-request deny if { cook(c) bad } || { cook(d) -m found } || { hdr_sub(x) '${HOME}' }
                http-request set-var(txn.tls) ssl_fc
                http-request deny if { path /flag } { var(txn.tls) -m int eq 0 }
                http-request deny if { path /six } { src ::/0 }
                default_backend a
                """ + BACKENDS,
                requests,
                new Reported(
                        "the page was protected",
                        difference -> difference.request().target().equals("/?stats")));
    }

    @Test
    @Tag("import")
    void aDenialSeesEveryHostAndRepeatedValue(@TempDir Path directory) throws Exception {
        compare(
                directory,
                FRONTEND + """
                http-request deny deny_status 400 if { hdr(host) -i inner.test }
                http-request deny if { hdr(x-key) bad } || { cook_sub(c) bad } || { path_reg ^/x.*b$ }
                default_backend a
                """ + BACKENDS,
                List.of(
                        get("http://shop.test/").withHost("inner.test"),
                        get("http://inner.test:80/").withHost("inner.test"),
                        get("http://shop.test/").withHost("shop.test"),
                        get("/").withHost("shop.test,inner.test"),
                        get("/").withHeader("X-Key: good").withHeader("x-key: bad"),
                        get("/").withHeader("X-Key: BAD"),
                        get("/").withHeader("Cookie: c=\"a;bad\""),
                        get("/xa%0Ab")),
                // Backends get the origin form.
                new Reported("", difference -> difference.aspect().equals("target")));
    }

    @Test
    @Tag("import")
    void routesThatShareAStickTableCountTogether(@TempDir Path directory) throws Exception {
        compare(
                directory,
                FRONTEND + """
                stick-table type ip size 1k expire 1h store http_req_rate(1h)
                http-request track-sc0 src if { path /a /b }
                http-request deny deny_status 429 if { sc_http_req_rate(0) gt 1 }
                use_backend b if { path /b }
                default_backend a
                """ + BACKENDS,
                List.of(get("/"), get("/a"), get("/b"), get("/"), get("/b").from("127.0.0.2")),
                new Reported("get 429", difference -> difference.aspect().equals("response retry-after")));
    }

    @Test
    @Tag("import")
    void theCacheSharesOnlyWhatHaproxyShares(@TempDir Path directory) throws Exception {
        List<SampleRequest> requests = Stream.of(
                        get("/a").withHeader("Cookie: sid=ann"),
                        get("/a").from("127.0.0.3"),
                        get("/a").from("127.0.0.2"),
                        get("/a"),
                        get("/a"),
                        get("/a").withHeader("Authorization: Basic YTpi"),
                        get("/a").withHeader("Cookie: sid=ann"))
                .map(request -> request.withHeader("Want-Header: Cache-Control: public, max-age=600"))
                .toList();
        String source = FRONTEND + """
                filter cache staff
                filter cache all
                http-request cache-use staff if { src 127.0.0.2 }
                http-request cache-use all unless { src 127.0.0.2 } || { cook(sid) -m found }
                http-response cache-store staff if { src 127.0.0.2 }
                http-response cache-store all unless { src 127.0.0.2 127.0.0.3 }
                default_backend a
                cache staff
                total-max-size 4
                cache all
                total-max-size 4
                """ + BACKENDS;
        assertBoth(directory, source, "AAAA-AA", comparison -> {
            StringBuilder served = new StringBuilder();
            for (SampleRequest request : requests) {
                served.append(comparison.observe(request).getOrDefault("backend", "-"));
            }
            return served.toString();
        });
    }

    @Test
    @Tag("import")
    void withoutReuseABackendConnectionServesOneClient(@TempDir Path directory) throws Exception {
        assertBoth(directory, FRONTEND + "default_backend c\n" + BACKENDS + "http-reuse never\n", 20, comparison -> {
            int before = comparison.backend("C").connections().size();
            for (int i = 0; i < 20; i++) {
                comparison.observe(get("/"));
            }
            return comparison.backend("C").connections().size() - before;
        });
    }

    @Test
    @Tag("import")
    void strictSniRefusesAClientWithoutAName(@TempDir Path directory) throws Exception {
        Certificates.PemFiles pem = Certificates.write(directory, "made", Certificates.ecdsa("app.test"));
        Files.writeString(directory.resolve("app.pem"), Files.readString(pem.chain()) + Files.readString(pem.key()));
        String source = DEFAULTS + "listen web\nbind 127.0.0.1:8080 ssl crt @DIR@/app.pem strict-sni\nserver s @A@\n";
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), PeerComparison.PORT);
        assertBoth(directory, source, true, comparison -> {
            TlsClients.connect(address, "app.test").close();
            return String.valueOf(catchThrowable(
                            () -> TlsClients.connect(address, null).close()))
                    .contains("unrecognized_name");
        });
    }

    @Test
    @Tag("import")
    void connectionRulesTakeTheFirstMatch(@TempDir Path directory) throws Exception {
        compare(
                directory,
                FRONTEND + """
                tcp-request connection accept if { src 127.0.0.2 }
                tcp-request connection reject if { src 127.0.0.0/29 } !{ src 127.0.0.4/31 }
                tcp-request connection accept if { src 127.0.0.3 }
                tcp-request connection reject if { src 127.0.0.5 }
                default_backend a
                """ + BACKENDS,
                IntStream.rangeClosed(1, 9)
                        .mapToObj(host -> get("/").from("127.0.0." + host))
                        .toList());
    }

    @Test
    @Tag("import")
    void passwordsRatesAndTheStatisticsPageStillKeepRequestsOut(@TempDir Path directory) throws Exception {
        // The password is "secret".
        String hash = "$5$millrace$bBK/qwNbJD/KJP.XimbPeN6zYUg2AOnKQZKOfdvGjR0";
        Files.writeString(directory.resolve("staff.htpasswd"), "alice:" + hash + "\n");
        List<SampleRequest> requests = new ArrayList<>(List.of(
                get("/admin"),
                get("/admin").from("127.0.0.2"),
                get("/"),
                get("/stats"),
                get("/admin").withHeader("Authorization: Basic YWxpY2U6c2VjcmV0"),
                get("/admin").withHeader("Authorization: Basic YWxpY2U6d3Jvbmc=")));
        requests.addAll(Collections.nCopies(4, get("/login")));
        compare(
                directory,
                FRONTEND + """
                stats uri /stats
                stats auth root:other
                stick-table type ip size 1k expire 1h store http_req_rate(1h)
                http-request track-sc0 src if { path /login }
                http-request deny deny_status 429 if { sc_http_req_rate(0) gt 2 }
                http-request auth realm Staff if { path_beg /admin } !{ src 127.0.0.2 } !{ http_auth(staff) }
                default_backend a
                """ + BACKENDS + "userlist staff\nuser alice password " + hash + "\n",
                requests,
                new Reported(
                        "the page was protected",
                        difference -> difference.request().target().equals("/stats")),
                new Reported("get 429", difference -> difference.aspect().equals("response retry-after")),
                new Reported(
                        "Failed logins get 401",
                        difference -> difference.aspect().equals("response www-authenticate")
                                && difference.millrace().startsWith(difference.peer())));
    }

    @Test
    @Tag("import")
    void onlyTheFirstLiveBackupServesAndThePrimaryReturnsAtOnce(@TempDir Path directory) throws Exception {
        String source = DEFAULTS + """
                defaults
                timeout connect 5s
                timeout check 30s
                listen db
                bind 127.0.0.1:8080
                option httpchk
                default-server check inter 50 rise 1 fall 1
                server a @A@
                server b @B@
                server c @C@ backup
                server d @D@ backup
                """;
        try (PeerComparison comparison = new PeerComparison(PeerProgram.HAPROXY, directory, source)) {
            Callable<Void> failAndRestore = () -> {
                awaitServing(comparison, "A", "B");
                comparison.backend("A").refuse();
                awaitServing(comparison, "B");
                comparison.backend("B").refuse();
                awaitServing(comparison, "C");
                comparison.backend("C").refuse();
                awaitServing(comparison, "D");
                comparison.backend("C").comeBack();
                awaitServing(comparison, "C");
                comparison.backend("A").comeBack();
                awaitServing(comparison, "A");
                comparison.backend("B").comeBack();
                awaitServing(comparison, "A", "B");
                return null;
            };
            comparison.withPeer(failAndRestore);
            comparison.withMillrace(failAndRestore);
        }
    }

    @Test
    @Tag("import")
    void theWholeQueryAndTargetAreTestedAsSent(@TempDir Path directory) throws Exception {
        List<String> tests = List.of(
                "{ query -m found }",
                "!{ query -m found }",
                "{ query -m len 0 }",
                "!{ query -m reg ^[a-z]*$ }",
                "{ query -i -m sub a=b }",
                "{ query x }",
                "{ query -m beg x } { query -m end .php }",
                "{ query,lower -m sub %3c }",
                "{ url_sub x }",
                "{ url_end .php }",
                "{ url_beg /a?x }",
                "!{ url /a }",
                "{ url_dir a }",
                "{ url_len gt 6 }",
                "{ pathq -m reg [?&]A= }",
                "{ url_sub php } !{ query -m len lt 2 }");
        StringBuilder rules = new StringBuilder();
        List<SampleRequest> requests = new ArrayList<>();
        for (int i = 0; i < tests.size(); i++) {
            rules.append("http-request deny if { hdr(host) h" + i + " } " + tests.get(i) + "\n");
            for (String target :
                    List.of("/a", "/a?", "/a?x", "/a?%78", "/b?A=B", "/a.php", "/a.php?1", "/?x=%3C.php")) {
                requests.add(get(target).withHost("h" + i));
            }
        }
        compare(directory, FRONTEND + rules + "default_backend a\n" + BACKENDS, requests);
    }

    @Test
    @Tag("import")
    void randomRulesBehaveAlike(@TempDir Path directory) throws Exception {
        for (int seed = 0; seed < Integer.getInteger("millrace.test.seeds", 2); seed++) {
            RandomRules random = new RandomRules(seed);
            StringBuilder source = new StringBuilder("# seed " + seed + "\n" + DEFAULTS);
            List<SampleRequest> requests = new ArrayList<>();
            // The harness waits for its own port, which HAProxy then binds last.
            for (int port = PeerComparison.PORT + FRONTENDS_PER_FILE - 1; port >= PeerComparison.PORT; port--) {
                source.append(random.proxies("f" + port, port));
                for (int i = 0; i < 30; i++) {
                    requests.add(random.request(port));
                }
            }
            compare(directory, source.toString(), requests);
        }
    }

    @Test
    @Tag("import")
    void randomSettingsBehaveAlikeOrAreReported(@TempDir Path directory) throws Exception {
        for (int seed = 0; seed < FILES_PER_SEED * Integer.getInteger("millrace.test.seeds", 2); seed++) {
            RandomRules random = new RandomRules(seed);
            String source = "# seed " + seed + "\n" + random.withSettings(PeerComparison.PORT);
            List<SampleRequest> requests = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                SampleRequest request = random.request(PeerComparison.PORT);
                requests.add(request.withHeader(i % 3 == 0 ? "Want-Status: 404" : "X-Forwarded-For: 198.51.100.7"));
            }
            Predicate<PeerComparison.Difference> address =
                    each -> each.aspect().matches("request x-(forwarded-for|client)");
            boolean passesAddress = source.contains("forwardfor header")
                    || !source.matches("(?s)[^\n]*\ndefaults.*forwardfor.*use_backend.*");
            compare(
                    directory,
                    source,
                    requests,
                    new Reported(
                            ALWAYS,
                            each -> passesAddress
                                    && PeerComparison.OWN_ADDRESS.covers().test(each)),
                    new Reported("except is left out", address),
                    new Reported("the address is always sent", address),
                    new Reported(
                            "no server has a cookie value", each -> each.peer().startsWith("S=; Expires=")),
                    // With errorloc, a denial is a redirect.
                    new Reported(
                            "a guard also covers its path",
                            each -> each.millrace().equals("302")
                                    && source.contains("errorloc 403")
                                    && !each.peer().equals("403")),
                    new Reported(
                            "X-Original-To is not sent", each -> each.aspect().equals("request x-original-to")),
                    new Reported(
                            "the server's name is not sent",
                            each -> each.aspect().equals("request x-server")));
        }
    }

    @Test
    @Tag("import")
    void forwardforSendsTheAddressThatSetSrcHasTaken(@TempDir Path directory) throws Exception {
        compare(
                directory,
                FRONTEND
                        + "http-request set-src hdr(x-forwarded-for) if { src 127.0.0.1 }\n"
                        + "option forwardfor\ndefault_backend a\n"
                        + BACKENDS,
                List.of(get("/").withHeader("X-Forwarded-For: 198.51.100.7")));
    }

    @Test
    @Tag("import")
    void theExceptOfEitherSectionKeepsTheAddressThatAProxyReports(@TempDir Path directory) throws Exception {
        String except = "option forwardfor except 127.0.0.1\n";
        SampleRequest request = get("/").withHeader("X-Forwarded-For: 198.51.100.7");
        for (List<String> own : List.of(List.of(except, ""), List.of("", except))) {
            compare(
                    directory,
                    DEFAULTS + "option forwardfor\nfrontend web\nbind 127.0.0.1:8080\n" + own.get(0)
                            + "default_backend a\nbackend a\nserver s @A@\n" + own.get(1),
                    List.of(request, request.from("127.0.0.2")));
        }
    }

    /** Waits until exactly these backends serve eight connections in a row. */
    private static void awaitServing(PeerComparison comparison, String... letters) {
        Await.until("only " + List.of(letters) + " serve", () -> {
            Set<String> serving = new HashSet<>();
            for (int i = 0; i < 8; i++) {
                try {
                    serving.add(comparison.observe(get("/")).getOrDefault("backend", "none"));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
            return serving.equals(Set.of(letters));
        });
    }

    private interface Observation {
        Object of(PeerComparison comparison) throws Exception;
    }

    private static void assertBoth(Path directory, String source, Object expected, Observation observation)
            throws Exception {
        try (PeerComparison comparison = new PeerComparison(PeerProgram.HAPROXY, directory, source)) {
            assertThat(comparison.withPeer(() -> observation.of(comparison)))
                    .as("HAProxy")
                    .isEqualTo(expected);
            assertThat(comparison.withMillrace(() -> observation.of(comparison)))
                    .as("Millrace")
                    .isEqualTo(expected);
        }
    }

    private static void compare(Path directory, String source, List<SampleRequest> requests, Reported... reported)
            throws Exception {
        try (PeerComparison comparison = new PeerComparison(PeerProgram.HAPROXY, directory, source)) {
            comparison.assertSameBehaviour(
                    requests,
                    Stream.concat(Stream.of(PeerComparison.FORWARDED, LOCAL_HEADERS), Stream.of(reported))
                            .toArray(Reported[]::new));
        }
    }
}
