package io.millrace.proxy.feature.importer.nginx;

import static io.millrace.proxy.feature.importer.SampleRequest.around;
import static io.millrace.proxy.feature.importer.SampleRequest.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.importer.PeerComparison;
import io.millrace.proxy.feature.importer.PeerComparison.Reported;
import io.millrace.proxy.feature.importer.PeerProgram;
import io.millrace.proxy.feature.importer.SampleRequest;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Compares imports with the real nginx. {@code -Dmillrace.test.seeds=N} runs more random files. */
@Tag("lab")
@ExtendWith(OwnNetwork.class)
class NginxComparisonIT {

    private static final String UPSTREAMS =
            "upstream a { server @A@; } upstream b { server @B@; } upstream c { server @C@; }\n";
    private static final int SERVERS_PER_FILE = 8;
    private static final int FILES_PER_SEED = 4;

    /** The differences of most imports. Those without a text of the report are in the manual. */
    private static final List<Reported> USUAL = List.of(
            PeerComparison.FORWARDED,
            PeerComparison.OWN_ADDRESS,
            new Reported("again and again", it -> it.millrace().equals("500")),
            new Reported(
                    "with a value that fails this test",
                    it -> it.millrace().equals("403") && it.request().headers().contains("X-Flag: 0")),
            new Reported(
                    "",
                    it -> it.aspect().equals("response server") && it.millrace().isEmpty()),
            new Reported("", it -> it.peer().equals("413") && it.millrace().equals("403")),
            new Reported(
                    "",
                    it -> it.millrace().equals("400") && it.request().target().matches(".*(//|\\.\\.|%|;).*")),
            new Reported(
                    "",
                    it -> it.aspect().equals("response location")
                            && it.peer().replaceFirst("^http://[^/]+", "").equals(it.millrace())),
            new Reported(
                    "",
                    it -> it.aspect().equals("response location")
                            && decoded(it.peer()).endsWith(decoded(it.millrace()))),
            new Reported(
                    "",
                    it -> it.aspect().equals("response content-type")
                            && it.millrace().contains("charset")),
            new Reported(
                    "",
                    it -> it.aspect().equals("status")
                            && it.peer().equals("403")
                            && it.millrace().equals("404")),
            new Reported(
                    "",
                    it -> it.aspect().equals("response location") && it.peer().endsWith(it.millrace())));

    @Test
    @Tag("import")
    void prefixesAreStringsOfTheDecodedPathAndLocationsKeepTheirPrecedence(@TempDir Path directory) throws Exception {
        compareServer(
                directory,
                """
                location /api { proxy_pass http://a; }
                location /dir/ { proxy_pass http://b; }
                location ~ /dir { proxy_pass http://c; }
                location = /api/exact { proxy_pass http://c; }
                location ^~ /raw { proxy_pass http://b; }
                location /raw/open { proxy_pass http://a; }
                location ~* \\.png$ { proxy_pass http://c; }
                location ~ /\\.(?!well-known) { deny all; }
                location /nest {
                    location ~ \\.txt$ { proxy_pass http://b; }
                    location ^~ /nest/in { proxy_pass http://c; }
                    proxy_pass http://a;
                }
                location ~ ^/re/ { location ~ one { return 201; } location ~ two { return 202; } return 203; }
                location / { return 410; }
                """,
                around(
                        "/api",
                        "/api/exact",
                        "/dir/",
                        "/api/a.PNG",
                        "/raw/a.png",
                        "/raw/open/a.png",
                        "/nest/a.txt",
                        "/nest/a.png",
                        "/nest/in/a.txt",
                        "/nest/in/a.png",
                        "/api/.git",
                        "/api/.well-known",
                        "/api/.well-known/.git",
                        "/re/two/one",
                        "/re/two",
                        "/api/a.png%0A",
                        "/"));
    }

