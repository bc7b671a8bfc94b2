package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Fields;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which request headers a listener drops, and how the logs show it. */
@ExtendWith(CleanState.class)
final class DroppedHeadersIT {

    @TempDir
    private Path directory;

    private volatile Fields received;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            x-amz-meta-user_id      | ''                                            |
            opc-meta-a_b            | ''                                            |
            X-Goog-Meta-_a          | ''                                            |
            x-amz-meta-user_id      | underscore-names: drop                        | underscore-names
            x-amz_a-meta-id         | ''                                            | underscore-names
            x-amz-meta_id           | ''                                            | underscore-names
            Remote_User             | ''                                            | underscore-names
            X_Forwarded_For         | underscore-names: allow                       | alias
            X-Forwarded.Prefix      | forwarded: { trusted-proxies: [ 127.0.0.1 ] } | alias
            X-Forwarded-Prefix      | forwarded: { trusted-proxies: [ 127.0.0.1 ] } |
            X-Forwarded-Prefix      | ''                                            | trusted-proxies
            X-Forwarded-Port        | cache: on                                     | trusted-proxies
            x-forwarded-ssl         | ''                                            | trusted-proxies
            X-Forwarded-Script-Name | ''                                            | trusted-proxies
            X-Forwarded-For         | ''                                            | trusted-proxies
            X-Real-IP               | ''                                            | trusted-proxies
            True-Client-IP          | ''                                            | trusted-proxies
            cf-connecting-ip        | ''                                            | trusted-proxies
            X-Scheme                | ''                                            | trusted-proxies
            X-Original-URL          | cache: on                                     | trusted-proxies
            X-Rewrite-URL           | ''                                            | trusted-proxies
            X-Forwarded-Client-Cert | ''                                            | trusted-proxies
            Proxy                   | ''                                            | httpoxy
            proxy                   | forwarded: { trusted-proxies: [ 127.0.0.1 ] } | httpoxy
            X-Real-IP               | forwarded: { trusted-proxies: [ 127.0.0.1 ] } |
            X-Original-URL          | forwarded: { trusted-proxies: [ 127.0.0.1 ] } |
            X_Real_IP               | underscore-names: allow                       | alias
            X.Original.URL          | ''                                            | alias
            X-Original-Filename     | ''                                            |
            X-Forwarded-Portal      | ''                                            |
            X-Hop                   | ''                                            | connection
            """)
    void theAccessLogNamesExactlyWhatTheBackendDoesNotGet(String name, String key, String reason) throws Exception {
        Path log = directory.resolve("access.log");
        List<String> keys = List.of(key, "access-log: { to: '" + log + "', format: '%{dropped_headers}' }");
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.http(request -> {
                    received = request.fields();
                    return Answers.ok("");
                }));
                TestNode node = TestNode.start(1, Setup.http(keys, List.of(), backend.address()))) {
            node.exchange("GET / HTTP/1.1\r\nHost: a\r\nConnection: x-hop\r\n" + name + ": sent\r\n\r\n");
        }
        assertThat(received.all(name).contains("sent")).isEqualTo(reason == null);
        assertThat(Files.readString(log).strip()).isEqualToIgnoringCase(reason == null ? "-" : name + ":" + reason);
    }

    @ParameterizedTest
    @CsvSource({
        "X-Real-IP, 192.0.2.1, 403",
        "X-Forwarded-For, 192.0.2.1, 403",
        "X-SSL-Client-Verify, 192.0.2.1, 403",
        "X-Real-IP, 127.0.0.1, 200",
        "X-Real-IP, '', 200",
        "X-Forwarded-Proto, 192.0.2.1, 200",
        "X-Beta, 192.0.2.1, 200"
    })
    void aMatchIgnoresTheReportOfAClientThatBypassesTheProxies(String name, String proxies, int status)
            throws Exception {
        String config = """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    forwarded: { trusted-proxies: [ %s ] }
                    routes:
                      - { match: { headers: { %s: sent } }, respond: { status: 200 } }
                      - { respond: { status: 403 } }
                """.formatted(proxies, name);
        try (TestNode node = TestNode.start(1, config)) {
            assertThat(node.exchange("GET / HTTP/1.1\r\nHost: a\r\n" + name + ": sent\r\n\r\n")
                            .status())
                    .isEqualTo(status);
        }
    }

    @ParameterizedTest
    @CsvSource({"192.0.2.1, []", "127.0.0.1, [/admin]", "'', [/admin]"})
    void aReportThatAMatchIgnoresIsNotPassedOn(String proxies, String value) throws Exception {
        String config = """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    forwarded: { trusted-proxies: [ %s ] }
                    respond: { body: "[%%{header.X-Original-URL}]", content-type: text/plain }
                """.formatted(proxies);
        try (TestNode node = TestNode.start(1, config)) {
            assertThat(node.exchange("GET / HTTP/1.1\r\nHost: a\r\nX-Original-URL: /admin\r\n\r\n")
                            .text())
                    .startsWith(value);
        }
    }

    @Test
    void theFileCanSetSuchAHeaderOrPassTheClientsOn() throws Exception {
        List<String> keys =
                List.of("request-headers: { set: { X-Real-IP: '%{client}', X-Scheme: '%{header.X-Scheme}' } }");
        try (RecordingBackend backend = RecordingBackend.start(BackendScript.http(request -> {
                    received = request.fields();
                    return Answers.ok("");
                }));
                TestNode node = TestNode.start(1, Setup.http(keys, List.of(), backend.address()))) {
            node.exchange("GET / HTTP/1.1\r\nHost: a\r\nX-Real-IP: 192.0.2.1\r\nX-Scheme: sent\r\n\r\n");
        }
        assertThat(received.all("X-Real-IP")).containsExactly("127.0.0.1");
        assertThat(received.all("X-Scheme")).containsExactly("sent");
    }
}
