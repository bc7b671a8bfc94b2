package io.millrace.proxy.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.Http2Client;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IdleSweepIT {

    @ParameterizedTest
    @ValueSource(strings = {"", "cache: on, buffering: on,"})
    void requestsThatWaitForTheBackendOutlastTheGracePeriodButAStalledUploadDoesNot(String keys) throws Exception {
        try (ServerSocket backend = new ServerSocket(0, 4, InetAddress.getLoopbackAddress());
                TestNode node = TestNode.start(1, """
                        listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, http2: { enabled: on }, %s pool: p } ]
                        pools: [ { name: p, endpoints: [ "127.0.0.1:%d" ] } ]
                        """.formatted(keys, backend.getLocalPort()))) {
            backend.setSoTimeout(RawClient.READ_MILLIS);
            try (RawClient http1 =
                            node.connect().send("POST /report HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx");
                    RawClient first = RawClient.over(backend.accept());
                    Http2Client http2 = Http2Client.connect(node.web()).get(1, "/poll");
                    RawClient second = RawClient.over(backend.accept());
                    RawClient stalled = node.connect()) {
                stalled.sendSeen("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nx");
                first.send("HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\n");
                var earlyHead = http1.reader().responseHead();
                IdleSweep sweep = new IdleSweep(DrainLimits.of(null, Duration.ofSeconds(30)));
                AtomicInteger closed = new AtomicInteger();

                node.node()
                        .context()
                        .workers()
                        .onEach(worker -> closed.set(
                                sweep.run(worker, Duration.ofMinutes(5).toNanos())));

                assertThat(closed).hasValue(1);
                first.send("report");
                second.send(Answers.ok("event"));
                assertThat(http1.reader().finish(earlyHead, "POST").text()).isEqualTo("report");
                assertThat(http2.answer(1).body()).isEqualTo("event");
            }
        }
    }

    @Test
    void aClientThatHasItsTurnAfterTheGracePeriodIsServed() throws Exception {
        try (TestNode node = TestNode.start(
                1, "listeners: [ { name: web, bind: '127.0.0.1:0', protocol: http, respond: { body: ok } } ]")) {
            IdleSweep sweep = new IdleSweep(DrainLimits.of(null, Duration.ofSeconds(30)));
            Workers workers = node.node().context().workers();
            workers.onEach(worker -> sweep.run(worker, 0));
            try (RawClient late = node.connect()) {
                Await.until("its turn", () -> node.node().admission().open() == 1);

                workers.onEach(worker -> sweep.run(worker, Duration.ofMinutes(5).toNanos()));

                assertThat(late.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n")
                                .response()
                                .text())
                        .isEqualTo("ok");
            }
        }
    }
}