    @Test
    @Tag("import")
    void hostsFindTheirServerAndNeverFallThroughToAnother(@TempDir Path directory) throws Exception {
        List<SampleRequest> requests = new ArrayList<>();
        for (String host : List.of(
                "one.test",
                "ONE.test:8080",
                "x.one.test",
                "x.deep.one.test",
                "www.one.test",
                "www.other",
                "api7.test",
                "main.one.test",
                "unknown")) {
            Stream.of("/", "/only").forEach(path -> requests.add(get(path).withHost(host)));
        }
        compare(directory, """
                server { listen 8080; server_name .one.test; location /only { proxy_pass http://a; } }
                server { listen 8080; server_name ~^api\\d+\\. www.*; location / { proxy_pass http://b; } }
                server { listen 8080 default_server; server_name main.one.test; location / { proxy_pass http://c; } }
                server { listen 8080; server_name *.deep.one.test one.test; return 200 "deep $server_name"; }
                """, requests);
    }

    @Test
    @Tag("import")
    void proxyPassChangesThePathAndHostAsNginxDoes(@TempDir Path directory) throws Exception {
        List<SampleRequest> requests = new ArrayList<>(
                around("/plain", "/strip/", "/odd", "/glue/", "/exact", "/var/", "/group/", "/whole", "/name/", "/"));
        requests.add(get("/name/x").withHost("Site.test:8080"));
        requests.add(get("/strip/x")
                .withHost("site.test:8080")
                .withHeader("Want-Status: 302")
                .withHeader("Want-Header: Location: http://a/login"));
        compareServer(
                directory,
                """
                set $backend b;
                location /plain { proxy_pass http://@A@; }
                location /strip/ { proxy_pass http://a/; }
                location /odd { proxy_pass http://a/; }
                location /glue/ { proxy_pass http://a/v%202; }
                location = /exact { proxy_pass http://a/other; proxy_set_header Host $http_host; }
                location /var/ { proxy_pass http://$backend/fixed; }
                location ~ ^/group/(\\w+)$ { proxy_pass http://a/g/$1$is_args$args; }
                location /whole { proxy_pass http://c$request_uri; }
                location /name/ { proxy_pass http://c; proxy_set_header Host $host; }
                location / { proxy_pass http://c/; }
                """,
                requests,
                new Reported(
                        "also gets the client's query",
                        it -> it.aspect().equals("target") && it.millrace().startsWith(it.peer() + "?")));
    }

    @Test
    @Tag("import")
    void oneHeaderDirectiveCancelsTheInheritedOnesAndErrorsGetOnlyThoseMarkedAlways(@TempDir Path directory)
            throws Exception {
        List<SampleRequest> requests = new ArrayList<>();
        for (String path : List.of("/", "/own", "/expiring", "/cookie")) {
            for (String status : List.of("200", "202", "404")) {
                requests.add(get(path)
                        .withHeader("Want-Status: " + status)
                        .withHeader("X-Drop: 1")
                        .withHeader("X_Under: 1")
                        .withHeader("X-Forwarded-For: 192.0.2.1")
                        .withHeader("Want-Header: X-Secret: 1")
                        .withHeader("Want-Header: Set-Cookie: a=b"));
            }
        }
        compareServer(directory, """
                add_header X-Outer 1; add_header X-Always "100%{x} $request_method" always; add_header X-Outer 2;
                proxy_set_header X-Real-IP $remote_addr; proxy_set_header X-Drop ""; proxy_hide_header X-Secret;
                location / { proxy_pass http://a; }
                location /own { proxy_pass http://a; add_header X-Inner $scheme:$server_port; proxy_set_header X-Own $http_x_drop; }
                location /expiring { proxy_pass http://a; expires max; add_header Cache-Control public; }
                location /cookie { proxy_pass http://a; proxy_cookie_flags ~ secure httponly; }
                """, requests);
    }

