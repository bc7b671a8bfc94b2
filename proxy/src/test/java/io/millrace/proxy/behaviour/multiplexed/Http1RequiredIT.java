package io.millrace.proxy.behaviour.multiplexed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.handler.codec.http2.Http2Error;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backends that choose HTTP/2 and then want requests over HTTP/1.1 (RFC 9113, HTTP_1_1_REQUIRED). */
@ExtendWith(CleanState.class)
class Http1RequiredIT {
    private static final String GRPC =
            "POST /rpc HTTP/1.1\r\nHost: a\r\nContent-Type: application/grpc+proto\r\nContent-Length: 0\r\n\r\n";
    private static final String REQUIRED = "millrace.endpoint.http2.http1.required";

    @TempDir
    Path folder;

    @AutoClose
    private Http2Backend backend;

    @AutoClose
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        backend = Http2Backend.startTls(
                Certificates.ecdsa("127.0.0.1"), call -> call.reset(Http2Error.HTTP_1_1_REQUIRED));
    }

    private void startNode(String protocol) throws Exception {
        Path ca = Certificates.writeAuthority(folder, "ca", Certificates.authority());
        List<String> pool = List.of("upstream-protocol: " + protocol, "tls: { ca: " + ca + " }");
        node = TestNode.start(1, Setup.http(List.of(), pool, backend.address()));
    }

    private static String request(String method) {
        return method + " /x HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n";
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET", "POST"})
    void theRequestGoesOutOnceMoreAndThoseThatFollowAtOnce(String method) throws Exception {
        startNode("auto");
        try (RawClient client = node.connect()) {
            assertThat(client.exchange(request(method)).text()).isEqualTo("old");
            assertThat(client.exchange(request(method)).text()).isEqualTo("old");
        }
        assertThat(node.exchange(request(method)).text()).isEqualTo("old");
        assertThat(backend.calls()).hasSize(1);
        assertThat(backend.http1Requests()).hasSize(3).containsOnly(method + " /x");
        assertThat(backend.connections()).hasSize(2);
        assertThat(node.meter(REQUIRED)).isEqualTo(1);
    }

    @Test
    void aShortBodyGoesWithIt() throws Exception {
        startNode("auto");
        String post = "POST /x HTTP/1.1\r\nHost: a\r\nContent-Length: 3\r\n\r\nabc";
        assertThat(node.exchange(post).text()).isEqualTo("oldabc");
        assertThat(backend.calls()).hasSize(1);
        assertThat(backend.http1Requests()).hasSize(1);
    }

    @Test
    void whatHasSentMoreOfItsBodyThanIsKeptIsNotSentAgainAndThoseThatFollowAreWhole() throws Exception {
        startNode("auto");
        String body = "x".repeat(1_000_000);
        String post = "POST /x HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n" + body;
        assertThat(node.exchange(post).status()).isEqualTo(502);
        assertThat(node.exchange(request("POST")).text()).isEqualTo("old");
        assertThat(backend.calls()).hasSize(1);
        assertThat(backend.http1Requests()).hasSize(1);
    }

    @Test
    void aGoAwayWithThatReasonIsUnderstoodToo() throws Exception {
        startNode("auto");
        backend.script(call -> call.goAway(0, Http2Error.HTTP_1_1_REQUIRED));
        assertThat(node.exchange(request("POST")).text()).isEqualTo("old");
        assertThat(node.exchange(request("POST")).text()).isEqualTo("old");
        assertThat(backend.http1Requests()).hasSize(2);
    }

    @Test
    void whereHttp2IsWrittenDownTheClientIsToldSo() throws Exception {
        startNode("h2");
        for (int i = 1; i <= 2; i++) {
            assertThat(node.exchange(request("GET")).status()).isEqualTo(502);
            assertThat(backend.calls()).hasSize(i);
        }
        assertThat(backend.http1Requests()).isEmpty();
        assertThat(node.meter("millrace.http.exchanges.failed", "reason", "http1_required"))
                .isEqualTo(2);
    }

    @Test
    void grpcStaysWithHttp2WhateverOthersBroughtAbout() throws Exception {
        startNode("auto");
        assertThat(node.exchange(request("GET")).text()).isEqualTo("old");
        backend.script(call -> call.ok("rpc"));
        assertThat(node.exchange(GRPC).text()).isEqualTo("rpc");
        assertThat(node.exchange(request("GET")).text()).isEqualTo("old");
    }
}
