package io.millrace.proxy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.client.ExitCode;
import io.millrace.proxy.testing.CapturedLog;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.MockReceiver;
import io.millrace.proxy.testing.Setup;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** {@code ctl test-alarm} against mock receivers. */
@ExtendWith(CleanState.class)
@Tag("lab")
class TestAlarmIT {

    @TempDir
    private Path directory;

    @AutoClose
    private final MockReceiver receiver = new MockReceiver();

    private final StringWriter output = new StringWriter();

    private AdminNode start(String alarms) throws Exception {
        return AdminNode.start(directory, "admin: { bind: 127.0.0.1:0 }\n" + Setup.http("127.0.0.1:9") + alarms);
    }

    private int testAlarm(AdminNode node, String... arguments) {
        String address = "127.0.0.1:" + node.admin().address().getPort();
        String[] line = Stream.concat(Stream.of("ctl", "test-alarm", "--address", address), Stream.of(arguments))
                .toArray(String[]::new);
        return Commands.execute(new PrintWriter(output, true), new PrintWriter(output, true), line);
    }

    @Test
    void reportsTheOutcomeOfEachReceiverAndShowsNoSecret() throws Exception {
        Files.writeString(directory.resolve("signing"), "SECs3cret\n");
        String alarms = """
                alarms:
                  - { name: plain, on: failover, webhook: "%s" }
                  - { name: slack, on: failover, format: slack, webhook: "%s" }
                  - { name: ding, on: failover, format: dingtalk, webhook: "%s?access_token=s3cret",
                      signing-secret-file: signing }
                  - { name: program, on: failover, command: [ /bin/sh, -c, 'test $MILLRACE_EVENT = TEST && exit 3' ] }
                """.formatted(
                        receiver.respond("/plain", 200, ""),
                        receiver.respond("/s3cret", 403, "invalid_token"),
                        receiver.respond("/ding", 200, "{\"errcode\":310000,\"errmsg\":\"s3cret" + "x".repeat(9000)));
        try (AdminNode node = start(alarms)) {
            assertThat(testAlarm(node)).isEqualTo(ExitCode.FAILED);
            assertThat(output.toString().lines())
                    .containsExactly(
                            "plain: delivered",
                            "slack: failed: status 403 (invalid_token)",
                            "ding: failed: errcode 310000 (check the robot's keyword, signing secret and IP allow list)",
                            "program: failed: exit code 3");
            assertThat(receiver.requests("/plain").get(0).body()).contains("\"event\":\"TEST\"", "\"trouble\":false");
            assertThat(receiver.requests("/ding").get(0).target().getRawQuery())
                    .matches("access_token=s3cret&timestamp=[0-9]{13}&sign=[%0-9A-Za-z]+");
            assertThat(node.json("/config") + " " + CapturedLog.attached().lines())
                    .doesNotContain("s3cret");
        }
    }

    @Test
    void aReloadPicksUpNewHeaders() throws Exception {
        Path headers = Files.writeString(directory.resolve("headers"), "Authorization: Bearer old\n");
        String url = receiver.respond("/hook", 200, "");
        try (AdminNode node =
                start("alarms: [ { name: a, on: failover, webhook: \"" + url + "\", headers-file: headers } ]\n")) {
            assertThat(testAlarm(node, "a")).isZero();
            Files.writeString(headers, "Authorization: Bearer new\n");
            node.change("/reload", "{}");
            assertThat(node.change("/alarms/test", "{}")
                            .at("/alarms/0/delivered")
                            .asBoolean())
                    .isTrue();
            assertThat(receiver.requests("/hook"))
                    .map(request -> request.headers().getFirst("Authorization"))
                    .containsExactly("Bearer old", "Bearer new");
            assertThat(node.json("/config").toString()).doesNotContain("Bearer");
        }
    }

    @Test
    void aSilentReceiverDoesNotBlockAReload() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                AdminNode node = start("alarms: [ { name: a, on: failover, timeout: 1m, webhook: \"http://127.0.0.1:"
                        + silent.getLocalPort() + "/\" } ]\n")) {
            silent.setSoTimeout(20_000);
            CompletableFuture<Integer> first =
                    CompletableFuture.supplyAsync(() -> testAlarm(node), task -> new Thread(task).start());
            try (Socket call = silent.accept()) {
                assertThat(call.getInputStream().read()).isEqualTo('P');
                node.change("/reload", "{}");
                assertThat(testAlarm(node)).isEqualTo(ExitCode.FAILED);
            }
            assertThat(first.join()).isEqualTo(ExitCode.FAILED);
            assertThat(output.toString()).contains("another alarm test is running", "a: failed");
        }
    }

    @Test
    void havingNothingToTestIsAFailure() throws Exception {
        try (AdminNode node = start("")) {
            assertThat(testAlarm(node)).isEqualTo(ExitCode.FAILED);
            assertThat(testAlarm(node, "pager")).isEqualTo(ExitCode.FAILED);
            assertThat(output.toString()).contains("no alarms are configured", "no such alarm");
        }
    }
}