    @Test
    void guardsDenyWhatNginxDenies(@TempDir Path directory) throws Exception {
        Files.writeString(directory.resolve("users"), "ann:$apr1$salt$VEpBc9VHGUKwI9.yg13Iu0\n");
        String login = "Authorization: Basic "
                + Base64.getEncoder().encodeToString("ann:secret".getBytes(StandardCharsets.US_ASCII));
        List<SampleRequest> requests = new ArrayList<>();
        for (String path : List.of("/", "/first", "/rest", "/early", "/basic", "/any", "/read", "/jump")) {
            for (String source : List.of("127.0.0.1", "127.0.1.1", "127.0.1.9")) {
                requests.addAll(List.of(
                        get(path).from(source),
                        get(path).from(source).withHeader(login),
                        get(path).from(source).withBody(1)));
            }
        }
        requests.addAll(List.of(
                get("/").withBody(1 << 20),
                get("/").withBody((1 << 20) + 1),
                get("/small").withBody(11)));
        requests.addAll(around("/hidden/", "/first", "/.env"));
        Stream.of("TRACK", "MKCOL", "PUT").forEach(method -> requests.add(get("/").withMethod(method)));
        compareServer(
                directory,
                """
                auth_basic_user_file @DIR@/users;
                location / { proxy_pass http://a; }
                location /. { deny all; }
                if ($request_method ~* ^(track|mk)) { return 405; }
                location /small { client_max_body_size 10; proxy_pass http://a; }
                location /first { allow 127.0.1.0/24; deny 127.0.1.9; deny all; proxy_pass http://a; }
                location /rest { allow 127.0.1.9; deny 127.0.1.5/24; proxy_pass http://a; }
                location /early { deny all; return 200 early; }
                location /basic { auth_basic Staff; proxy_pass http://b; }
                location /any { satisfy any; allow 127.0.1.1; deny all; auth_basic Staff; proxy_pass http://b; }
                location /read { limit_except GET { allow 127.0.1.9; deny all; } proxy_pass http://c; }
                location /jump { deny 127.0.1.1; try_files /dev/null @app; }
                location @app { proxy_pass http://c; }
                location /hidden/ { internal; alias @DIR@/; }
                """,
                requests,
                new Reported(
                        "bcrypt",
                        it -> it.aspect().equals("response www-authenticate")
                                && it.millrace().startsWith(it.peer())));
    }

    @Test
    @Tag("import")
    void aProxysHeadersThatTheSourceReadsReachTheBackend(@TempDir Path directory) throws Exception {
        List<SampleRequest> requests = new ArrayList<>();
        for (String path : List.of("/", "/own")) {
            requests.add(get(path));
            for (String name : List.of("X-Real-IP", "CF-Connecting-IP", "X-Original-URL", "X-Amz-Meta-user_id")) {
                requests.add(get(path).withHeader(name + ": 192.0.2.1"));
            }
        }
        compare(
                directory,
                """
                log_format edge $http_cf_connecting_ip;
                server {
                    listen 8080;
                    location / { proxy_set_header X-Real-IP $http_x_real_ip; proxy_pass http://a; }
                    location /own {
                        proxy_set_header X-Real-IP $remote_addr;
                        proxy_set_header CF-Connecting-IP "";
                        proxy_pass http://a;
                    }
                }
                """,
                requests,
                new Reported("get a client's X-Real-IP", it -> it.aspect().equals("request x-original-url")));
    }

    @Test
    @Tag("import")
    void anAsteriskInAGuardedLocationIsLiteralAndAnExpressionBesideOneStaysOpen(@TempDir Path directory)
            throws Exception {
        compareServer(
                directory,
                """
                location / { proxy_pass http://a; }
                location = /a* { deny all; }
                location /b*c/ { allow 127.0.0.2; deny all; proxy_pass http://a/new/; }
                location /d/* { return 403; }
                location /admin { allow 127.0.0.2; deny all; proxy_pass http://a; }
                location ~ [.]pdf$ { proxy_set_header X-Pdf 1; proxy_pass http://a; }
                """,
                Stream.of("/a*", "/a%2A", "/ab", "/b*c/d", "/bxc/d", "/d/*", "/d/e", "/admin/a.pdf", "/admin/a")
                        .flatMap(path -> Stream.of(get(path), get(path).from("127.0.0.2")))
                        .toList());
    }

