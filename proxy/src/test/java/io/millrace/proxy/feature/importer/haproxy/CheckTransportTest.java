package io.millrace.proxy.feature.importer.haproxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.core.ImportResult;
import io.millrace.proxy.feature.importer.core.Outcome;
import io.millrace.proxy.testing.tls.Certificates;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckTransportTest {

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '`', textBlock = """
            @TCP port 143 send-proxy|@A send-proxy-v2 ; type: tcp
            @TCP port 144 send-proxy|@A send-proxy-v2 ; type: tcp, port: 144, proxy-protocol: v2
            @TCP port 144|@A send-proxy-v2 ; type: tcp, port: 144
            @TCP port 143|@A send-proxy-v2 port 9 ; type: tcp, proxy-protocol: off
            @TCP addr 10.0.0.9 default|@A send-proxy ; type: tcp, address: 10.0.0.9, proxy-protocol: v1
            @TCP addr [fd00::9]:144|@A ; type: tcp, port: 144, address: fd00::9
            @TCP ssl sni a.test|@A check-sni b.test ; type: tls, server-name: a.test
            @TCP ssl|@A check-sni b.test ; type: tls, verify-name: false
            @TCP ssl alpn imap|@A ssl alpn imap ; type: tls
            @TCP port 144|option redis-check|@A ; type: tcp, steps: [{send: "PING\\r\\n", expect: +PONG}]
            @HTTP default|@A proto h2 ; type: http, method: OPTIONS
            @HTTP|http-check expect status 400|@A ssl ; type: http, method: OPTIONS, expect-status: '400'
            @A check-send-proxy ; type: tcp, proxy-protocol: v1
            @A send-proxy port 9|@B send-proxy ; type: tcp
            @A addr 10.0.0.1|@B addr 10.0.0.2 ; type: tcp
            @A addr 10.0.0.2|@B ; type: tcp, address: 10.0.0.2
            server a 10.0.0.1:80 track b/a|backend b|@A send-proxy ; type: tcp, port: 143, proxy-protocol: v1
            """)
    void writesTheKeysThatMakeTheSameConnection(String lines, String keys) throws Exception {
        ImportResult result = imported(lines);
        Imports.valid(directory, result);
        assertThat(result.report().count(Outcome.NEEDS_ACTION))
                .as(Imports.report(result))
                .isZero();
        assertThat(result.yaml().replace(",", "").replaceAll("\\s+", " ").replace("health-check: {", "health-check: "))
                .contains("health-check: " + keys.replace(",", "") + " fast-interval");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            @HTTP|@A ssl ; its check uses TLS
            option httpchk|@A ssl no-check-ssl ; its check uses TLS
            @A port 9|@B port 9 check-ssl ; its check does not use TLS
            @A check-send-proxy|@B ; PROXY protocol setting of the first
            @A|@B addr 10.0.0.9 ; the endpoint's own address
            @A check-ssl check-sni a.test|@B check-ssl check-sni b.test ; SNI name of the first
            @A ssl crt client.pem port 9 check-ssl ; no client certificate
            @HTTP proto h2|@A ; HTTP/1.1
            @HTTP ssl alpn h2 port 9|@A ssl alpn h2 ; HTTP/1.1
            option httpchk|@A proto h2 port 9 ; HTTP/1.1
            @TCP ssl alpn imap|@A ; ALPN
            """)
    void aConnectionThatNoKeyGivesIsAToDo(String lines, String text) throws Exception {
        Certificates.PemFiles files = Certificates.write(directory, "made", Certificates.ecdsa("client"));
        Files.writeString(
                directory.resolve("client.pem"), Files.readString(files.chain()) + Files.readString(files.key()));
        ImportResult result = imported(lines);
        Imports.valid(directory, result);
        assertThat(result.report().findings())
                .anyMatch(finding -> finding.outcome() == Outcome.NEEDS_ACTION
                        && finding.text().contains(text));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            @TCP port var(sess.port)|@A ; a number
            @TCP unknown|@A ; the option unknown
            @A addr check.invalid ; must be an IP address
            @A addr 10.0.0.8|@B addr 10.0.0.9 ; one address
            """)
    void refusesACheckWhoseDestinationItCannotWrite(String lines, String text) throws Exception {
        ImportResult result = imported(lines);
        assertThat(result.report().refused()).isOne();
        assertThat(Imports.report(result)).contains(text);
        assertThat(result.yaml()).doesNotContain("health-check");
    }

    private ImportResult imported(String lines) throws Exception {
        return Imports.of(
                directory,
                "haproxy.cfg",
                ("defaults|mode http|listen mail|bind :143|" + lines + "|")
                        .replace("@TCP", "option tcp-check|tcp-check connect")
                        .replace("@HTTP", "option httpchk|http-check connect")
                        .replace("@A", "server a 10.0.0.1:143 check")
                        .replace("@B", "server b 10.0.0.2:143 check")
                        .replace('|', '\n'));
    }
}
