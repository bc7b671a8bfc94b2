package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.PhpFpm;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.NotOn;
import io.millrace.proxy.testing.OwnNetwork;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Debian's DokuWiki on php-fpm, laid out as its own archive is. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
@NotOn(
        value = {Transport.NIO, Transport.IO_URING},
        because = "Unix sockets need epoll")
class DokuWikiIT {

    private static final String INSTALL = """
            set -e; cd "$1"
            cp -rL /usr/share/dokuwiki wiki; cd wiki
            rm inc/preload.php
            mkdir -p conf data/{pages,attic,media,media_attic,media_meta,meta,cache,index,locks,tmp,log}
            cp /etc/dokuwiki/{*.conf,dokuwiki.php,license.php,mediameta.php,manifest.json,plugins*.php} conf
            echo '<?php $conf["savedir"] = "./data"; $conf["useacl"] = 1; $conf["superuser"] = "ann";
              $conf["userewrite"] = 1; $conf["useslash"] = 1; $conf["updatecheck"] = 0;' >conf/local.php
            echo '* @ALL 1' >conf/acl.auth.php
            echo "ann:$(printf secret | md5sum | cut -c-32):Ann:ann@example.com:user" >conf/users.auth.php
            """;

    private static final String CLIENT = """
            set -e; cd "$1"; url=http://127.0.0.1:8080
            fetch() { curl -sS -b jar -c jar "$@"; }
            status() { fetch -o /dev/null -w '%{http_code}' "$@"; }
            field() { grep -o "name=\\"$1\\" value=\\"[^\\"]*" page | head -1 | cut -d'"' -f4; }
            echo "login: $(status -d 'do=login&u=ann&p=secret' $url/start)"
            fetch -o page "$url/notes/first?do=edit"
            echo "edit: $(status -d "sectok=$(field sectok)&id=notes:first&do[save]=1&changecheck=$(field changecheck)" \\
              --data-urlencode 'wikitext=Hello **there**' -H 'Transfer-Encoding: chunked' $url/notes/first)"
            curl -sS $url/notes/first | grep -o 'Hello <strong>there'
            head -c 1500000 /dev/urandom >a.zip
            fetch -o /dev/null -F "sectok=$(field sectok)" -F ns=notes -F upload=@a.zip $url/lib/exe/mediamanager.php
            fetch $url/_media/notes/a.zip | cmp - a.zip && echo uploaded
            echo "files: $(status $url/lib/images/blank.gif) $(status $url/lib/exe/css.php)"
            echo "private: $(status $url/data/pages/notes/first.txt) $(status $url/conf/users.auth.php/x)"
            """;

    @Test
    void aUserLogsInEditsAndUploads(@TempDir Path directory) throws Exception {
        Shell.HOST.run("bash -c \"$1\" - \"$2\"", INSTALL, directory);
        try (PhpFpm _ = new PhpFpm(directory, directory + "/fpm.sock", "");
                TestNode _ = TestNode.start(1, """
                        listeners:
                          - name: web
                            bind: 127.0.0.1:8080
                            protocol: http
                            routes:
                              - { match: { path: [ /data, /conf, /bin, /inc, /vendor ] }, respond: { status: 403 } }
                              - match: { path: /_media }
                                rewrite: { regex: "^/_media/(.*)", to: "/lib/exe/fetch.php?media=$1" }
                                fastcgi: DIR/wiki
                                pool: php
                              - { fastcgi: { root: DIR/wiki, index: [ doku.php, "/doku.php?id=$1" ] }, pool: php }
                        pools: [ { name: php, endpoints: [ "unix:DIR/fpm.sock" ] } ]
                        """.replace("DIR", directory.toString()))) {
            assertThat(Shell.HOST.run("bash -c \"$1\" - \"$2\"", CLIENT, directory))
                    .isEqualToIgnoringNewLines("""
                            login: 302
                            edit: 302
                            Hello <strong>there
                            uploaded
                            files: 200 200
                            private: 403 403
                            """);
        }
    }
}