    @Test
    @Tag("import")
    void aLocationWithoutALoginStillPassesOnAnIdentityHeader(@TempDir Path directory) throws Exception {
        compareServer(
                directory,
                """
                location = /check { internal; proxy_pass http://b/verify; proxy_set_header X-Who ""; }
                location /account {
                    auth_request /check;
                    auth_request_set $who $upstream_http_x_who;
                    proxy_set_header X-Who $who;
                    proxy_pass http://a;
                }
                location /named { proxy_set_header X-Who $http_x_who; proxy_pass http://c; }
                location /cleared { proxy_set_header X-Who ""; proxy_pass http://c; }
                location / { proxy_pass http://c; }
                """,
                Stream.of("/account", "/named", "/cleared", "/")
                        .flatMap(path -> Stream.of(get(path), get(path).withHeader("X-Who: own")))
                        .toList(),
                new Reported("X-Original-*", it -> it.aspect().matches("request x-(original-.*|real-ip)")));
    }

    @Test
    @Tag("import")
    void anAuthenticationServiceDecidesAndNamesTheUser(@TempDir Path directory) throws Exception {
        compareServer(
                directory,
                """
                location = /check { internal; proxy_pass http://b/verify; proxy_set_header X-Who ""; proxy_set_header X-Original-URI $request_uri; }
                location / {
                    auth_request /check;
                    auth_request_set $who $upstream_http_x_who;
                    proxy_set_header X-Who $who;
                    proxy_pass http://a;
                }
                """,
                List.of(
                        get("/").withHeader("X-Who: forged"),
                        get("/").withHeader("Want-Header: X-Who: ann"),
                        get("/check")),
                new Reported("X-Original-*", it -> it.aspect().matches("request x-(original-.*|real-ip)")));
    }

    @Test
    @Tag("import")
    void rewritesRouteAgainAndConditionsBecomeRoutes(@TempDir Path directory) throws Exception {
        List<SampleRequest> requests = new ArrayList<>(around(
                "/old/", "/old/closed", "/cut/", "/user/7", "/moved/", "/page.htm", "/away", "/twice/", "/mapped"));
        for (String path : List.of("/", "/cors", "/beta")) {
            requests.addAll(List.of(
                    get(path).withMethod("OPTIONS"),
                    get(path).withHost("www.site.test"),
                    get(path).withHeader("User-Agent: BadBot"),
                    get(path).withHeader("X-Beta: 1"),
                    get(path).withHeader("X-Beta: 0"),
                    get(path).withHeader("Origin: https://a.test"),
                    get(path).withHeader("Cookie: x=1; lane=b"),
                    get(path).withHeader("Cookie: x=1;lane = b"),
                    get(path + "?lane=c"),
                    get(path).withMethod("DELETE")));
        }
        compare(directory, """
                map $http_origin $allowed { default ""; "~^https://[ab]\\.test$" $http_origin; }
                map $uri $target { /mapped /new/; }
                server {
                    listen 8080; server_name site.test www.site.test;
                    if ($host ~ ^www\\.(.*)$) { return 301 https://$1$request_uri; }
                    if ($http_user_agent ~* badbot) { set $block 1; }
                    if ($request_method = DELETE) { set $block "${block}1"; }
                    if ($block) { return 403; }
                    if ($target) { return 302 $target; }
                    rewrite ^/old/(.*)$ /new/$1 last;
                    rewrite ^/moved/(.*)$ /new/$1 permanent;
                    rewrite ^(/\\w+)\\.htm$ https://other.test$1.html? redirect;
                    location /new/ { proxy_pass http://b/v2/; }
                    location /new/closed { deny all; }
                    location /cut/ { rewrite /cut/(.*) /$1 break; proxy_pass http://a/unused; }
                    location /user/ { rewrite ^/user/(\\d+)$ /new/show?id=$1 last; return 404; }
                    location /twice/ { rewrite ^/twice/(.*)$ /cut/$1; rewrite ^/cut/x /new/y; }
                    location /away { return 307 http://other.test/?from=1; }
                    location /cors {
                        if ($request_method = OPTIONS) { add_header Access-Control-Max-Age 60; return 204; }
                        add_header Access-Control-Allow-Origin $allowed;
                        proxy_pass http://a;
                    }
                    location /beta {
                        if ($http_x_beta) { proxy_pass http://b; }
                        if ($cookie_lane = b) { proxy_pass http://b; }
                        if ($arg_lane = c) { proxy_pass http://c; }
                        proxy_pass http://a;
                    }
                    location / { proxy_pass http://a; }
                }
                """, requests);
    }

