package io.millrace.proxy.feature.kubernetes.ingress;

import static io.millrace.proxy.feature.kubernetes.ingress.Ingresses.ingress;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Compares snippets with the real nginx and headers-more. {@code -Dmillrace.test.seeds=N} runs more random ones. */
@NullMarked
@Tag("kubernetes")
@ExtendWith(OwnNetwork.class)
class SnippetComparisonIT {

    private static final int SEEDS = Integer.getInteger("millrace.test.seeds", 100);
    private static final int PORT = 8080;

    private static final String NGINX = """
            load_module /usr/lib/nginx/modules/ngx_http_headers_more_filter_module.so;
            daemon off; master_process off; user root; pid nginx.pid; error_log stderr notice;
            events {}
            http {
              include /etc/nginx/mime.types; default_type text/html; access_log off; absolute_redirect off;
              client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp;
              uwsgi_temp_path temp; scgi_temp_path temp; root empty; server_names_hash_max_size 65536;
              %s
            }
            """;

    /** The defaults are ingress-nginx's. They have a block of their own, or a snippet's rule would be a duplicate. */
    private static final String SERVER = """
            server {
              listen 127.0.0.1:%d; server_name h%d.test; %s
              location / {
                proxy_redirect off; proxy_cookie_path off; proxy_cookie_domain off;
                location / { proxy_set_header Host $http_host; %s proxy_pass http://%s; }
              }
            }
            """;

    private static final String POD_RESPONSE = """
            HTTP/1.1 %d Status\r
            Content-Length: %d\r
            Content-Type: text/pod\r
            Cache-Control: no-store\r
            ETag: "pod"\r
            X-A: pod\r
            X-B: pod\r
            Location: http://inner/x\r
            Set-Cookie: s=1; Path=/in/x; Domain=inner\r
            \r
            %s""";

    /** Each line has the alternatives for one directive. nginx allows these in every block. */
    private static final String ANYWHERE = """
            expires 1y | expires off | expires -1 | expires max | expires epoch
            add_header X-A @ | add_header X-B @ always | add_header Cache-Control @ | add_header ETag @
            more_set_headers "X-A: @" | more_set_headers -s 500 "X-B: @" | more_set_headers "Cache-Control: @"
            more_clear_headers X-B | more_clear_headers Set-Cookie
            more_set_input_headers "X-A: @" | more_clear_input_headers X-A""";

    private static final String OUTSIDE_IF = """
            proxy_hide_header Set-Cookie | proxy_hide_header X-A | proxy_hide_header Location
            proxy_pass_header Set-Cookie | proxy_pass_header x-a
            grpc_hide_header X-B | grpc_pass_header X-A | grpc_set_header X-A @
            proxy_set_header X-A @ | proxy_set_header X-B $http_x_forwarded_proto
            proxy_set_header x-a again | proxy_set_header X-A "" | proxy_set_header X-B again
            proxy_redirect http://inner/ /@/ | proxy_redirect http://other/ /@/ | proxy_redirect off
            proxy_cookie_path /in/ /@/ | proxy_cookie_path /other/ /@/ | proxy_cookie_path off
            proxy_cookie_domain inner @.test | proxy_cookie_domain other @.test | proxy_cookie_domain off
            proxy_cookie_flags s secure | proxy_cookie_flags t httponly | proxy_cookie_flags off
            default_type text/@""";

    /** A request is a target, and then optionally one header. */
    record Site(String ofHost, String ofPath, List<String> requests) {
        static Site of(String ofHost, String ofPath, String requests) {
            return new Site(ofHost, ofPath, List.of(requests.split(", ", -1)));
        }
    }

    @Test
    void blocksInheritWhatTheyDoInNginx(@TempDir Path directory) throws Exception {
        compare(
                directory,
                IntStream.range(0, SEEDS)
                        .mapToObj(seed -> randomSite(new SplittableRandom(seed)))
                        .toList());
    }

    private static Site randomSite(SplittableRandom random) {
        String all = ANYWHERE + "\n" + OUTSIDE_IF;
        return Site.of(
                some(random, all, "host") + "location = /own {" + some(random, all, "own") + "return 200 own;}"
                        + "if ($args = early) { return 200 early;}",
                some(random, all, "path")
                        + "if ($args ~ a) {" + some(random, ANYWHERE, "a") + "rewrite ^/old /new redirect;}"
                        + "if ($args ~ b) {" + some(random, ANYWHERE, "b") + "}"
                        + "if ($args ~ c) { return 301 http://inner/c;}"
                        + "rewrite ^/moved /new permanent;"
                        + "location /in {" + some(random, all, "in") + "return 200 in;}",
                "/, / X-A: client, / X-Forwarded-Proto: https, /fail,"
                        + " /?a, /?ab, /?c, /old?a, /moved?b, /in, /own, /?early");
    }

    private static String some(SplittableRandom random, String table, String mark) {
        return table.lines()
                .filter(unused -> random.nextInt(3) == 0)
                .map(line -> line.split(" \\| ", -1))
                .map(choices -> choices[random.nextInt(choices.length)].replace("@", mark) + ";")
                .collect(Collectors.joining());
    }

