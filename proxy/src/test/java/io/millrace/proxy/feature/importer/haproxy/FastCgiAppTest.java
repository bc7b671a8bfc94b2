package io.millrace.proxy.feature.importer.haproxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.core.ImportResult;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FastCgiAppTest {

    private static final String SOURCE = """
            frontend web
            mode http
            bind :80
            default_backend php
            backend php
            mode http
            use-fcgi-app site
            server a 10.0.0.1:9000 proto fcgi
            fcgi-app site
            docroot /srv/www/
            index index.php
            """;

    @TempDir
    Path directory;

    /** A semicolon in the replacement starts a line. */
    private ImportResult importWith(String text, String replacement) throws Exception {
        return Imports.of(directory, "haproxy.cfg", SOURCE.replace(text, replacement.replace(';', '\n')));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            use-fcgi-app | filter fcgi-app                                          | remote-root: /srv/www
            use-fcgi-app | filter fcgi-app site;use-fcgi-app                        | index: [index.php, off]
            use-fcgi-app | http-request set-path /run.cgi;use-fcgi-app              | =/run.cgi
            proto fcgi   | proto fcgi ssl verify none                               | verify: false
            proto fcgi   | proto fcgi check;option httpchk                          | path: /srv/www/index.php
            proto fcgi   | proto fcgi check;option httpchk GET /ping                | path: /ping
            proto fcgi   | proto fcgi check port 81;option httpchk GET /ping        | uses HTTP, not FastCGI
            proto fcgi   | proto fcgi check check-proto h1;option httpchk GET /ping | its check uses FastCGI
            index.php    | index.php;option mpxs-conns;option max-reqs 5            | fastcgi:
            index.php    | index.php;set-param SCRIPT_FILENAME /srv/www%[path]      | index: [index.php, off]
            index.php    | index.php;pass-header Proxy                              | never get this header
            index.php    | index.php;fcgi-app unused;docroot /a;set-param A b       | fastcgi:
            index index.php | log-stderr global                                     | only .php scripts run
            """)
    void translates(String text, String replacement, String expected) throws Exception {
        ImportResult result = importWith(text, replacement);
        Imports.valid(directory, result);
        assertThat(result.yaml()).contains(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            use-fcgi-app site | use-fcgi-app other                          | 8
            use-fcgi-app site | balance roundrobin                          | 8
            /srv/www/         | www                                         | 8
            proto fcgi        | proto fcgi;server b 10.0.0.2:80             | 9
            index.php         | index.php;path-info ^/app(/.+\\.php)(/.*)?$ | 12
            index.php         | index.php;set-param SCRIPT_FILENAME /a%[path] | 12
            index.php         | index.php;set-param PHP_VALUE %[hdr(a)]     | 12
            index.php         | index.php;set-param HTTP_X_A %[src]         | 12
            index.php         | index.php;set-param CONTENT_LENGTH 0        | 12
            index.php         | index.php;set-param A b if { rand(2) 1 }    | 12
            index.php         | index.php;set-param REQUEST_URI /a%[path]   | 12
            index.php         | index.php;unknown a                         | 12
            """)
    void refusesWhatCouldRunOtherCode(String text, String replacement, int line) throws Exception {
        ImportResult result = importWith(text, replacement);
        assertThat(result.yaml()).contains("unresolved-import", "haproxy.cfg:" + line);
    }

    @Test
    void neverRelaysClientsToTheFastCgiPort() throws Exception {
        String mixed = "backend raw;server r 10.0.0.2:1;frontend web;use_backend raw if { src 10.0.0.9 }";
        assertThat(importWith("frontend web\nmode http", mixed).yaml())
                .contains("a TCP listener cannot apply")
                .doesNotContain("pool: php");
        assertThat(importWith("mode http", "mode tcp").yaml()).doesNotContain("pool: php");
    }
}