    @Test
    @Tag("import")
    void filesFallBackAsInTryFilesAndABackendCanNameOne(@TempDir Path directory) throws Exception {
        for (String name : List.of(
                "www/index.html",
                "www/a.txt",
                "www/docs/index.html",
                "www/app/b.txt",
                "www/spa/index.html",
                "www/empty/c.txt",
                "share/d.txt",
                "private/e.txt",
                "www/oops.html")) {
            Files.createDirectories(directory.resolve(name).getParent());
            Files.writeString(directory.resolve(name), name);
        }
        compare(
                directory,
                """
                server {
                    listen 8080; root @DIR@/www; error_page 404 /oops.html;
                    location /app/ { try_files $uri @app; }
                    location @app { proxy_pass http://a; }
                    location /spa/ { try_files $uri $uri/ /spa/index.html; }
                    location /files/ { alias @DIR@/share/; }
                    location /loose { alias @DIR@/share/; }
                    location = /one { alias @DIR@/share/d.txt; }
                    location ~ ^/pick/(\\w+)$ { alias @DIR@/share/$1.txt; }
                    location /lost/ { error_page 404 = @app; }
                    location /accel/ { internal; alias @DIR@/private/; }
                }
                """,
                Stream.concat(
                                Stream.of(
                                                "/",
                                                "/a.txt",
                                                "//a.txt",
                                                "/docs",
                                                "/docs/",
                                                "/empty/",
                                                "/missing",
                                                "/app/b.txt",
                                                "/app/x?q=1",
                                                "/app/",
                                                "/spa/",
                                                "/spa/x/y",
                                                "/files/d.txt",
                                                "/files/x",
                                                "/loose/d.txt",
                                                "/one",
                                                "/pick/d",
                                                "/pick/x",
                                                "/lost/x",
                                                "/accel/e.txt")
                                        .map(SampleRequest::get),
                                Stream.of(
                                        get("/app/x").withHeader("Want-Header: X-Accel-Redirect: /accel/e.txt"),
                                        get("/app/x").withBody(1)))
                        .toList());
    }

    @Test
    @Tag("import")
    void theCacheKeepsApartTheRequestsThatNginxKeepsApart(@TempDir Path directory) throws Exception {
        List<SampleRequest> requests = new ArrayList<>();
        for (String path : List.of("/cookie", "/joined", "/mapped", "/set", "/set/%63art", "/key")) {
            SampleRequest anyone = get(path).withHeader("Want-Header: Cache-Control: public, max-age=600");
            requests.addAll(List.of(
                    anyone.withHeader("Cookie: sid=ann"), anyone, anyone, anyone.withHeader("Cookie: a=1; SID=bob")));
        }
        compare(
                directory,
                """
                proxy_cache_path @DIR@/cache keys_zone=c:1m;
                map $http_cookie $known { default 0; ~*sid= 1; }
                server {
                    listen 8080; proxy_cache c; set $skip 0;
                    if ($cookie_sid) { set $skip 1; }
                    if ($uri ~ ^/set/cart) { set $skip 1; }
                    location /cookie { proxy_no_cache $cookie_sid; proxy_cache_bypass $cookie_sid; proxy_pass http://a; }
                    location /joined { proxy_no_cache $http_a$cookie_sid; proxy_cache_bypass $http_a$cookie_sid; proxy_pass http://a; }
                    location /mapped { proxy_no_cache $known; proxy_cache_bypass $known; proxy_pass http://a; }
                    location /set { proxy_no_cache $skip; proxy_cache_bypass $skip; proxy_pass http://a; }
                    location /key { proxy_cache_key $scheme$host$request_uri$cookie_sid; proxy_pass http://a; }
                }
                """,
                requests,
                new Reported("by the rules of HTTP", it -> it.aspect().matches("response (age|cache-status)")));
    }