    @Test
    void conditionsAndLocationsSelectTheSameRequests(@TempDir Path directory) throws Exception {
        String schemes = "/, / X-Forwarded-Proto: http, / X-Forwarded-Proto: https";
        String paths = "/caf%C3%A9, /caf%c3%a9/x, /CAF%C3%A9, /caf%C3%89, /caf%E3%A9, /cafe, /%C3%85, /a%20b, /";
        List<Site> sites = new ArrayList<>();
        for (String test : List.of("= http", "!= https", "~* ^HTTPS$", "= ''", "")) {
            sites.add(Site.of("", "if ($http_x_forwarded_proto " + test + ") { return 301 https://a.test/;}", schemes));
        }
        for (String location :
                List.of("/café", "= /café", "^~ /Å", "~ é$", "~* ^/café", "~ ^/caf[eé]+$", "'/a b'", "/caf%C3%A9")) {
            sites.add(Site.of("location " + location + " { return 200 a;}", "", paths));
        }
        sites.add(Site.of("location /café { deny all;}", "", "/caf%C3%A9, /cafe"));
        sites.add(Site.of("", "if ($uri = /café) { return 200 a;}rewrite ^/Å$ /new permanent;", paths));
        sites.add(Site.of("", "rewrite ^/café/(.*) /menu/$1 break;", paths));
        sites.add(Site.of("deny all;", "location /in { expires 1h;}", "/in, /"));
        compare(directory, sites);
    }

    @Test
    void theExtensionDecidesTheContentType(@TempDir Path directory) throws Exception {
        List<Site> sites = new ArrayList<>(List.of(
                Site.of("location /robots.txt { return 200 a;}", "", "/robots.txt, /robots.txt/x, /robots.txtx"),
                Site.of("location ~* \\.(css|js)$ { return 200 a;}", "", "/a.css, /a.JS, /.css, /a.b.js"),
                Site.of("default_type a/b;location /f { return 200 a;}", "", "/f, /f.unknown"),
                Site.of("default_type a/b;", "if ($request_uri = /a.json) { return 403 a;}", "/a.json"),
                Site.of("location /d { if ($uri ~ \\.xml$) { return 200 a;}return 200 b;}", "", "/d.xml, /d"),
                Site.of("rewrite ^/a$ /b.txt;", "return 200 a;", "/a, /c"),
                Site.of("location = /a.txt { return 200;}location = /b.txt { return 204;}", "", "/a.txt, /b.txt")));
        Pattern.compile("(?<=\\s)\\w+(?=[ \\w]*;)")
                .matcher(Files.readString(Path.of("/etc/nginx/mime.types")))
                .results()
                .map(extension -> "/a." + extension.group())
                .forEach(path ->
                        sites.add(Site.of("default_type a/b;location = " + path + " { return 200 a;}", "", path)));
        assertThat(sites).hasSizeGreaterThan(100);
        compare(directory, sites);
    }

    private static void compare(Path directory, List<Site> sites) throws Exception {
        var cluster = new IngressFixture() {};
        cluster.createServices();
        String pod = cluster.service("echo", BackendScript.http(request -> {
            String body = request.target()
                    + request.fields().all("X-A")
                    + request.fields().all("X-B");
            return POD_RESPONSE.formatted(request.target().equals("/fail") ? 500 : 200, body.length(), body);
        }));
        StringBuilder servers = new StringBuilder();
        for (int n = 0; n < sites.size(); n++) {
            Site site = sites.get(n);
            servers.append(SERVER.formatted(PORT, n, site.ofHost(), site.ofPath(), pod));
            String annotations = "server-snippet=" + site.ofHost() + "; configuration-snippet=" + site.ofPath();
            cluster.api.apply(ingress("i" + n, "h" + n + ".test", annotations, "Prefix / echo"));
        }
        Files.writeString(directory.resolve("nginx.conf"), NGINX.formatted(servers));
        cluster.node = TestNode.start(cluster.file("path-form: decoded", ""));
        List<String> differences = new ArrayList<>();
        try (ChildProcess nginx =
                Shell.HOST.start("exec \"$1\" -p \"$2\" -e stderr -c nginx.conf", Programs.nginx(), directory)) {
            nginx.awaitCount("getrlimit", 1);
            for (int n = 0; n < sites.size(); n++) {
                for (String request : sites.get(n).requests()) {
                    String expected =
                            exchange(new InetSocketAddress(InetAddress.getLoopbackAddress(), PORT), n, request);
                    String actual = exchange(cluster.node.web(), n, request);
                    if (!actual.equals(expected)) {
                        differences.add("%n%s%n%s%n  nginx:    %s%n  Millrace: %s"
                                .formatted(sites.get(n), request, expected, actual));
                    }
                }
            }
        } finally {
            cluster.stop();
        }
        assertThat(differences.stream().limit(10))
                .as("%d differences", differences.size())
                .isEmpty();
    }

    /** Leaves out the built-in pages of errors and redirects. */
    private static String exchange(InetSocketAddress server, int site, String request) throws IOException {
        String[] parts = request.split(" ", 2);
        try (RawClient client = RawClient.connect(server)) {
            WireResponse response = client.exchange("GET %s HTTP/1.1\r\nHost: h%d.test\r\n%s\r\n"
                    .formatted(parts[0], site, parts.length == 2 ? parts[1] + "\r\n" : ""));
            boolean hasPage = response.status() < 300 || response.text().matches("a|/.*");
            return response.status()
                    + (hasPage ? " " + response.text() + response.fields().all("Content-Type") : "")
                    + Stream.of("Cache-Control", "ETag", "X-A", "X-B", "Location", "Set-Cookie")
                            .map(name -> " " + name + response.fields().all(name))
                            .collect(Collectors.joining())
                            .toLowerCase(Locale.ROOT);
        }
    }
}
