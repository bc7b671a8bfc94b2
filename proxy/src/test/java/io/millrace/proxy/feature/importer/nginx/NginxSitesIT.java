package io.millrace.proxy.feature.importer.nginx;

import static io.millrace.proxy.feature.importer.SampleRequest.around;
import static io.millrace.proxy.feature.importer.SampleRequest.get;
import static io.millrace.proxy.feature.importer.nginx.NginxComparisonIT.assertBoth;
import static io.millrace.proxy.feature.importer.nginx.NginxComparisonIT.compare;
import static io.millrace.proxy.feature.importer.nginx.NginxComparisonIT.compareServer;
import static io.millrace.proxy.feature.importer.nginx.NginxComparisonIT.comparison;
import static io.millrace.proxy.feature.importer.nginx.NginxComparisonIT.status;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.importer.PeerComparison;
import io.millrace.proxy.feature.importer.PeerComparison.Reported;
import io.millrace.proxy.feature.importer.SampleRequest;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Compares files, redirects, cookies, the cache, limits, TLS and buffering with the real nginx. */
@Tag("import")
@ExtendWith(OwnNetwork.class)
class NginxSitesIT {

    @Test
    void tryFilesFindsTheSameFiles(@TempDir Path directory) throws Exception {
        files(
                directory,
                "about.html",
                "both.html",
                "both/index.html",
                "docs/index.html",
                "index.html",
                "app.html",
                "sub/x.html",
                "a.svg");
        List<String> servers = List.of(
                "try_files $uri $uri.html $uri/ =404;",
                "try_files $uri $uri/ $uri.html =404;",
                "try_files $uri.html $uri/index.html $uri /app.html;",
                "try_files $uri/index.html $uri.html $uri @app;",
                "try_files $uri/index.html @app;",
                "try_files $uri /index.html;",
                "location / { try_files $uri $uri/ /index.html; } location = /index.html { internal; }",
                "location / { try_files $uri $uri/ /app.html; } location ~ \\.html$ { internal; }",
                "types { text/html html; } try_files $uri /app.html;",
                "try_files $uri$args $uri$args/ /index.html;",
                "location / { try_files $uri @html; } location @html { rewrite ^(.*)$ $1.html last; } location ~ \\.html$ { try_files $uri =404; }",
                "location /s/ { alias @DIR@/sub/; try_files $uri @app; }",
                "location /s { alias @DIR@/sub; try_files $uri @app; }",
                "location /s/ { alias @DIR@/sub/; try_files $uri $uri.html /app.html; }",
                "location @DIR@/ { alias @DIR@/; }",
                "location @DIR@/ { root /; }");
        StringBuilder source =
                new StringBuilder("types { text/html html; image/svg+xml svg; text/xml xml; } root @DIR@;\n");
        List<SampleRequest> requests = new ArrayList<>();
        for (int i = 0; i < servers.size(); i++) {
            source.append("server { listen 8080; server_name s" + i + "; " + servers.get(i)
                    + " location @app { proxy_pass http://a; } }\n");
            for (String path : List.of(
                    "/",
                    "/about",
                    "/about/",
                    "/about.html",
                    "/both",
                    "/both/",
                    "/docs",
                    "/docs/",
                    "/none",
                    "/a.svg",
                    "/s/x",
                    "/s/x.html",
                    "/s/none",
                    directory + "/app.html")) {
                requests.add(get(path).withHost("s" + i));
            }
        }
        compare(directory, source.toString(), requests);
    }

    @Test
    void anIndexPageHasTheHeadersOfItsLocation(@TempDir Path directory) throws Exception {
        files(directory, "index.html", "a.html", "known/name");
        compareServer(
                directory,
                """
                root @DIR@;
                location / { add_header Cache-Control max-age=600; add_header X-Frame-Options DENY; try_files $uri $uri/ /index.html; }
                location = /index.html { add_header Cache-Control no-store; add_header X-Frame-Options DENY; }
                location /known/ { default_type application/json; }
                """,
                Stream.of("/", "/users/7", "/index.html", "/a.html", "/known/name")
                        .map(SampleRequest::get)
                        .toList());
    }

