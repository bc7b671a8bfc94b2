package io.millrace.proxy.feature.importer.haproxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.proxy.config.foreign.ImportException;
import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.core.ImportResult;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whatever a file holds, the import ends with a result or a message, and never with an exception. */
@Tag("import")
class HaproxyMutationTest {

    private static final String SOURCE = """
            global
            maxconn 100
            log 127.0.0.1 local0
            defaults
            mode http
            log global
            timeout connect 5s
            retries 2
            frontend web
            bind :80,:81-82 accept-proxy
            stick-table type ip size 1k expire 1m store http_req_rate(10s)
            acl api path_beg -i /api
            acl old hdr_reg(x-a) ^a+$
            capture request header Origin len 20
            http-request track-sc0 src
            http-request deny deny_status 429 if { sc_http_req_rate(0) gt 20 } !{ src 10.0.0.0/8 }
            http-request set-var(txn.a) req.hdr(host),lower
            http-request redirect prefix https://a.test code 301 drop-query if old or { var(txn.a) -m str b }
            http-request return status 200 content-type text/plain lf-string %[src] hdr X-A b if { base a/b }
            http-response set-header X-B %[capture.req.hdr(0)] if { status 200:299 }
            use_backend %[req.hdr(x-b),lower] if api !{ cook(a) b }
            default_backend app
            backend app
            balance url_param id
            cookie S insert maxlife 1h domain a.test
            option httpchk GET /up
            http-check send meth GET hdr Host a.test
            http-check expect status 200-299
            http-request replace-path ^/a/(.*) /b/\\1
            reqrep ^([^\\ ]*)\\ /b/(.*) \\1\\ /\\2
            default-server inter 1s rise 1 maxconn 5 slowstart 1s
            server a 10.0.0.1:80 check port 81 weight 2 cookie a
            server b b.test:81 check backup
            listen db
            mode tcp
            bind :5432
            tcp-request content reject if { req.ssl_sni -m end a } { dst_port 5432 }
            stick on src
            option tcp-check
            tcp-check connect port 1
            tcp-check send-binary 00ff
            tcp-check expect rstring a+
            source 10.0.0.9
            server a 10.0.0.1:+1 check check-ssl verify none check-sni a.test
            """;

    private static final List<String> ODD_WORDS = List.of(
            "\"\"", "0", "-1", "99999999999", "{", "}", "!", "if", "(", "a(", "%[", ":", "/", "\\x00", "é", "-m", "-f");

    @Test
    void survivesDamagedFiles(@TempDir Path directory) throws Exception {
        Imports.valid(directory, Imports.of(directory, "haproxy.cfg", SOURCE));
        List<String> words = List.of(SOURCE.replace("\n", " \n ").split(" ", -1));
        for (int seed = 0; seed < Integer.getInteger("millrace.test.seeds", 100); seed++) {
            Random random = new Random(seed);
            List<String> damaged = new ArrayList<>(words);
            for (int i = 0; i < 4; i++) {
                List<String> choices = random.nextBoolean() ? words : ODD_WORDS;
                damaged.set(
                        random.nextInt(words.size()),
                        random.nextInt(3) == 0 ? "" : choices.get(random.nextInt(choices.size())));
            }
            String source = String.join(" ", damaged);
            assertThat(catchThrowable(() -> Imports.of(directory, "haproxy.cfg", source)))
                    .as("seed %d:%n%s", seed, source)
                    .satisfiesAnyOf(
                            thrown -> assertThat(thrown).isNull(),
                            thrown -> assertThat(thrown).isInstanceOf(ImportException.class));
        }
    }

    @Test
    void refusesRulesThatCombineIntoTooManyRoutes(@TempDir Path directory) throws Exception {
        String rules = IntStream.range(0, 100)
                .mapToObj(i -> "http-request set-header X-" + i + " a if { hdr(y-" + i + ") a }\n")
                .collect(Collectors.joining());
        ImportResult result = Imports.of(directory, "haproxy.cfg", "listen web\nmode http\nbind :80\n" + rules);
        assertThat(Imports.report(result)).contains("too many routes");
    }
}
