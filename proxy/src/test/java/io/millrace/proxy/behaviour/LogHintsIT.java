package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.TestNode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The node's log names the key that would serve a client. */
final class LogHintsIT {

    private static List<String> linesAfter(String... requests) throws Exception {
        CapturedLog log = CapturedLog.attached();
        int before = log.lines().size();
        try (TestNode node = TestNode.start(
                1, "listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, respond: { status: 204 } } ]")) {
            for (String request : requests) {
                node.exchange(request);
            }
        }
        return log.lines().stream().skip(before).map(CapturedLog.Line::message).toList();
    }

    @Test
    void forAClientThatSpeaksAnotherProtocol() throws Exception {
        List<String> lines = linesAfter(
                "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
                "\026\003\001\002\000",
                "PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n",
                "\r\n\r\n\0\r\nQUIT\n!",
                "GET * HTTP/1.1\r\n\r\n");
        assertThat(String.join("\n", lines))
                .containsSubsequence(
                        "speaks HTTP/2",
                        "http2:",
                        "speaks TLS",
                        "protocol: https",
                        "proxy-protocol",
                        "proxy-protocol",
                        "malformed request target");
    }

    @Test
    void onceForAHeaderWithAnUnderscore() throws Exception {
        String request = "GET / HTTP/1.1\r\nHost: a\r\nApi_Key: secret\r\n\r\n";
        assertThat(linesAfter(request, request))
                .filteredOn(line -> line.contains("api_key"))
                .singleElement()
                .asString()
                .contains("listener web", "underscore-names")
                .doesNotContain("secret");
    }
}
