package io.millrace.proxy.feature.importer.nginx;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.core.ImportResult;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class FastCgiImportTest {

    private static final String PASS = "include fastcgi.conf; fastcgi_pass php;";
    private static final String FRONT = "index index.php; location / { try_files $uri $uri/ /index.php?$args; } ";

    @TempDir
    private Path directory;

    /** As the output of nginx -T with only this file, so that the machine's own nginx files are not read. */
    private ImportResult site(String server) throws Exception {
        Files.writeString(directory.resolve("index.php"), "");
        return Imports.of(
                directory,
                "site.conf",
                "# configuration file /etc/nginx/nginx.conf:\nupstream php { server 127.0.0.1:9000; }\n"
                        + "server { listen 8080; server_name a.test; root @DIR@;\n" + server + "}\n");
    }

    private String valid(String server) throws Exception {
        ImportResult result = site(server);
        Imports.valid(directory, result);
        return result.yaml();
    }

    @Test
    @Tag("import")
    void recommendedSitesImportWithoutTheirIncludes() throws Exception {
        assertThat(valid(PhpSites.WORDPRESS)).contains("index: [index.php, /index.php]", "SERVER_NAME: a.test");
        assertThat(valid(PhpSites.LARAVEL)).contains("=/index.php").doesNotContain("index.php, /index.php");
        assertThat(valid(PhpSites.SYMFONY)).contains("APP_ENV: prod");
        assertThat(valid(PhpSites.DOKUWIKI)).contains("/doku.php?id=$1", "/lib/exe/fetch.php?media=$1");
        assertThat(valid(PhpSites.DEBIAN)).contains("index: [index.php, index.html, off]", "taken to be the file");
    }

    @Test
    void theModulesSettingsBecomePolicies() throws Exception {
        assertThat(valid("""
                location ~ \\.php$ {
                    %s
                    fastcgi_read_timeout 5m; fastcgi_connect_timeout 3s; fastcgi_send_timeout 5m;
                    fastcgi_buffers 16 16k; fastcgi_buffer_size 32k; fastcgi_buffering off; fastcgi_request_buffering off;
                    fastcgi_keep_conn on; fastcgi_next_upstream error http_503; fastcgi_hide_header X-Powered-By;
                    fastcgi_cache pages; fastcgi_cache_key $scheme$request_method$host$request_uri;
                    fastcgi_cache_valid 200 10m; fastcgi_no_cache $cookie_sid; fastcgi_cache_bypass $cookie_sid;
                }
                """.formatted(PASS)))
                .contains("response-head: 5m", "connect: 3s", "statuses: [503]", "X-Powered-By", "ttl: 10m", "bypass:")
                .containsPattern("request: \"?off");
    }

    @Test
    void scriptsThatOnlyTheServerHasNeedNoRoot() throws Exception {
        assertThat(valid("""
                location ~ \\.php$ { fastcgi_param SCRIPT_FILENAME /app$fastcgi_script_name; fastcgi_pass 127.0.0.1:9001; }
                location /git { fastcgi_param SCRIPT_FILENAME /usr/lib/cgit.cgi; fastcgi_param PATH_INFO $uri; fastcgi_pass php; }
                location /web { proxy_pass http://php; }
                """)).contains("remote-root: /app/", "=/cgit.cgi").doesNotContain("directory:");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            location / { include fastcgi_params; fastcgi_pass php; }               | needs a SCRIPT_FILENAME
            location /cgi-bin/ { PASS }                                            | only a .php script
            location ~ \\.php$ { root /srv/$host; PASS }                           | one absolute root
            location /a { alias /srv; location ~ \\.php$ { PASS } }                | without alias
            location ~ \\.php$ { fastcgi_split_path_info ^(/app)(.*)$; PASS }      | after the first .php
            location ~ \\.php$ { PASS fastcgi_param PHP_VALUE $http_x; }           | write a fixed one
            location ~ \\.php$ { PASS fastcgi_param DN $ssl_client_s_dn$pid; }     | write a fixed one
            location ~ \\.php$ { PASS fastcgi_pass_request_headers off; }          | forwards the method
            location ~ \\.php$ { include fastcgi.conf; fastcgi_pass $http_x; }     | cannot choose the backend
            location / { auth_request /a.php; } location = /a.php { PASS }         | write auth.forward by hand
            """)
    @Tag("import")
    void whatHasNoEquivalentFailsTheCheck(String server, String advice) throws Exception {
        ImportResult result = site(server.replace("PASS", PASS));

        assertThat(Imports.report(result)).contains(advice);
        assertThat(Imports.read(directory, result)).isInstanceOf(ConfigReader.Invalid.class);
    }

    @Test
    void aFallbackCanPassThePathOn() throws Exception {
        assertThat(valid(
                        "location / { try_files $uri /index.php$uri$is_args$args; } location ~ ^/index\\.php(/|$) { %s }"
                                .formatted(PASS)))
                .contains("=/index.php/$1");
    }

    @Test
    @Tag("import")
    void whatWouldBreakTheSiteIsReportedEarly() throws Exception {
        String php = "index index.php; location ~ \\.php$ { %s } ".formatted(PASS);
        String admin = "location ~ ^/admin/.*php$ { include fastcgi.conf; fastcgi_pass 127.0.0.1:9001; } ";

        assertThat(Imports.report(site(admin + php + "location / { try_files $uri $uri/ /index.php?$args; }")))
                .containsSubsequence("To do", "run their index script alike");
        assertThat(Imports.report(site(php + "try_files $uri @a; location @a { rewrite ^(.*)$ $1.php last; }")))
                .containsSubsequence("To do", "even if their file exists");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "location ~ ^/(?!files|uploads).*\\.php$ { PASS }",
                "rewrite ^/uploads/.*\\.php$ / redirect; location ~ \\.php$ { PASS }",
                "rewrite ^/uploads/.*\\.php$ /index.php last; location ~ \\.php$ { PASS }",
                "location ~ \\.php$ { include fastcgi.conf; if ($uri !~ ^/uploads/) { fastcgi_pass php; } }",
                "location ~ \\.php$ { location ~ /uploads/ { } PASS }",
                "location ~ \\.php$ { PASS fastcgi_param SCRIPT_FILENAME $document_root/index.php; }"
            })
    void aDirectoryRunsNoIndexThatNginxWouldNotRun(String scripts) throws Exception {
        assertThat(valid(FRONT + scripts.replace("PASS", PASS)))
                .contains("=/index.php")
                .doesNotContain("index.php, /index.php");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "location ^~ /uploads/ { } location ~ \\.php$ { PASS }",
                "if ($request_uri ~ ^(.*/)index\\.php$) { return 301 /; } location ~ \\.php$ { PASS }",
                "location ~ \\.php$ { location ~ ^/admin/ { allow 10.0.0.1; deny all; PASS } PASS }"
            })
    @Tag("import")
    void otherRulesLeaveTheIndex(String scripts) throws Exception {
        assertThat(valid(FRONT + scripts.replace("PASS", PASS))).contains("index: [index.php, /index.php]");
    }

    @Test
    void noLaterIndexStandsInForAScriptThatCannotRun() throws Exception {
        String site = "index index.php index.html; location ~ ^/(?!uploads).*\\.php$ { %s } ".formatted(PASS);

        assertThat(valid(site + "location / { try_files $uri $uri/ /index.php?$args; }"))
                .doesNotContain("index.html");
        assertThat(valid(site)).contains("index: []");
    }

    @Test
    void anIndexThatIsOffGetsNoWarning() throws Exception {
        ImportResult result = site(PhpSites.WORDPRESS);

        assertThat(result.yaml()).contains("index: off");
        assertThat(((ConfigReader.Valid) Imports.read(directory, result))
                        .warnings()
                        .toString())
                .doesNotContain("switches nothing off");
    }

    @Test
    void aLoopOfErrorPagesEnds() throws Exception {
        assertThat(valid("error_page 404 /none.php; location / { try_files $uri =404; }"))
                .doesNotContain("fastcgi:");
    }
}