    @Test
    void redirectsAndCookiesAreRewritten(@TempDir Path directory) throws Exception {
        try (PeerComparison comparison = comparison(directory, """
                server { listen 8080; server_name site.test; proxy_set_header Host $host;
                location /0/ { proxy_pass http://@A@; }
                location /1/ { proxy_pass http://@A@/in/; port_in_redirect off; proxy_cookie_path /in/ /1/; }
                location /2/ { proxy_pass http://a; proxy_redirect http:// https://; proxy_cookie_domain inner.test $host; }
                location /3/ { proxy_pass http://a; proxy_redirect off; proxy_cookie_path / "/; Secure"; }
                location /4/ { proxy_pass http://a; proxy_redirect default; proxy_redirect / /4/; absolute_redirect off; }
                location /5/ { proxy_pass http://a; proxy_redirect ~*/IN/(?<rest>.+)$ $scheme://$http_host/5/$rest;
                    proxy_cookie_path ~^/in(.*)$ /5$1; proxy_cookie_domain ~\\\\.([a-z]+)$ outer.$1; }
                location /6/ { proxy_pass http://a; proxy_redirect http://$host/ https://$host:8443/;
                    proxy_cookie_flags one nohttponly; proxy_cookie_flags ~ secure samesite=strict; }
                }
                """)) {
            List<SampleRequest> requests = new ArrayList<>();
            for (int i = 0; i <= 6; i++) {
                for (String header : List.of(
                        "Location: http://" + comparison.backend("A").address() + "/in/x?q",
                        "Location: http://a/in/x",
                        "Location: http://site.test/in",
                        "Location: http://other.test/",
                        "Location: /in/x",
                        "Refresh: 1; url=http://a/x",
                        "Set-Cookie: one=1; Path=/in/x; Domain=.INNER.test; HttpOnly",
                        "Set-Cookie: two=2; path=/; domain=inner.tests")) {
                    requests.add(get("/" + i + "/")
                            .withHost("SITE.test:8080")
                            .withHeader("Want-Status: 302")
                            .withHeader("Want-Header: " + header));
                }
            }
            comparison.assertSameBehaviour(
                    requests, new Reported("", it -> it.aspect().matches("request x-.*|response server")));
        }
    }

    @Test
    void aRewrittenPathFindsItsLocation(@TempDir Path directory) throws Exception {
        compareServer(
                directory,
                """
                location ~ ^/v[0-9]+/ { rewrite ^/v[0-9]+/(.*) /$1 last; }
                location ~ /\\.ht { deny all; }
                location /api { proxy_pass http://a; }
                location /cut/ { proxy_pass http://b/new/; }
                location = /one { return 201; }
                location / { proxy_pass http://c; }
                """,
                around("/v2/api", "/v2/v10/api", "/v2/cut/", "/v2/one", "/v2/x", "/v2/api/.htx", "/v2/.htx"));
    }

    @Test
    void onlyValidReferersPass(@TempDir Path directory) throws Exception {
        compareServer(
                directory,
                """
                server_name site.test; valid_referers none blocked server_names *.a.test b.test/ok ~\\.find\\.;
                location / { if ($invalid_referer) { return 403; } proxy_pass http://a; }
                """,
                Stream.concat(
                                Stream.of(get("/")),
                                Stream.of(
                                                "hidden",
                                                "http://SITE.test:1/",
                                                "http://site.test.x/",
                                                "https://x.a.test",
                                                "http://a.test/",
                                                "http://x.test/.a.test",
                                                "http://b.test/ok1",
                                                "http://b.test/no",
                                                "http://w.find.test/")
                                        .map(url -> get("/").withHeader("Referer: " + url)))
                        .toList());
    }

    @Test
    void theCacheStoresTheSameResponses(@TempDir Path directory) throws Exception {
        List<SampleRequest> requests = new ArrayList<>();
        for (String path : List.of("/only/", "/usual/", "/any/")) {
            for (String wanted : List.of(
                    "Status: 200",
                    "Status: 302",
                    "Status: 404",
                    "Status: 500",
                    "Header: X-Accel-Expires: 0",
                    "Header: Set-Cookie: a=1",
                    "Header: Cache-Control: private")) {
                SampleRequest request = get(path + requests.size()).withHeader("User-Agent: Want-" + wanted);
                requests.addAll(List.of(request, request));
            }
        }
        compare(
                directory,
                """
                proxy_cache_path @DIR@/cache keys_zone=c:1m;
                server { listen 8080; proxy_cache c;
                location /only/ { proxy_cache_valid 200 1d; proxy_pass http://a; }
                location /usual/ { proxy_cache_valid 1d; proxy_pass http://a; }
                location /any/ { proxy_cache_valid any 1h; proxy_pass http://a; }
                }
                """,
                requests,
                new Reported("by the rules of HTTP", it -> it.aspect().matches("response (age|cache-status)")));
    }

