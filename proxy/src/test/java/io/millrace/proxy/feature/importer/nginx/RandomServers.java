package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.SampleRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates servers whose locations, conditions and rewrites overlap, and requests for them. */
final class RandomServers {

    private static final List<String> SEGMENTS = List.of("a", "b", "ab");
    private static final List<String> ENDS = List.of("", "", "/", "/x.png", "/X.PNG", "x", "/x?q=1", "//b", "/%61");
    private static final List<String> EXPRESSIONS =
            List.of("~ \\.png$", "~* \\.png$", "~ ^/a/", "~ /b", "~ ^/(a|b)$", "~ b/?$", "~* ^/AB", "~ ^/(?!a)");
    private static final List<String> CONDITIONS = List.of(
            "$request_method = POST",
            "$request_method !~ ^(GET|HEAD)$",
            "$http_x_flag",
            "$http_x_flag != on",
            "$http_x_flag ~* ^O",
            "$uri ~ /b",
            "$uri !~ a",
            "$arg_q",
            "$remote_addr = 127.0.1.1",
            "$mark = 1");

    /** Settings for the http block, a server or a location. A block gets at most one of each name. */
    private static final List<String> SETTINGS = """
            proxy_set_header X-Forwarded-Host $host;
            proxy_set_header X-Forwarded-Host $http_host;
            proxy_set_header X-Forwarded-Host $server_name;
            proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header Host $host;
            proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for; proxy_set_header X-Forwarded-Proto $scheme;
            proxy_set_header X-Forwarded-Proto https; proxy_set_header X-Forwarded-Port $server_port;
            proxy_set_header Host $http_host; proxy_set_header X-Real-IP $remote_addr;
            proxy_set_header X-Flag ""; proxy_set_header Connection "";
            proxy_set_header X-Set @N@$request_method;
            proxy_hide_header X-Own;
            proxy_pass_header Server;
            proxy_redirect /old/ /new@N@/;
            proxy_cookie_path /old/ /new@N@/;
            proxy_cookie_domain old.test new@N@.test;
            proxy_cookie_flags ~ secure;
            proxy_http_version 1.1;
            proxy_read_timeout 1@N@s;
            proxy_buffering off;
            proxy_request_buffering off;
            proxy_max_temp_file_size 0;
            proxy_next_upstream error http_503;
            proxy_next_upstream_tries 2;
            proxy_intercept_errors off;
            proxy_ssl_server_name on;
            proxy_cache_valid 200 1m;
            add_header X-Mark @N@;
            add_header X-Mark @N@ always; add_header X-Own @N@;
            expires max;
            expires off;
            allow 127.0.1.1; deny 127.0.1.0/24;
            allow all;
            satisfy any;
            client_max_body_size 4;
            client_max_body_size 0;
            default_type text/x-@N@;
            gzip on;
            gzip_types text/plain;
            limit_rate 10m;
            limit_rate_after 1m;
            root /nowhere;
            index a.html;
            proxy_connect_timeout 9s;
            proxy_send_timeout 9s;
            proxy_ignore_headers Expires;
            proxy_ignore_client_abort on;
            proxy_pass_request_headers on;
            proxy_pass_request_body on;
            proxy_redirect off;
            proxy_redirect ~^/old/(.*) /moved/$1;
            proxy_cookie_path / /p@N@/;
            proxy_cookie_flags a httponly;
            proxy_hide_header Set-Cookie;
            proxy_set_header X-Scheme $scheme; proxy_set_header X-Target $request_uri;
            proxy_ssl_verify off;
            proxy_cache off;
            proxy_no_cache $http_x_flag;
            add_header X-Method $request_method;
            add_header Cache-Control private;
            expires epoch;
            expires 1@N@m;
            auth_basic off;
            auth_request off;
            satisfy all;
            gzip_min_length 9;
            gzip_comp_level 4;
            limit_req_status 429;
            client_body_timeout 9s;
            etag on;
            autoindex off;
            """.lines().toList();

    private final Random random;

    RandomServers(long seed) {
        this.random = new Random(seed);
    }

    /** A server that the importer translates in full. Some others have rewrites that no route can express. */
    String server(String name, Path directory) throws IOException, ImportException {
        while (true) {
            String server = "server { listen 8080; server_name " + name + "; set $mark 0;\n"
                    + sometimes(4, this::condition) + sometimes(4, this::rewrite) + sometimes(4, this::policy)
                    + locations("", 0) + "}\n";
            if (Imports.of(directory, "trial.conf", server).report().refused() == 0) {
                return server;
            }
        }
    }

    /** The content of an http block whose servers and locations inherit settings and override them. */
    String withSettings(List<String> names) {
        StringBuilder text = new StringBuilder(settings());
        for (String name : names) {
            text.append("server { listen 8080; server_name " + name + ";\n" + settings());
            text.append("location / { " + settings() + "proxy_pass http://a; }\n");
            text.append("location /a { " + settings() + "proxy_pass http://b;\n");
            text.append("location /a/b { " + settings() + "proxy_pass http://c; } }\n");
            text.append("location /b { " + settings()
                    + pick(List.of(
                            "return 200 here;", "proxy_pass http://c; if ($http_x_flag = on) { add_header X-If 1; }"))
                    + " } }\n");
        }
        return text.toString();
    }

