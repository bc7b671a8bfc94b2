package io.millrace.proxy.feature.importer;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.LogTarget;
import io.millrace.proxy.feature.importer.core.ImportResult;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SyslogImportTest {

    @TempDir
    Path directory;

    private void assertLog(ImportResult result, String destination, String reported) {
        var log = Imports.valid(directory, result).listeners().getFirst().accessLog();
        String actual = log == null
                ? "none"
                : switch (log.to()) {
                    case LogTarget.ToLocalSyslog to ->
                        to.path() + " " + to.facility().word();
                    case LogTarget.ToSyslog to ->
                        String.join(
                                " ",
                                to.tcp() ? "tcp" : "udp",
                                to.host(),
                                "" + to.port(),
                                to.facility().word());
                    case LogTarget.ToStandardOutput _ -> "stdout";
                    case LogTarget.ToFile _ -> "a file";
                };
        assertThat(actual).isEqualTo(destination);
        assertThat(Imports.report(result)).contains(reported);
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            log /dev/log local0|log /dev/log local1 notice ; /dev/log local0 ; tag millrace
            log /dev/log local1 notice|log /dev/log local2 info ; /dev/log local2 ; ''
            log /dev/log local1 notice emerg ; none ; ''
            log /dev/log local1 debug notice ; /dev/log local1 ; severity info
            log /dev/log alert ; /dev/log alert ; ''
            log /dev/log len 2048 format rfc5424 alert ; /dev/log alert ; ''
            log /dev/log len 2048 local3 err ; none ; ''
            log /dev/log sample 1:10 auth2 ; /dev/log authpriv ; not a sample
            log /dev/log daemon|log 10.0.0.7 local0 ; /dev/log daemon ; one access log
            chroot /var/lib/haproxy|log /dev/log local0 ; /dev/log local0 ; ''
            chroot /var/lib/haproxy/|log /run/log local0 ; /var/lib/haproxy/run/log local0 ; ''
            chroot /jail|log /jail/dev/log local0 ; /jail/dev/log local0 ; ''
            log unix@/run/log local0 ; /run/log local0 ; ''
            log 127.0.0.1 local2 ; udp 127.0.0.1 514 local2 ; RFC 5424
            log udp@logs.test:1514 local2 ; udp logs.test 1514 local2 ; ''
            log tcp@10.0.0.7:601 cron2 ; tcp 10.0.0.7 601 cron2 ; octet counting
            log [2001:db8::1]:1514 user ; udp 2001:db8::1 1514 user ; ''
            log ipv6@::1:1514 user ; udp ::1 1514 user ; ''
            log ::1: user ; udp ::1 514 user ; ''
            log stdout format raw local0 ; stdout ; ''
            log ring@buffer local0 ; stdout ; standard output
            log abns@log local0 ; stdout ; standard output
            """)
    void haproxy(String lines, String destination, String reported) throws Exception {
        String source = "global|%s|listen web|bind :80|log global|server a 10.0.0.1:80|".formatted(lines);
        assertLog(Imports.of(directory, "haproxy.cfg", source.replace('|', '\n')), destination, reported);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            access_log syslog:server=unix:/dev/log; | /dev/log local7 | tag millrace
            access_log syslog:facility=clock,tag=web,server=unix:/dev/log,nohostname combined; | /dev/log cron | ''
            access_log syslog:server=10.0.0.7,facility=cron; | udp 10.0.0.7 514 cron2 | RFC 5424
            access_log syslog:server=[2001:db8::1]; | udp 2001:db8::1 514 local7 | ''
            access_log syslog:server=[2001:db8::1]:1514,severity=notice; | udp 2001:db8::1 1514 local7 | severity info
            access_log /var/log/a.log; access_log syslog:server=logs.test; | udp logs.test 514 local7 | one access log
            access_log /var/log/a.log; | stdout | ''
            access_log off; | none | ''
            """)
    void nginx(String directives, String destination, String reported) throws Exception {
        String source = "http { %s server { listen 80; return 204; } }".formatted(directives);
        assertLog(Imports.of(directory, "nginx.conf", source), destination, reported);
    }
}
