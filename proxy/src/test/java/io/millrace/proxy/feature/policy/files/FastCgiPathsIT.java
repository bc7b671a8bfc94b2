package io.millrace.proxy.feature.policy.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.FastCgiBackend;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which script or file the {@code fastcgi} action chooses for a path. */
final class FastCgiPathsIT {

    private static final List<String> SOURCES = List.of(("UP.PHP a.phtml a.phar a.php5 a.phps db.inc db.inc.txt"
                    + " wp-config.php.bak wp-config.bak a.php~ a.php.gz a.php. a.php_old db.inc.gz a.module .env .git/config")
            .split(" ", -1));

    private static final List<String> DOWNLOADS =
            List.of("net.income.csv", "acme.inc.pdf", "db.bak", "lib-1.0.module", "index.theme", "my.phpstorm.zip");

    @TempDir
    private static Path directory;

    private static FastCgiBackend backend;
    private static TestNode node;

    @BeforeAll
    static void start() throws Exception {
        for (String name : ("index.php a.php admin.php admin/index.php blog/index.php login.php a_b.php uploads/up.php"
                        + " uploads/index.php ../outside/out.php ../next/index.php")
                .split(" ", -1)) {
            write(name.replace('_', ' '), "source");
        }
        for (String name : SOURCES) {
            write(name, name.matches("(?i).*[.](ph[pt].*|gz)") ? "source" : "<html><?php source");
        }
        write("short.inc", "\n<? source");
        for (String name : DOWNLOADS) {
            write(name, "<?xml?>");
        }
        for (String name : List.of("a.css", "a.inc.js", "up.jpg", "x.php.jpg", "docs/index.html", "../outside/o.txt")) {
            write(name, "file");
        }
        Path www = directory.resolve("www");
        Files.createDirectory(www.resolve("empty"));
        Files.createSymbolicLink(www.resolve("link.txt"), www.resolve("a.php"));
        Files.createSymbolicLink(www.resolve("link.php"), www.resolve("up.jpg"));
        Files.createSymbolicLink(www.resolve("out"), directory.resolve("outside"));
        Files.createSymbolicLink(directory.resolve("current"), www);
        String real = directory.toRealPath().toString();
        backend = new FastCgiBackend(call -> FastCgiBackend.stdout("\r\n"
                        + call.params().get("SCRIPT_FILENAME").replace(real, "").replaceFirst("^/www", "")
                        + " " + call.params().get("SCRIPT_NAME")
                        + call.params().getOrDefault("PATH_INFO", "").replaceFirst("^/", " /")
                        + call.params().get("QUERY_STRING").replaceFirst("^(?=.)", " ?"))
                + FastCgiBackend.END);
        node = TestNode.start(1, """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    routes:
                      - { match: { host: plain }, fastcgi: "DIR/www", pool: php }
                      - { match: { host: static }, static: { root: "DIR", index: [ index.php ] } }
                      - { match: { host: spa }, static: { root: "DIR/www", fallback: /index.php } }
                      - { match: { host: none }, fastcgi: { root: "DIR/www", index: off }, pool: php }
                      - { match: { host: dirs }, fastcgi: { root: "DIR/www", index: [ index.php, off ] }, pool: php }
                      - { match: { host: only }, fastcgi: { root: "DIR/www", index: =/a.php }, pool: php }
                      - { match: { host: wiki }, fastcgi: { root: "DIR/www", index: "/a.php?id=$1" }, pool: php }
                      - { match: { host: moved }, fastcgi: { root: "DIR/www", remote-root: /app/ }, pool: php }
                      - { match: { host: remote }, fastcgi: { remote-root: /app, index: [ index.php, off ] }, pool: php }
                      - { match: { host: fixed }, fastcgi: { remote-root: /app, index: =/run/$1 }, pool: php }
                      - { match: { host: links }, fastcgi: { root: { directory: "DIR/www", follow-links: true } }, pool: php }
                      - { match: { host: release }, fastcgi: "DIR/current", pool: php }
                      - { match: { host: mount, path: /m }, rewrite: { prefix: / }, fastcgi: "DIR/www", pool: php }
                      - { match: { host: guarded }, fastcgi: "DIR/www", pool: php }
                      - match: { host: guarded, path: [ =/admin.php, /admin/index.php, /staff ] }
                        access: { allow: [ 10.0.0.0/8 ] }
                        fastcgi: "DIR/www"
                        pool: php
                      - { match: { host: guarded, path-regex: "^/uploads/.*[.]php$" }, respond: { status: 404 } }
                      - match: { host: guarded, path: =/login.php }
                        rate-limit: { rate: 1/h, burst: 2 }
                        fastcgi: "DIR/www"
                        pool: php
                pools:
                  - { name: php, endpoints: [ "%s" ] }
                """.formatted(backend.address()).replace("DIR", directory.toString()));
    }

