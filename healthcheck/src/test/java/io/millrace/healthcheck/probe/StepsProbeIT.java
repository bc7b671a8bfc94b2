package io.millrace.healthcheck.probe;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.probe.Probe.Step;
import io.millrace.healthcheck.probe.Probe.TlsTrust;
import io.millrace.healthcheck.testing.Await;
import io.millrace.healthcheck.verdict.ProbeResult;
import java.io.IOException;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class StepsProbeIT {

    private static final Step GREETING = new Step("", "220", false);
    private static final Step INFO = new Step("info\r\n\r\n", "role:master", false);

    @AutoClose
    private final ProbeHarness harness = new ProbeHarness();

    private static Probe probe(Step... steps) {
        return new Probe.Steps(null, List.of(steps));
    }

    private static void write(Socket connection, String bytes) throws IOException {
        connection.getOutputStream().write(bytes.getBytes(ISO_8859_1));
    }

    private String ask(String reply, Step... steps) throws IOException {
        try (ScriptedServer server = ScriptedServer.answering(reply)) {
            return harness.ask(probe(steps), server.target());
        }
    }

    private static void greetAndReply(ScriptedServer self, Socket connection) throws IOException {
        write(connection, "220 ready\r\n");
        self.readRequest(connection);
        connection.setTcpNoDelay(true);
        for (char each : "# Replication\r\nrole:master\r\n".toCharArray()) {
            write(connection, String.valueOf(each));
        }
        ScriptedServer.waitForTheOtherSide(connection);
    }

    @Test
    void passesAGreetingAndAReplyInPieces() throws Exception {
        try (ScriptedServer server = new ScriptedServer(StepsProbeIT::greetAndReply)) {
            assertThat(harness.ask(probe(GREETING, INFO), server.target())).isEqualTo("PASS L7 passed");
            assertThat(server.request()).isEqualTo(INFO.send());
        }
    }

    @Test
    void holdsTheDialogueOverTls() throws Exception {
        TestCertificates certificates = new TestCertificates();
        try (ScriptedServer server = new ScriptedServer(
                TestCertificates.listening(certificates.named("db.example")), StepsProbeIT::greetAndReply)) {
            Probe probe = new Probe.Steps(
                    new TlsTrust("db.example", null, false, List.of(), null, true), List.of(GREETING, INFO));
            assertThat(harness.ask(probe, server.target())).isEqualTo("PASS L7 passed");
        }
    }

    @Test
    void severalStepsTestOneReplyInAnyOrder() throws Exception {
        assertThat(ask("slaves:2\u00ff role:master", INFO, new Step("", "slaves:[1-9]\\xff", true)))
                .isEqualTo("PASS L7 passed");
    }

    @Test
    void anEarlierReplyDoesNotSatisfyALaterSend() throws Exception {
        try (ScriptedServer server = new ScriptedServer((self, connection) -> {
            write(connection, "role:master 220");
            self.readRequest(connection);
        })) {
            assertThat(harness.ask(probe(GREETING, INFO), server.target())).isEqualTo("FAIL L7 closed early at step 2");
        }
    }

    @Test
    void aLastStepThatOnlySendsReachesTheServer() throws Exception {
        CompletableFuture<String> received = new CompletableFuture<>();
        try (ScriptedServer server = new ScriptedServer((self, connection) -> {
            write(connection, "220");
            received.complete(new String(connection.getInputStream().readNBytes(5), ISO_8859_1));
        })) {
            assertThat(harness.ask(probe(GREETING, new Step("QUIT\u00ff", "", false)), server.target()))
                    .isEqualTo("PASS L7 passed");
            assertThat(received.get(30, TimeUnit.SECONDS)).isEqualTo("QUIT\u00ff");
        }
    }

    @Test
    void aFailureNamesTheStepAndNoneOfTheBytes() throws Exception {
        Step auth = new Step("AUTH hunter2\r\n\r\n", "+OK", false);
        assertThat(ask("-ERR hunter2", auth)).isEqualTo("FAIL L7 closed early at step 1: no match in 12 bytes");
        assertThat(probe(auth).toString()).doesNotContain("hunter2");
    }

    @Test
    void aSilentServerTimesOut() throws Exception {
        try (ScriptedServer server = ScriptedServer.answeringAndWaiting("")) {
            ProbeHarness.Running running = harness.start(probe(INFO), server.target());
            server.request();
            assertThat(running.expire()).hasToString("L7 timed out at step 1");
        }
    }

    @Test
    void aWrongReplyIsNotATimeout() throws Exception {
        try (ScriptedServer server = ScriptedServer.answeringAndWaiting("role:slave")) {
            ProbeHarness.Running running = harness.start(probe(INFO), server.target());
            Await.until(() -> "the reply", () -> harness.bytesRead() == 10);
            ProbeResult result = running.expire();
            assertThat(result).hasToString("L7 body at step 1: no match in 10 bytes");
            assertThat(result.unanswered()).isFalse();
        }
    }

    @Test
    void searchesTheFirst64KiB() throws Exception {
        String padding = "x".repeat(StepReply.MAX_BYTES - INFO.expect().length());
        assertThat(ask(padding + "role:master", INFO)).isEqualTo("PASS L7 passed");
        assertThat(ask(padding + " role:master", INFO))
                .isEqualTo("FAIL L7 answer too long at step 1: no match in 65536 bytes");
    }

    @Test
    void endsARegexThatBacktracksWithoutEnd() throws Exception {
        assertThat(ask("a".repeat(200), new Step(INFO.send(), "(.*a){12}b", true)))
                .isEqualTo("FAIL L7 body at step 1: the regex is too costly");
    }
}
