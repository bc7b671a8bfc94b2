package io.millrace.proxy.feature.kubernetes.ingress;

import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.commons.codec.digest.Md5Crypt;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What clients and pods see of annotations and snippets, of the kinds that popular charts advise. */
class AnnotationsIT extends IngressFixture {

    private static final List<String> SHOWN = Annotations.words("""
            Host Origin X-A X-B X-User X-Forwarded-Prefix X-Forwarded-Proto Location Set-Cookie Cache-Control Content-Type
            Expires X-Forwarded-User Access-Control-Allow-Origin Access-Control-Allow-Credentials""");

    private static String show(String mark, Function<String, List<String>> headers) {
        return SHOWN.stream()
                .flatMap(name -> headers.apply(name).stream().map(value -> " " + mark + name + ": " + value))
                .collect(Collectors.joining());
    }

    /**
     * A line without indentation has the annotations of an Ingress, with / for the Service echo and /b for b, or the paths
     * after an at sign. Its requests follow as
     * {@code [METHOD] TARGET [HEADER & HEADER] -> TEXT, !ABSENT TEXT}. The pod's headers are marked with {@code >}, and the client's with {@code <}.
     */
    private void check(String table) throws Exception {
        check("", table);
    }

    private void check(String listenerKeys, String table) throws Exception {
        service(
                "echo",
                BackendScript.http(
                        request -> request.target().equals("/fail")
                                ? "HTTP/1.1 500 Oops\r\nContent-Length: 5\r\n\r\ntrace"
                                : Answers.ok(
                                        "echo " + request.target() + show(">", request.fields()::all),
                                        "X-B: pod\r\nLocation: http://inner/x\r\nSet-Cookie: s=1; path=/in/x; domain=.inner; Secure\r\n")));
        for (String name : List.of("sso", "auth/sso")) {
            service(
                    name,
                    BackendScript.http(request -> request.fields().has("Cookie")
                            ? Answers.ok(
                                    "",
                                    "X-User: ann\r\nX-B: " + request.target()
                                            + String.join("", request.fields().all("X-A")) + "\r\n")
                            : "HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n"));
        }
        String[] blocks = table.split("\n(?=\\S)", -1);
        for (int n = 0; n < blocks.length; n++) {
            String[] parts =
                    (blocks[n].lines().findFirst().orElseThrow() + " @ Prefix / echo, Prefix /b b").split(" @ ", -1);
            api.apply(ingress("i" + n, "h" + n + ".test", parts[0], parts[1].split(", ", -1)));
        }
        node = TestNode.start(file(
                "path-form: decoded, " + listenerKeys,
                "shared-logins: [ { url: 'http://sso.auth.svc/check' },"
                        + " { url: 'https://sso.test/check', service: 'http://sso.auth.svc:80' } ]"));
        var softly = new SoftAssertions();
        for (int n = 0; n < blocks.length; n++) {
            String host = "h" + n + ".test";
            for (String line : blocks[n].lines().skip(1).toList()) {
                String[] sides = line.strip().replaceFirst("^/", "GET /").split(" -> ", 2);
                String[] words = sides[0].split(" ", 3);
                WireResponse response =
                        send(words[0], host + words[1], words.length < 3 ? new String[0] : words[2].split(" & ", -1));
                String seen = (" " + response.status() + " " + response.text().strip()
                                + show("<", response.fields()::all) + " ")
                        .replace(host, "HOST");
                for (String text : sides[1].split(", ", -1)) {
                    softly.assertThat(
                                    text.startsWith("!")
                                            ? !seen.contains(text.substring(1))
                                            : seen.contains(" " + text + " "))
                            .as("%s%n%s got%s", blocks[n].lines().findFirst().orElseThrow(), line, seen)
                            .isTrue();
                }
            }
        }
        softly.assertAll();
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void annotationsChangeRequestsAndResponses() throws Exception {
        check("""
                rewrite-target=https://new.test/$1
                  /x?q=1 -> 302, <Location: https://new.test/?q=1
                x-forwarded-prefix=/%{client}; upstream-vhost=$service_name.$namespace.svc:81; connection-proxy-header=keep-alive
                  / -> >X-Forwarded-Prefix: /%{client}, >Host: echo.shop.svc:81
                proxy-cookie-path=/in/ /out/; proxy-cookie-domain=inner $host
                  / -> <Set-Cookie: s=1; Path=/out/x; Domain=HOST; Secure
                proxy-cookie-path=~^/in/(.*)$ /$1/y
                  / -> <Set-Cookie: s=1; Path=/x/y; domain=.inner; Secure
                proxy-redirect-from=http://inner/; proxy-redirect-to=https://$host/app/
                  / -> <Location: https://HOST/app/x
                proxy-redirect-from=~^http://(.*)/; proxy-redirect-to=/$1; proxy-cookie-path=/; x-forwarded-prefix=/$1
                  / -> 200, <Location: /inner
                rewrite-target=/$2?$args; x-forwarded-prefix=/$1 @ ImplementationSpecific /(t.+)/app/(.*) echo
                  /t1/app/x?q X-Forwarded-Prefix: /mine -> echo /x?q, >X-Forwarded-Prefix: /t1, !mine
                  //b.test/../t1/app/x -> 400
                rewrite-target=/bucket$uri$is_args$args
                  /a%20b?q -> echo /bucket/a%20b?q
                rewrite-target=/run.php$request_uri?; modsecurity-snippet=SecRuleEngine Off
                  /a?q -> echo /run.php/a?q
                custom-http-errors=404, 500; default-backend=a
                  /fail -> 500, !trace
                  / -> echo /
                mirror-target=http://c.other.svc$request_uri
                  / -> echo /
                """);
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void snippetsEditHeaders() throws Exception {
        check("""
                configuration-snippet=more_set_headers "X-A: %{client} $scheme" "X-B:";add_header X-A two;expires 1h;
                  / -> <X-A: %{client} http <X-A: two, !<X-B, <Cache-Control: max-age=3600
                  /fail -> <X-A: %{client} http, !two, !Cache-Control
                configuration-snippet=proxy_set_header Origin "";proxy_set_header X-A $scheme://$http_host/$http_origin;
                  / Origin: o -> !>Origin, >X-A: http://HOST/o
                configuration-snippet=proxy_set_header Upgrade $http_upgrade;proxy_set_header Connection $connection_upgrade;\
                proxy_set_header Host $host;proxy_set_header X-Forwarded-Proto https;more_set_headers "X-A: $req_id";
                  / -> >Host: HOST, >X-Forwarded-Proto: https, <X-A:
                server-snippet=add_header X-A outer;proxy_hide_header X-B;; configuration-snippet=add_header X-B inner always;
                  / -> <X-B: inner, !outer, !pod
                configuration-snippet=if ($request_uri ~* [.]css) { add_header X-A style;}
                  /a.CSS -> echo, <X-A: style
                  /a.js -> echo, !style
                configuration-snippet=proxy_set_header X-Forwarded-User $http_x_forwarded_email;
                  / X-Forwarded-User: root -> echo, !root
                configuration-snippet=proxy_redirect http://inner/ /app/;proxy_redirect / /app/;
                  / -> <Location: /app/x
                configuration-snippet=proxy_cookie_flags t secure;proxy_cookie_flags S httponly;proxy_cookie_flags ~ samesite=lax;
                  / -> Secure; httponly, !secure, !lax
                configuration-snippet=proxy_cookie_flags ~ SameSite=None;proxy_cookie_path /in /out;
                  / -> <Set-Cookie: s=1; Path=/out/x; domain=.inner; Secure; SameSite=None
                enable-cors=true; configuration-snippet=more_set_headers "Access-Control-Allow-Origin: https://a.test";
                  / Origin: https://a.test -> <Access-Control-Allow-Origin: https://a.test
                  / Origin: https://b.test -> echo, !Allow-Origin
                enable-cors=true; cors-allow-origin=https://c.test; server-snippet=more_set_headers "Access-Control-Allow-Origin: *";; \
                configuration-snippet=if ($http_origin ~ /a.test$) { more_set_headers "Access-Control-Allow-Origin: $http_origin";}
                  / Origin: https://a.test -> <Access-Control-Allow-Origin: https://a.test, <Access-Control-Allow-Credentials: true
                  OPTIONS / Origin: https://a.test & Access-Control-Request-Method: PUT -> 204, <Access-Control-Allow-Origin: https://a.test
                  OPTIONS / Origin: https://b.test & Access-Control-Request-Method: PUT -> 204, !Allow-Origin
                  / Origin: https://b.test -> echo, !Allow-Origin
                server-snippet=proxy_ssl_verify off;client_max_body_size 1k;; configuration-snippet=proxy_cache pages;
                  / -> echo
                  POST / Content-Length: 1025 -> 413
                """);
    }

    /** {@link SnippetComparisonIT} compares the snippets without annotations with nginx. */
    @ParameterizedTest
    @ValueSource(strings = {"", "cache: {}"})
    @ExpectedLog("kubernetes: ")
    void anInnerBlockReplacesTheSettingsOfAnOuterOne(String cache) throws Exception {
        check(cache, """
                server-snippet=add_header Cache-Control public;more_set_headers "X-A: host";; \
                auth-url=http://sso.shop.svc/
                  / Cookie: s -> 200, <X-A: host, !public
                  / -> 401
                configuration-snippet=more_set_headers "Expires: 0";expires 1h;
                  / -> <Cache-Control: max-age=3600, !Expires
                  /fail -> <Expires: 0
                configuration-snippet=proxy_set_header X-A a;proxy_set_header x-a b;proxy_set_header X-A "";\
                proxy_set_header Host a.test;proxy_set_header Host b.test;
                  / X-A: client -> >X-A: a >X-A: b, !client, >Host: b.test, !a.test
                server-snippet=expires 1y;proxy_hide_header Set-Cookie;; \
                configuration-snippet=expires off;proxy_pass_header Set-Cookie;
                  / -> <Set-Cookie:, !Cache-Control
                server-snippet=proxy_redirect http://inner/ /host/;proxy_cookie_path /in /host;\
                proxy_cookie_domain inner host.test;proxy_cookie_flags s httponly;
                  / -> <Location: http://inner/x, !host, httponly
                proxy-redirect-from=http://inner/; proxy-redirect-to=/app/; \
                configuration-snippet=return 301 http://inner/own;
                  / -> <Location: http://inner/own
                configuration-snippet=if ($http_x_forwarded_proto = "http") { return 301 https://$host;}\
                proxy_set_header X-Forwarded-Proto $http_x_forwarded_proto;
                  / X-Forwarded-Proto: https -> 200, >X-Forwarded-Proto: https
                  / X-Forwarded-Proto: http -> 301
                  / -> 200, >X-Forwarded-Proto: http
                server-snippet=default_type a/b;location = /robots.txt { return 200 a;}location /f { return 200 a;}
                  /robots.txt -> <Content-Type: text/plain
                  /f -> <Content-Type: a/b
                configuration-snippet=return 200 a; @ Exact /a.json echo
                  /a.json -> <Content-Type: application/json
                """);
    }

    @Test
    void theForwardedAddressIsThatWhichATrustedLoadBalancerReports() throws Exception {
        check("forwarded: { trusted-proxies: [ 127.0.0.1 ] }", """
                configuration-snippet=proxy_set_header X-A $http_x_forwarded_for;
                  / X-Forwarded-For: 192.0.2.1 -> >X-A: 192.0.2.1, !127.0.0.1
                """);
    }

    @ParameterizedTest
    @ValueSource(strings = {"decoded", "normalized", "raw"})
    void aLocationMatchesItsEscapesInEveryPathForm(String form) throws Exception {
        String snippet = "server-snippet=location /café { deny all;}location '/a b' { deny all;}";
        api.apply(ingress("app", "a.test", snippet, "Prefix / a"));
        node = TestNode.start(file("path-form: " + form, ""));
        expect("""
                a.test/caf%C3%A9 -> 403
                a.test/caf%c3%a9/x -> 403
                a.test/a%20b -> 403
                a.test/cafe -> a /cafe
                """);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ", cache: {}"})
    @ExpectedLog("kubernetes: ")
    void aTenantReadsOnlyTheHeadersThatItsPodWouldGet(String cache) throws Exception {
        check("request-headers: { remove: [ X-A, X-In-* ], set: { X-Real-IP: '%{real_client}' } }" + cache, """
                configuration-snippet=proxy_set_header X-B a$http_x_a$http_x_in_b$http_proxy_authorization/$http_x_real_ip;
                  / X-A: secret & X-In-B: secret & Proxy-Authorization: secret & X-Real-IP: forged -> >X-B: a/127.0.0.1
                configuration-snippet=proxy_set_header Origin "";add_header X-User $http_origin$http_x_a/$http_x_real_ip;
                  / X-A: secret & Origin: o & X-Real-IP: forged -> <X-User: o/127.0.0.1
                configuration-snippet=return 200 "$http_x_forwarded_for $http_x_forwarded_host$http_x_forwarded_prefix$http_client_cert";
                  / X-Forwarded-For: forged & X-Forwarded-Host: forged & X-Forwarded-Prefix: forged & Client-Cert: forged -> 127.0.0.1 HOST
                configuration-snippet=proxy_set_header X-B $http_x_request_id;
                  / X-Request-Id: forged -> >X-B:, !forged
                temporal-redirect=https://b.test/a$http_x_a/$http_x_real_ip
                  / X-A: secret -> <Location: https://b.test/a/127.0.0.1
                auth-url=http://sso.shop.svc/own; auth-response-headers=X-B
                  / Cookie: a & X-A: secret -> >X-B: /own
                auth-url=http://sso.shop.svc/own; auth-response-headers=X-B; auth-snippet=proxy_set_header X-A $http_x_a/$http_x_real_ip;
                  / Cookie: a & X-A: secret & X-Real-IP: forged -> >X-B: /own/127.0.0.1
                auth-url=http://sso.auth.svc/check; auth-response-headers=X-B
                  / Cookie: a & X-A: /for-operator -> >X-B: /check/for-operator
                configuration-snippet=if ($http_x_real_ip != 10.0.0.1) { return 403;}
                  / X-Real-IP: 10.0.0.1 -> 503
                server-snippet=if ($http_x_in_b ~ ^s) { return 403;}
                  / X-In-B: secret -> 503
                configuration-snippet=if ($http_x_ssl_client_verify != SUCCESS) { return 403;}
                  / X-SSL-Client-Verify: SUCCESS -> 503
                configuration-snippet=if ($http_x_b) { return 403;}
                  / X-B: 1 -> 403
                """);
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void theListenersLoginStaysHiddenFromSnippetsAndMirrors() throws Exception {
        var mirrored = new CompletableFuture<List<String>>();
        service("copy", BackendScript.http(request -> {
            mirrored.complete(request.fields().all("Authorization"));
            return Answers.ok("");
        }));
        String login = service("login", BackendScript.http(request -> Answers.ok("", "X-User: ann\r\n")));
        api.apply(
                ingress("a", "a.test", "mirror-target=http://copy.shop.svc$request_uri", "Prefix / a"),
                ingress(
                        "b",
                        "b.test",
                        "configuration-snippet=return 200 $http_x_user$http_authorization;",
                        "Prefix / a"),
                ingress("c", "c.test", "configuration-snippet=if ($http_x_user != root) { return 403;}", "Prefix / a"),
                ingress("d", "d.test", "configuration-snippet=return 200 $remote_user;", "Prefix / a"));
        node = TestNode.start(file(
                        "auth: { forward: { pool: login, copy-headers: [ X-User ] } },"
                                + " request-headers: { remove: [ Authorization ] }",
                        "")
                + "pools: [ { name: login, endpoints: [ '" + login + "' ] } ]");

        assertThat(List.of("a", "b", "c", "d"))
                .map(name -> get(name + ".test/", "Authorization: secret", "X-User: root"))
                .containsExactly("a /ann", "ann", "503", "503");
        assertThat(mirrored.get(30, TimeUnit.SECONDS)).isEmpty();
    }

    @Test
    void theLoginOfAnIngressCoversItsOwnServiceAndNoOther() throws Exception {
        service("login", BackendScript.http(request -> Answers.ok("", "X-User: ann\r\n")));
        start(
                ingress(
                        "account",
                        "a.test",
                        "auth-url=http://login.shop.svc/; auth-response-headers=X-User",
                        "Prefix /account a"),
                ingress("open", "a.test", "upstream-hash-by=$request_uri", "Prefix / a", "Prefix /b b"),
                ingress("other", "b.test", "", "Prefix / b"));

        assertThat(List.of("a.test/account", "a.test/", "a.test/b", "b.test/"))
                .map(url -> get(url, "X-User: root"))
                .containsExactly("a /accountann", "a /", "b /broot", "b /root");
    }

    @Test
    void replacementsCannotMultiplyAResponseHead() throws Exception {
        service(
                "many",
                BackendScript.http(request -> Answers.ok("", ("Location: " + "a".repeat(200) + "\r\n").repeat(60))));
        start(ingress(
                "app", "a.test", "proxy-redirect-from=~(.*); proxy-redirect-to=" + "$1".repeat(30), "Prefix / many"));
        assertThat(send("GET", "a.test/").fields().all("Location")).hasSizeBetween(1, 44);
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void snippetsDenyRedirectAndRewrite() throws Exception {
        check("""
                server-snippet=rewrite ^/who /run.php?what=who last;location = /cal { return 301 $scheme://$host/dav;}\
                location ~ ^/(?:conf|b/data)/ { deny all;}location /up { return 200 "ok $http_x_a";}location /f { allow all;}
                  /who?a=1 -> echo /run.php?what=who&a=1
                  /cal -> 301, <Location: http://HOST/dav
                  /conf/x -> 403
                  //%63onf%2fx -> !echo
                  /conf;a/x -> 400
                  /b/data/x -> 403
                  /b/data;a/x -> 400
                  /b/x -> b /b/x
                  /up X-A: <i> -> 200 ok &#x3C;i&#x3E;
                  /f -> 404
                configuration-snippet=rewrite ^/(v3)/login /b/token;rewrite ^/(v3)/([^/]*)/(.*) /b/repos/$2/$1/$3;
                  /v3/login -> b /b/token
                  /v3/main/x/y -> b /b/repos/main/v3/x/y
                configuration-snippet=rewrite ^/v1/(.*) /$1 break;
                  /v1/b/x -> echo /b/x
                configuration-snippet=rewrite ^/v1/(.*) /$1;
                  /v1/b/x -> 503
                rewrite-target=/z; configuration-snippet=rewrite ^(/b)$ $1/ redirect;rewrite ^/old https://n.test$request_uri? permanent;
                  /b?q -> 302, <Location: /b/?q
                  /old?q -> 301, <Location: https://n.test/old?q
                  /B -> b /z
                configuration-snippet=deny 127.0.0.2;allow 127.0.0.0/8;deny 127.0.0.1;deny all;location ~ /m$ { deny all;}
                  / -> echo
                  /b/m -> 403
                server-snippet=deny 127.0.0.0/8;allow 127.0.0.1;
                  / -> 403
                server-snippet=if ($request_method !~ ^(GET|HEAD)$) { return 405;}if ($http_x_a != "key") { return 444;}
                  DELETE / X-A: key -> 405
                  / -> 403
                  / X-A: key -> echo
                server-snippet=if ($http_x_a) { return 410;}if ($host ~ ^h.*test$ ) { return https://www.$host$request_uri;}
                  / X-A: 1 -> 410
                  /x X-A: 0 -> 302, <Location: https://www.HOST/x
                """);
    }

    @Test
    @ExpectedLog("kubernetes: ")
    void loginsAdmitOnlyTheirUsers() throws Exception {
        api.apply(
                ingress("login", "id.test", "allowlist-source-range=10.0.0.0/8", "Prefix /check sso"),
                ingress("hidden", "old.test", "server-snippet=location = /check { return 401;}", "Prefix / a"),
                Ingresses.secret(
                        "users",
                        "auth",
                        "bob:weak\nann:" + Md5Crypt.apr1Crypt("pw") + "\nann:" + Md5Crypt.apr1Crypt("no") + "\nbob:"
                                + Md5Crypt.apr1Crypt("pw")));
        check("""
                auth-type=basic; auth-secret=users
                  / Authorization: Basic YW5uOnB3 -> echo
                  / Authorization: Basic YW5uOm5v -> 401
                  / Authorization: Basic Ym9iOnB3 -> 401
                auth-url=http://sso.auth.svc.cluster.local:80/check?g=1; auth-snippet=proxy_set_header X-Forwarded-Host $http_host;
                  / -> 401
                  / Cookie: s -> echo
                auth-url=https://sso.test/check; auth-signin=https://$host/in?url=$scheme://$http_host$request_uri&e=$auth_resp_err
                  /a?b=1 -> <Location: /in?url=http%3A%2F%2FHOST%2Fa%3Fb%3D1
                auth-url=https://id.test/check; auth-signin=https://id.test/start?rd=https://home.test/
                  /a -> <Location: https://id.test/start?rd=https://home.test/
                auth-url=https://old.test/check
                  / -> 503
                auth-url=http://sso.shop/; auth-signin=https://id.test/start?rd=$request_uri
                  /a -> <Location: https://id.test/start?rd=http%3A%2F%2FHOST%2Fa
                auth-url=http://sso.shop/; auth-signin=https://$host:8443/start?rd=$request_uri
                  /a -> <Location: https://HOST:8443/start?rd=%2Fa
                auth-url=http://sso.shop/; auth-response-headers=X-B; auth-snippet=proxy_set_header X-A "%{client}$uri";
                  /a Cookie: s & X-A: mine -> >X-B: /%{client}/a
                auth-url=http://sso.shop/; auth-response-headers=X-B; configuration-snippet=more_set_input_headers "X-A: staff";
                  / Cookie: s & X-A: mine -> >X-B: /staff, !mine
                auth-url=http://sso.shop/; auth-response-headers=X-B,X-User,X-Forwarded-User; configuration-snippet=more_clear_input_headers X-*;
                  / Cookie: s & X-A: mine & X-Forwarded-User: mine -> >X-User: ann, !mine
                auth-url=http://sso.shop.svc.corp.test/may$request_uri; auth-response-headers=X-B
                  /a?b Cookie: s -> >X-B: /may/a?b
                  /x/%2e%2e/a Cookie: s -> 400
                auth-url=http://sso.shop.svc/may?u=$scheme://$host$request_uri&g=1; auth-response-headers=X-B
                  /%61?b&g=2 Cookie: s -> >X-B: /may?u=http://HOST/%61%3Fb%26g%3D2&g=1
                auth-url=http://sso.shop.svc/; configuration-snippet=auth_request_set $u $upstream_http_x_user;\
                proxy_set_header X-A "is $u";if ($request_method = OPTIONS) { add_header X-B open$u;return 204;}
                  / Cookie: s -> >X-A: is ann, !>X-User
                  OPTIONS / X-User: root -> 204, <X-B: open
                satisfy=any; allowlist-source-range=127.0.0.0/8; auth-url=http://sso.shop.svc/; auth-response-headers=X-User; \
                configuration-snippet=auth_request_set $u $upstream_http_x_user;proxy_set_header X-A $u;
                  / X-User: root -> echo, !root
                satisfy=any; allowlist-source-range=127.0.0.0/8; denylist-source-range=127.0.0.1; auth-url=http://sso.shop.svc/
                  / -> 401
                satisfy=any; allowlist-source-range=10.0.0.0/8; auth-url=http://sso.shop.svc/
                  / -> 401
                  / Cookie: s -> echo
                satisfy=any; allowlist-source-range=10.0.0.0/8
                  / -> 403
                """);
    }
}