    private String settings() {
        Set<String> names = new HashSet<>();
        return Stream.generate(() -> pick(SETTINGS))
                .limit(random.nextInt(6))
                .filter(line -> names.add(line.substring(0, line.indexOf(' '))))
                .map(line -> line.replace("@N@", String.valueOf(random.nextInt(10))) + "\n")
                .collect(Collectors.joining());
    }

    List<SampleRequest> requests(String host) {
        return Stream.generate(() -> {
                    SampleRequest request = SampleRequest.get(path() + sometimes(3, this::path) + pick(ENDS))
                            .withHost(host)
                            .from(pick(List.of("127.0.0.1", "127.0.1.1", "127.0.1.2")));
                    request = random.nextInt(4) == 0 ? request.withBody(5) : request;
                    return random.nextInt(3) == 0
                            ? request.withHeader("X-Flag: " + pick(List.of("on", "0", "Off")))
                            : request;
                })
                .limit(40)
                .toList();
    }

    /** The request with what nginx and a route may read differently. */
    SampleRequest respelled(SampleRequest request) {
        String target = request.target().replaceFirst("\\?.*", "")
                + pick(List.of("", "%0A", "/%0Ab", "?Q=1", "?q=0&q=1", "?q=%30"));
        List<String> flags = Stream.generate(() -> "X-Flag: " + pick(List.of("on", "0", "x")))
                .limit(random.nextInt(3))
                .toList();
        return new SampleRequest(
                request.method(),
                target,
                request.host(),
                flags,
                request.bodyLength(),
                request.source(),
                request.port());
    }

    private String locations(String outer, int depth) {
        StringBuilder text = new StringBuilder();
        Set<String> taken = new HashSet<>();
        for (int count = depth == 0 ? 3 + random.nextInt(5) : random.nextInt(3); count > 0; count--) {
            String path = depth == 0 && random.nextInt(5) == 0
                    ? "/"
                    : outer.replaceFirst("/$", "") + path() + pick(List.of("", "/"));
            String modifier = pick(List.of("", "", "", "^~ ", "= ", "~", "~"));
            if (modifier.equals("~")) {
                text.append("location ")
                        .append(pick(EXPRESSIONS))
                        .append(" { ")
                        .append(body(false))
                        .append("}\n");
            } else if (taken.add(modifier.equals("= ") + path)) {
                String nested =
                        depth < 2 && !modifier.equals("= ") ? sometimes(3, () -> locations(path, depth + 1)) : "";
                text.append("location " + modifier + path + " { " + body(true) + nested + "}\n");
            }
        }
        return text.toString();
    }

    private String body(boolean mayHaveUri) {
        String pass = "proxy_pass http://" + pick(List.of("a", "b", "c"))
                + (mayHaveUri ? pick(List.of("", "", "/", "/v/", "/v")) : "") + "; ";
        return sometimes(4, this::condition)
                + sometimes(5, this::rewrite)
                + sometimes(2, this::policy)
                + sometimes(8, () -> "limit_except GET { deny 127.0.1.0/24; } ")
                + pick(List.of(pass, pass, pass, pass, "return 201; ", "return 403; ", "internal; return 202; "));
    }

    private String condition() {
        return "if (" + pick(CONDITIONS) + ") { "
                + pick(List.of("return 403;", "return 203;", "set $mark 1;", "break;", rewrite())) + " } ";
    }

    private String rewrite() {
        String flag = pick(List.of("", " last", " break", " redirect"));
        if (random.nextInt(3) == 0) {
            return "rewrite " + pick(List.of("^/[ab]+/(.*) /$1", "^/(a|ab)(/.*)$ $2", "^/[^/]+/b(.*) /a/$1")) + flag
                    + "; ";
        }
        return "rewrite ^" + path() + pick(List.of("/(.*)$ " + path() + "/$1", "(/.*)$ $1", "$ " + path())) + flag
                + "; ";
    }

    private String policy() {
        return pick(List.of(
                "deny all; ",
                "allow 127.0.1.1; deny 127.0.1.0/24; ",
                "allow 127.0.1.0/24; deny 127.0.1.2; deny all; ",
                "add_header X-Mark $mark" + pick(List.of("; ", " always; ")),
                "proxy_set_header X-Set " + random.nextInt(9) + "; ",
                "client_max_body_size 4; "));
    }

    private String path() {
        return "/" + pick(SEGMENTS) + sometimes(3, () -> "/" + pick(SEGMENTS));
    }

    private String sometimes(int oneIn, Supplier<String> text) {
        return random.nextInt(oneIn) == 0 ? text.get() : "";
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
