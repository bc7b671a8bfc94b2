package io.millrace.proxy.feature.importer.nginx;

import static io.millrace.proxy.feature.importer.SampleRequest.get;
import static io.millrace.proxy.feature.importer.nginx.NginxComparisonIT.compare;

import io.millrace.proxy.feature.importer.SampleRequest;
import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Compares tests of fixed files, the whole query and the whole target with the real nginx. */
@Tag("import")
@ExtendWith(OwnNetwork.class)
class NginxConditionsIT {

    @Test
    void fixedFilesSwitchTheSameRoutes(@TempDir Path directory) throws Exception {
        for (String present : List.of("other.html", "down.html", "open", "down.html open")) {
            compareWithFiles(directory.resolve(present.replaceAll("\\W", "")), present);
        }
    }

    private static void compareWithFiles(Path directory, String present) throws Exception {
        NginxSitesIT.files(directory, "a.html", "app.html", "sorry.html", "sub/a.html");
        NginxSitesIT.files(directory, present.split(" "));
        compareEach(directory, "", """
                if (-f $document_root/down.html) { return 503; } location / { proxy_pass http://a; }
                location / { if (!-e @DIR@/open) { return 403; } proxy_pass http://a; }
                if (-f @DIR@/down.html) { rewrite ^(.*)$ /down.html last; } location / { try_files $uri @app; }
                location / { if (-f @DIR@/down.html) { return 503; } proxy_pass http://a; } error_page 503 @m; location @m { rewrite ^ /sorry.html break; }
                if (-f $document_root/down.html) { set $m 1; } if (-f @DIR@/open) { set $m 0; } location / { root @DIR@/sub; if ($m) { return 503; } proxy_pass http://a; }
                try_files /down.html $uri/index.html $uri.html $uri @app;
                try_files /down.html $uri /app.html;
                location / { return 503; } error_page 503 @m; location @m { try_files /sorry.html =503; }
                location / { return 503; } error_page 503 @m; location @m { try_files /down.html /sorry.html =503; }
                try_files $uri /down.html @app;
                try_files $uri /down.html /app.html =404;
                location = / { try_files /down.html @app; }
                location = / { try_files /down.html /app.html; }
                location = / { try_files /down.html =503; }
                """, "/", "/a", "/a.html", "/none");
    }

    @Test
    void theQueryAndTheTargetAreTestedAsSent(@TempDir Path directory) throws Exception {
        NginxSitesIT.files(directory, "app.html");
        compareEach(
                directory,
                """
                map $request_uri $moved { /x?id=1 /one; /open /two; ~%2F /three; }
                map $args $pool { "" a; ~(^|&)id= b; default c; }
                """,
                """
                if ($query_string ~* "union.*select") { return 403; } APP
                if ($args) { return 403; } APP
                if ($args ~ id=) { return 403; } try_files $uri /app.html;
                if ($args ~ id=) { set $bad 1; } location / { if ($bad) { return 403; } try_files $uri /app.html; }
                if ($args != "") { return 403; } APP
                if ($args !~ "^(id=[0-9]+)?$") { return 403; } APP
                if ($request_uri != /open) { return 403; } APP
                if ($request_uri ~* "\\.env($|\\?)|%2f|//") { return 403; } APP
                if ($request_uri ~ ^/(?!open)) { return 403; } APP
                if ($moved) { return 301 http://other.test$moved; } APP
                if ($args ~ id=) { set $age max-age=9; } add_header Cache-Control $age; APP
                location / { proxy_pass http://$pool; }
                """.replace("APP", "location / { proxy_pass http://a; }"),
                "/",
                "/?",
                "/?0",
                "/open",
                "/open?a",
                "/%6fpen",
                "/x?id=1",
                "/x?ID=1",
                "/x?a&id=1",
                "/x?id=%31",
                "/?q=UNION+select",
                "/union/select",
                "/.env?a",
                "/?a.env",
                "/a%2Fb",
                "/a//b");
    }

    @Test
    void variablesNameTheSameBackend(@TempDir Path directory) throws Exception {
        compareEach(directory, "geo $pool { ::/0 a; 0.0.0.0/0 b; }", """
                location / { proxy_pass http://$pool; }
                location / { proxy_pass http://a; proxy_set_header Host $proxy_host:$proxy_port; }
                location / { proxy_pass http://@A@; proxy_set_header Origin http://$proxy_host; proxy_set_header X-Port $proxy_port; }
                """, "/");
    }

    /** Each line of {@code servers} is a server, and gets a request for each target. */
    private static void compareEach(Path directory, String http, String servers, String... targets) throws Exception {
        StringBuilder source = new StringBuilder(http + "root @DIR@;\n");
        List<SampleRequest> requests = new ArrayList<>();
        List<String> lines = servers.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            source.append("server { listen 8080; server_name s" + i + "; " + lines.get(i)
                    + " location @app { proxy_pass http://a; } }\n");
            for (String target : targets) {
                requests.add(get(target).withHost("s" + i));
            }
        }
        compare(directory, source.toString(), requests);
    }
}