    @Test
    void aZoneCountsAcrossLocationsAndListeners(@TempDir Path directory) throws Exception {
        compare(
                directory,
                """
                limit_req_zone $binary_remote_addr zone=one:1m rate=1r/m; limit_req_zone $binary_remote_addr zone=two:1m rate=1r/m;
                limit_req_zone $binary_remote_addr zone=paced:1m rate=10r/s;
                server { listen 8080; listen 8081; limit_req_status 429;
                location /a { limit_req zone=one; proxy_pass http://a; }
                location /b { limit_req zone=one burst=2 nodelay; proxy_pass http://a; }
                location /c { limit_req zone=two; proxy_pass http://a; }
                location /d { limit_req zone=paced burst=1; proxy_pass http://a; }
                }
                """,
                List.of(
                        get("/b"),
                        get("/a"),
                        get("/b").to(8081),
                        get("/b"),
                        get("/b"),
                        get("/c"),
                        get("/c").to(8081),
                        get("/a").from("127.0.1.1"),
                        get("/d"),
                        get("/d"),
                        get("/d"),
                        get("/d"),
                        get("/d")),
                new Reported("", it -> it.aspect().equals("response retry-after")));
    }

    @Test
    void aConnectionLimitCountsAcrossListeners(@TempDir Path directory) throws Exception {
        try (PeerComparison comparison = comparison(directory, """
                limit_conn_zone $binary_remote_addr zone=each:1m; limit_conn each 1; limit_conn_status 429;
                server { listen 8080; location / { proxy_pass http://a; } }
                server { listen 8081; location / { proxy_pass http://b; } }
                """)) {
            Semaphore arrived = new Semaphore(0);
            comparison.backend("A").script(connection -> {
                while (connection.requestOrNull() != null) {
                    arrived.release();
                }
            });
            assertBoth(comparison, List.of("429"), () -> {
                try (RawClient held = RawClient.over(connect("127.0.0.1"))) {
                    held.send("GET / HTTP/1.0\r\n\r\n");
                    Await.until("the backend has the request", arrived::tryAcquire);
                    return List.of(comparison.observe(get("/").to(8081)).get("status"));
                }
            });
        }
    }

    @Test
    void aServerWithoutIpv6SharesTheListener(@TempDir Path directory) throws Exception {
        try (PeerComparison comparison = comparison(directory, """
                server { listen 8080; listen [::]:8080; return 201; }
                server { listen 8080; server_name four; return 202; }
                """)) {
            assertThat(comparison.result().yaml()).containsOnlyOnce("status: 201");
            assertBoth(comparison, List.of("202", "201"), () -> {
                try (Socket ipv4 = connect("127.0.0.1");
                        Socket ipv6 = connect("::1")) {
                    return List.of(status(ipv4, "http://four/"), status(ipv6, "http://four/"));
                }
            });
        }
    }

    @Test
    void theSameHandshakesSucceed(@TempDir Path directory) throws Exception {
        Certificates.write(directory, "site", Certificates.rsa("site.test"));
        try (PeerComparison comparison = comparison(directory, """
                ssl_protocols TLSv1.2 TLSv1.3; ssl_ciphers AES256+EECDH; ssl_ecdh_curve secp384r1;
                server { listen 8080 ssl default_server; ssl_reject_handshake on; }
                server { listen 8080 ssl; server_name site.test; ssl_certificate site.pem; ssl_certificate_key site.key; return 204; }
                """)) {
            String site = "-servername site.test ";
            List<String> accepted = List.of(site + "-tls1_3", site + "-tls1_2 -cipher AES256", site + "-groups P-384");
            List<String> refused = List.of(
                    "-noservername",
                    "-servername other.test",
                    site + "-tls1_2 -cipher AES128:CHACHA20",
                    site + "-groups X25519:P-256");
            assertBoth(comparison, accepted, () -> {
                List<String> succeeded = new ArrayList<>();
                for (String options :
                        Stream.concat(accepted.stream(), refused.stream()).toList()) {
                    Process client = new ProcessBuilder(
                                    ("timeout 30 openssl s_client -connect 127.0.0.1:8080 " + options).split(" ", -1))
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start();
                    client.getOutputStream().close();
                    if (client.waitFor() == 0) {
                        succeeded.add(options);
                    }
                }
                return succeeded;
            });
        }
    }