    @Test
    @Tag("import")
    void locationsAndServersCountTogetherInOneZone(@TempDir Path directory) throws Exception {
        compare(
                directory,
                """
                geo $outside { default 1; 127.0.1.9 1; 127.0.1.9 0; }
                map $outside $key { 0 ""; 1 $binary_remote_addr; }
                limit_req_zone $key zone=one:1m rate=1r/m; limit_req_status 429;
                server {
                    listen 8080;
                    location /a { limit_req zone=one; proxy_pass http://a; }
                    location /b { limit_req zone=one; proxy_pass http://b; }
                    location / { proxy_pass http://c; }
                }
                server { listen 8080; server_name other.test; limit_req zone=one; location / { proxy_pass http://c; } }
                """,
                List.of(
                        get("/"),
                        get("/a"),
                        get("/b"),
                        get("/"),
                        get("/").withHost("other.test"),
                        get("/b").from("127.0.1.1"),
                        get("/a").from("127.0.1.9"),
                        get("/a").from("127.0.1.9")),
                new Reported("", it -> it.aspect().equals("response retry-after")));
    }

    @Test
    @Tag("import")
    void aClientsSecondRequestAtOnceIsRejected(@TempDir Path directory) throws Exception {
        Files.write(directory.resolve("large"), new byte[1 << 20]);
        try (PeerComparison comparison = comparison(directory, """
                limit_conn_zone $binary_remote_addr zone=each:1m; limit_conn_status 429;
                server {
                    listen 8080; limit_conn each 1;
                    location /large { root @DIR@; limit_rate 2k; }
                    location / { proxy_pass http://a; }
                }
                """)) {
            assertBoth(comparison, List.of("200", "429", "200"), () -> {
                try (Socket download = new Socket(InetAddress.getLoopbackAddress(), PeerComparison.PORT)) {
                    return List.of(
                            status(download, "/large"),
                            comparison.observe(get("/")).get("status"),
                            comparison.observe(get("/").from("127.0.1.1")).get("status"));
                }
            });
        }
    }

    @Test
    @Tag("import")
    void aServerGetsOnlyItsOwnIpFamilyAndTheEmptyNameGetsRequestsWithoutAHost(@TempDir Path directory)
            throws Exception {
        try (PeerComparison comparison = comparison(directory, """
                server { listen [::]:8081; listen [::]:8082; listen [::]:8083 ipv6only=off; return 201; }
                server { listen 8082; listen 8080; server_name site.test; return 202; }
                server { listen 8080; server_name ""; return 403; }
                """)) {
            assertBoth(comparison, List.of("403", "", "202", "201", "", "201", "201", "201"), () -> {
                List<String> statuses = new ArrayList<>();
                for (String address : List.of("127.0.0.1", "::1")) {
                    for (int port = 8080; port <= 8083; port++) {
                        try (Socket socket = new Socket(InetAddress.getAllByName(address)[0], port)) {
                            statuses.add(status(socket, "/"));
                        } catch (SocketException refused) {
                            statuses.add("");
                        }
                    }
                }
                return statuses;
            });
        }
    }

    @Test
    @Tag("import")
    void uploadsKeepTheMediaTypesThatStopBrowsersFromRunningThem(@TempDir Path directory) throws Exception {
        List<SampleRequest> requests = new ArrayList<>(List.of(get("/uploads/"), get("/images/")));
        for (String name : List.of("index.html", "a.SVG", "a.png", "a.png.html")) {
            Files.writeString(directory.resolve(name), name);
            requests.addAll(List.of(get("/uploads/" + name), get("/images/" + name)));
        }
        try (PeerComparison comparison = comparison(directory, """
                server {
                    listen 8080; default_type application/octet-stream;
                    location /uploads/ { alias @DIR@/; types { } }
                    location /images/ { alias @DIR@/; types { image/png png; text/plain html; } }
                }
                """)) {
            comparison.assertSameBehaviour(requests);
        }
    }