    private static void write(String name, String text) throws IOException {
        Path file = directory.resolve("www").resolve(name).normalize();
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
        backend.close();
    }

    /** The script's file, name, PATH_INFO and query; or a file's text; or the status. */
    private static String get(String host, String target) {
        try {
            WireResponse response = node.exchange("GET " + target + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n");
            return response.status() == 200 ? response.text() : Integer.toString(response.status());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Each line has a host, a target and the result, in which FRONT is the front controller. */
    private static void expect(String table) {
        SoftAssertions.assertSoftly(all -> table.lines().forEach(line -> {
            String[] cells = line.split(" +", 3);
            all.assertThat(get(cells[0], cells[1]))
                    .as(line)
                    .isEqualTo(cells[2].replace("FRONT", "/index.php /index.php"));
        }));
    }

    @Test
    void servesAFileRunsAScriptAndOtherwiseTheIndex() throws IOException {
        expect("""
                plain /a.css                 file
                plain /a.inc.js              file
                plain /docs/                 file
                plain /a.php?x=1             /a.php /a.php ?x=1
                plain /%61%20b%2Ephp         /a b.php /a b.php
                plain /a.php/b%20c/.d/e.php  /a.php /a.php /b c/.d/e.php
                plain /admin.php/../a.php/b  /a.php /a.php /b
                plain /                      FRONT
                plain /blog/                 /blog/index.php /blog/index.php
                plain /blog                  301
                plain /empty/                FRONT
                plain /2024/post?x           FRONT ?x
                plain /2024/other            FRONT
                plain /2024/../a.css         file
                plain /a%2Fb                 FRONT
                plain /missing.php           FRONT
                plain /ping                  FRONT
                """);
        assertThat(node.exchange("POST /a.css HTTP/1.1\r\nHost: plain\r\nContent-Length: 0\r\n\r\n")
                        .status())
                .isEqualTo(405);
    }

    @Test
    void indexAndRemoteRootChooseOtherScripts() {
        expect("""
                none   /                 404
                none   /a.php            /a.php /a.php
                dirs   /blog/            /blog/index.php /blog/index.php
                dirs   /missing          404
                only   /admin.php        /a.php /a.php
                only   /blog/            /a.php /a.php
                only   /a.css            file
                wiki   /ns/a&b%20c?do=x  /a.php /a.php ?id=ns/a%26b%20c&do=x
                wiki   /a.php?do=x       /a.php /a.php ?do=x
                moved  /a.php            /app/a.php /a.php
                remote /v1.2/b.php/c     /app/v1.2/b.php /v1.2/b.php /c
                remote /b/               /app/b/index.php /b/index.php
                remote /a.css            404
                remote /status           404
                fixed  /any/b.php        /app/run /run /any/b.php
                links  /out/o.txt        file
                links  /out/out.php      /out/out.php /out/out.php
                mount  /m/a.php/b        /a.php /m/a.php /b
                mount  /m/post           /index.php /m/index.php
                mount  /m                301
                """);
    }

    @Test
    void noRouteServesSource() {
        for (String name : SOURCES) {
            expect("plain /%1$s FRONT\nnone /%1$s 404\nstatic /www/%1$s 404".formatted(name));
        }
        expect("""
                none   /short.inc      404
                none   /a.php%20       404
                none   /a.php%00       404
                none   /a.php;x        404
                none   /link.txt       404
                static /www/link.txt   404
                static /www/a.php      404
                static /www/a%2ephp    404
                static /www/           404
                static /www/a.css      file
                spa    /missing        404
                """);
    }

    @Test
    void aFileWithASimilarNameAndNoCodeIsServed() {
        DOWNLOADS.forEach(name -> expect("plain /%1$s <?xml?>\nstatic /www/%1$s <?xml?>".formatted(name)));
    }

    @Test
    void anUploadNeverRuns() {
        expect("""
                none    /up.jpg/x.php           404
                none    /up.jpg%00.php          404
                none    /up.jpg%0a.php          404
                none    /a.php/%0a              404
                none    /a.php/..%2Fup.jpg      404
                none    /a.php/../up.jpg        file
                none    /x.php.jpg              file
                none    /link.php               404
                none    /out/out.php            404
                none    /../outside/out.php     404
                none    //uploads/up.php        404
                remote  /up.jpg/x.php           404
                remote  /up%2Ejpg/y/            404
                remote  /.git/x.php             404
                guarded /uploads/up.php         404
                guarded /uploads/up.php/x       404
                guarded /uploads/up%2ephp/      404
                guarded /uploads/               404
                guarded /uploads/up.php/x.php/y 404
                guarded /uploads//up.php/x      FRONT
                """);
    }

    @Test
    void noOtherPathLeadsPastAGuard() {
        expect("""
                guarded /admin.php              403
                guarded /%61dmin.php            403
                guarded /a.php/../admin.php     403
                guarded //admin.php             400
                guarded /admin.php/x            404
                guarded /%61dmin.ph%70/x        404
                guarded /x/../admin.php/x       404
                guarded /admin/                 404
                guarded /admin/index.php/x      403
                guarded /index.php/staff/x      404
                guarded /index.php/staff/%0a    404
                guarded /x/index.php/staff      404
                guarded /index.phpstaff         404
                guarded /index.php/open         /index.php /index.php /open
                guarded /login.php              /login.php /login.php
                guarded /login.php/x            /login.php /login.php /x
                guarded /login.php/x            429
                """);
    }

    @Test
    void aNewDirectoryTakesItsPathsFromTheFrontController() throws IOException {
        expect("plain /Fresh/a FRONT\nplain /Fresh/b FRONT\nplain /Fresh/c FRONT");
        write("Fresh/page", "file");
        Await.until("the new file", () -> get("plain", "/Fresh/page").equals("file"));
        expect("plain /other FRONT\nplain /Fresh FRONT\nplain /docs 301");
    }

    @Test
    void aNewImageIsServedAtOnce() throws IOException {
        for (int i = 0; i < 5; i++) {
            expect("plain /uploads/page-%d.html FRONT".formatted(i));
        }
        write("uploads/new.png", "file");
        expect("plain /uploads/new.png file");
    }

    @Test
    void guardsHoldForEachPathInfoOfACachedScript() {
        for (int i = 0; i < 5; i++) {
            expect("""
                    guarded /index.php/open/N    /index.php /index.php /open/N
                    guarded /index.php/staff/N   404
                    guarded /admin.php/N         404
                    mount   /m/a.php/N           /a.php /m/a.php /N
                    only    /admin.php/N         /a.php /a.php
                    """.replace("N", Integer.toString(i)));
        }
    }

    @Test
    void aDeploymentSwitchesTheRealPath() throws IOException {
        expect("release /post/1 FRONT");
        Path link = Files.createSymbolicLink(directory.resolve("new"), directory.resolve("next"));
        Files.move(link, directory.resolve("current"), StandardCopyOption.ATOMIC_MOVE);
        Await.until("the next release", () -> get("release", "/post/2").equals("/next/index.php /index.php"));
    }
}