    @Test
    void bodiesAreBufferedUnlessTheSourceSaysOtherwise(@TempDir Path directory) throws Exception {
        try (PeerComparison comparison = comparison(directory, """
                upstream two { server @B@; server @A@; }
                server { listen 8080; proxy_http_version 1.1;
                location / { proxy_pass http://a; }
                location /off { proxy_request_buffering off; proxy_pass http://a; }
                location /again { proxy_next_upstream http_503 non_idempotent; proxy_pass http://two; }
                location /large { proxy_pass http://c; }
                }
                """)) {
            Semaphore sent = new Semaphore(0);
            int large = 32 << 20;
            comparison
                    .backend("A")
                    .script(BackendScript.http(request ->
                            Answers.ok(request.fields().all("Content-Length") + " " + request.body().length, "")));
            comparison
                    .backend("B")
                    .script(BackendScript.http(request -> "HTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n"));
            comparison.backend("C").script(connection -> {
                while (connection.requestOrNull() != null) {
                    connection.send(Answers.ok("x".repeat(large), ""));
                    sent.release();
                }
            });
            assertBoth(
                    comparison, List.of("[524288] 524288", "[] 524288", "[524288] 524288", "[524288] 524288"), () -> {
                        List<String> seen = new ArrayList<>();
                        try (RawClient client = RawClient.over(connect("127.0.0.1"))) {
                            for (String path : List.of("/", "/off", "/again", "/again")) {
                                seen.add(client.exchange("POST " + path
                                                + " HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n80000\r\n"
                                                + "x".repeat(0x80000) + "\r\n0\r\n\r\n")
                                        .text());
                            }
                            client.send("GET /large HTTP/1.1\r\nHost: a\r\n\r\n");
                            Await.until("the backend is free before the client reads", sent::tryAcquire);
                            assertThat(client.response().text().length()).isEqualTo(large);
                        }
                        return seen;
                    });
        }
    }

    @Test
    void joinedValuesAndLookaheadsChooseTheSameRoute(@TempDir Path directory) throws Exception {
        List<SampleRequest> requests = new ArrayList<>();
        for (String path : List.of("/", "/r/keep", "/r/x", "/l/a", "/l/x", "/i/up", "/i/x")) {
            for (String method : List.of("GET", "PUT", "DELETE", "BREW")) {
                SampleRequest request = get(path).withMethod(method);
                requests.addAll(
                        List.of(request, request.withHeader("Accept: a:b/json"), request.withHeader("Accept: X")));
            }
        }
        compare(directory, """
                map $request_method:$http_accept $to { default a; put:x c; DELETE: c; "~^(?:GET|PUT):.*json" c; "~^(?!(GET|PUT)).*:" b; }
                server { listen 8080;
                location / { proxy_pass http://$to; }
                location /r/ { rewrite ^/r/(?!(keep|stay))(.*) /new/$2 break; proxy_pass http://a; }
                location ~ ^/l/(?!(a|b))(.*) { return 302 http://other.test/$2; }
                location /i/ { if ($uri ~ ^/i/(?!up)) { return 403; } proxy_pass http://a; }
                }
                """, requests);
    }

    @Test
    void groupsNameTheSameFiles(@TempDir Path directory) throws Exception {
        files(directory, "en/index.html", "de/index.html", "own/a.html", "dist/a.html", "dist/b.html", "up/a.html");
        compareServer(
                directory,
                """
                root @DIR@;
                location ~ ^/(en|de)/ { try_files $uri /$1/index.html; }
                location ~ ^/ui/((a|b|c)\\.html)$ { try_files /own/$1 /dist/$1 @app; }
                location /up { if (!-f $request_filename) { rewrite (.*) /$1 last; } }
                location / { proxy_pass http://b; }
                location @app { proxy_pass http://a; }
                """,
                Stream.of("/en/x", "/de/x", "/fr/x", "/ui/a.html", "/ui/b.html", "/ui/c.html", "/up/a.html", "/up/x")
                        .map(SampleRequest::get)
                        .toList());
    }

    @Test
    void namedLocationsGiveTheSameErrorPages(@TempDir Path directory) throws Exception {
        files(directory, "down.html", "410.html");
        List<SampleRequest> requests =
                new ArrayList<>(List.of(get("/").withHeader("Want-Header: X-Frame-Options: SAMEORIGIN")));
        Stream.of(200, 404, 410, 500, 503)
                .forEach(status -> requests.add(get("/").withHeader("Want-Status: " + status)));
        compare(directory, """
                map $upstream_http_x_frame_options $frames { '' DENY; }
                server { listen 8080; root @DIR@; proxy_intercept_errors on; add_header X-Frame-Options $frames;
                error_page 404 @text; error_page 500 = @text; error_page 503 @file; error_page 410 /410.html;
                location / { proxy_pass http://a; }
                location ~ ^/(410|422)\\.html$ { internal; }
                location @text { default_type application/json; return 502 '{"ok":false}'; }
                location @file { rewrite ^ /down.html break; }
                }
                """, requests);
    }

    private static Socket connect(String address) throws IOException {
        return new Socket(InetAddress.getByName(address), PeerComparison.PORT);
    }

    static void files(Path directory, String... names) throws IOException {
        for (String name : names) {
            Files.createDirectories(directory.resolve(name).getParent());
            Files.writeString(directory.resolve(name), name);
        }
    }
}
