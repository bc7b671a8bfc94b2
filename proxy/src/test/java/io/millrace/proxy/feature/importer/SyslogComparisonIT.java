package io.millrace.proxy.feature.importer;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.NotifySocket;
import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An import logs to the same socket as the real program, with the same priority and form of header. */
@Tag("import")
@ExtendWith(OwnNetwork.class)
final class SyslogComparisonIT {

    @ParameterizedTest
    @ValueSource(strings = {"local2", "daemon info", "len 2048 auth2", "cron", "cron2 debug", "syslog"})
    void haproxy(String options, @TempDir Path directory) throws Exception {
        compare(PeerProgram.HAPROXY, directory, """
                global
                log %1$s/log local1 emerg
                log %1$s/log %2$s
                listen web
                mode http
                log global
                option httplog
                bind 127.0.0.1:8080
                server a @A@
                """.formatted(directory, options));
    }

    @ParameterizedTest
    @ValueSource(strings = {"tag=web", "facility=local2", "facility=intern", "facility=clock", "facility=cron"})
    void nginx(String parameter, @TempDir Path directory) throws Exception {
        compare(PeerProgram.NGINX, directory, """
                events {}
                http {
                    server {
                        listen 127.0.0.1:8080;
                        access_log syslog:server=unix:%s/log,nohostname,%s;
                        location / { proxy_pass http://@A@; }
                    }
                }
                """.formatted(directory, parameter));
    }

    private static void compare(PeerProgram peer, Path directory, String source) throws Exception {
        try (NotifySocket daemon = new NotifySocket(directory.resolve("log").toString());
                PeerComparison site = new PeerComparison(peer, directory, source)) {
            Imports.valid(directory, site.result());
            Callable<String> priority = () -> {
                site.observe(SampleRequest.get("/logged"));
                String message;
                do {
                    message = daemon.await(() -> source);
                } while (!message.contains("GET /logged "));
                assertThat(message).matches("(?s)<\\d+>\\w{3} [ \\d]\\d \\d\\d:\\d\\d:\\d\\d \\w+(\\[\\d+])?: .*");
                return message.substring(0, message.indexOf('>'));
            };
            assertThat(site.withMillrace(priority)).isEqualTo(site.withPeer(priority));
        }
    }
}