    @Test
    @Tag("import")
    void unusualRequestsDoNotEscapeADenial(@TempDir Path directory) throws Exception {
        compareServer(
                directory,
                """
                location ~ ^/x.*$ { proxy_pass http://a; }
                location ~ ^/y\\S+$ { proxy_pass http://a; }
                location /agent { if ($http_x_agent = "") { return 403; } proxy_pass http://a; }
                location /flag { if ($http_x_flag) { return 403; } proxy_pass http://a; }
                location /origin { if ($http_origin != https://a.test) { return 403; } proxy_pass http://a; }
                location / { deny all; }
                """,
                List.of(
                        get("/xa"),
                        get("/xa%0Ab"),
                        get("/ya"),
                        get("/ya%0Bb"),
                        get("/x").withMethod("TRACE"),
                        get("/x").withMethod("get"),
                        get("/x" + "a".repeat(9000)),
                        get("/x").withHeader("Want-Header: X-Accel-Expires: 5"),
                        get("/flag"),
                        get("/flag").withHeader("X-Flag: 0").withHeader("X-Flag: 0"),
                        get("/agent"),
                        get("/agent").withHeader("X-Agent: a"),
                        get("/agent").withHeader("X-Agent:").withHeader("X-Agent: a"),
                        get("/origin").withHeader("Origin: https://a.test"),
                        get("/origin").withHeader("Origin: https://b.test").withHeader("Origin: https://a.test")),
                // From 1.23, nginx joins the copies of a header.
                new Reported(
                        "only some copies",
                        it -> it.millrace().equals("403")
                                && it.request().headers().size() == 2));
    }

    @Test
    @Tag("import")
    void noSpellingOfARequestEscapesTheDenialsOfRandomLocations(@TempDir Path directory) throws Exception {
        for (int seed = 0; seed < Integer.getInteger("millrace.test.seeds", 4); seed++) {
            RandomServers random = new RandomServers(seed);
            StringBuilder source = new StringBuilder("# seed " + seed + "\n");
            List<SampleRequest> requests = new ArrayList<>();
            for (int i = 0; i < SERVERS_PER_FILE; i++) {
                source.append(random.server("s" + i + ".test", directory));
                random.requests("s" + i + ".test").forEach(request -> requests.add(random.respelled(request)));
            }
            // The comparison never accepts that a denied request reaches a backend.
            compare(directory, source.toString(), requests, new Reported("", other -> true));
        }
    }

    @Test
    @Tag("import")
    void aStreamServerKeepsItsAddressRules(@TempDir Path directory) throws Exception {
        String source = PeerProgram.loadNginxStream() + "\n"
                + "events {} stream { server { listen 8080; deny 127.0.1.1; proxy_pass @A@; } }";
        try (PeerComparison comparison = new PeerComparison(PeerProgram.NGINX, directory, source)) {
            assertThat(comparison.result().yaml()).contains("protocol: tcp");
            comparison.assertSameBehaviour(List.of(get("/a//b"), get("/").from("127.0.1.1")));
        }
    }

    @Test
    @Tag("import")
    void randomLocationsBehaveTheSame(@TempDir Path directory) throws Exception {
        for (int seed = 0; seed < Integer.getInteger("millrace.test.seeds", 1); seed++) {
            RandomServers random = new RandomServers(seed);
            StringBuilder source = new StringBuilder("# seed " + seed + "\n");
            List<SampleRequest> requests = new ArrayList<>();
            for (int i = 0; i < SERVERS_PER_FILE; i++) {
                source.append(random.server("s" + i + ".test", directory));
                requests.addAll(random.requests("s" + i + ".test"));
            }
            compare(directory, source.toString(), requests);
        }
    }

    @Test
    @Tag("import")
    void randomSettingsBehaveTheSame(@TempDir Path directory) throws Exception {
        List<String> names = List.of("one.test", "two.test", "three.test");
        for (int seed = 0; seed < FILES_PER_SEED * Integer.getInteger("millrace.test.seeds", 2); seed++) {
            RandomServers random = new RandomServers(seed);
            String source = "# seed " + seed + "\n" + random.withSettings(names);
            compare(
                    directory,
                    source,
                    names.stream()
                            .flatMap(name ->
                                    random.requests(name + ":8070").stream().limit(15))
                            .map(request -> request.withHeader("X-Forwarded-For: 198.51.100.7")
                                    .withHeader("Want-Header: X-Own: 1")
                                    .withHeader("Want-Header: Location: /old/x")
                                    .withHeader("Want-Header: Set-Cookie: a=1; Path=/old/; Domain=old.test"))
                            .toList(),
                    // The manual lists this: a time in expires sets only Cache-Control.
                    new Reported(
                            "",
                            it -> it.aspect().equals("response expires")
                                    && it.millrace().isEmpty()
                                    && source.matches("(?s).*expires [0-9]+m;.*")));
        }
    }

    @Test
    @Tag("import")
    void aForwardedHostOfHostHasNoPort(@TempDir Path directory) throws Exception {
        compareServer(
                directory,
                "location / { proxy_pass http://a; proxy_set_header X-Forwarded-Host $host; }",
                List.of(get("/").withHost("Shop.test:8070")));
    }

    @Test
    @Tag("import")
    void eachServerNameKeepsItsCertificate(@TempDir Path directory) throws Exception {
        String source = "server { listen 8080; }\n"
                + CertificateOrderTest.server(directory, "www.test", Certificates.ecdsa("www.test", "api.test"))
                + CertificateOrderTest.server(directory, "api.test", Certificates.ecdsa("api.test"));
        try (PeerComparison comparison = comparison(directory, source)) {
            assertBoth(
                    comparison,
                    List.of("CN=www.test", "CN=api.test"),
                    () -> List.of(subject("www.test"), subject("api.test")));
        }
    }

    @Test
    @Tag("import")
    void anExpiredCertificateOfAnotherServerDoesNotReplaceAValidWildcard(@TempDir Path directory) throws Exception {
        String source = "server { listen 8080; }\n"
                + CertificateOrderTest.server(
                        directory, "old.shop.test", Certificates.dated(-9, -1, "old.shop.test", "www.shop.test"))
                + CertificateOrderTest.server(directory, "www.shop.test", Certificates.ecdsa("*.shop.test"));
        try (PeerComparison comparison = comparison(directory, source)) {
            assertBoth(comparison, List.of("CN=*.shop.test"), () -> List.of(subject("www.shop.test")));
        }
    }

    private static String subject(String name) throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {Certificates.authority().toTrustManager()}, null);
        try (SSLSocket socket = (SSLSocket) context.getSocketFactory()
                .createSocket(new Socket(InetAddress.getLoopbackAddress(), 8443), name, 8443, true)) {
            return socket.getSession().getPeerPrincipal().getName();
        }
    }

    static void compareServer(Path directory, String server, List<SampleRequest> requests, Reported... reported)
            throws Exception {
        compare(directory, "server { listen 8080;\n" + server + "}\n", requests, reported);
    }

    static void compare(Path directory, String http, List<SampleRequest> requests, Reported... reported)
            throws Exception {
        try (PeerComparison comparison = comparison(directory, http)) {
            comparison.assertSameBehaviour(
                    requests, Stream.concat(USUAL.stream(), Stream.of(reported)).toArray(Reported[]::new));
        }
    }

    static PeerComparison comparison(Path directory, String http) throws Exception {
        return new PeerComparison(PeerProgram.NGINX, directory, "events {}\nhttp {\n" + UPSTREAMS + http + "}\n");
    }

    static void assertBoth(PeerComparison comparison, List<String> expected, Callable<List<String>> action)
            throws Exception {
        assertThat(comparison.withPeer(action)).as("nginx").isEqualTo(expected);
        assertThat(comparison.withMillrace(action))
                .as(comparison.result().yaml())
                .isEqualTo(expected);
    }

    /** The status for a request without a host; "" if the connection is closed. */
    static String status(Socket socket, String path) throws IOException {
        socket.setSoTimeout(30_000);
        socket.getOutputStream().write(("GET " + path + " HTTP/1.0\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
        return new String(socket.getInputStream().readNBytes("HTTP/1.1 200".length()), StandardCharsets.US_ASCII)
                .replaceFirst(".* ", "");
    }

    private static String decoded(String url) {
        return URLDecoder.decode(url, StandardCharsets.UTF_8);
    }
}
