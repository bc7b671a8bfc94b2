package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.ChildNode;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A node without a free file descriptor (320 in all): it waits, it does not spin, nothing dies, and it goes on. */
@ExtendWith(CleanState.class)
@Tag("traffic")
class DescriptorExhaustionIT {
    /** The JVM keeps every jar of the test class path open, which takes more than half of these. */
    private static final int DESCRIPTORS = 320;

    private static final int CLIENTS = 400;
    private static final Duration LONG = Duration.ofSeconds(20);
    private static final Duration IDLE_WINDOW = Duration.ofSeconds(1);
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

    @AutoClose
    private RecordingBackend backend;

    @BeforeEach
    void start() throws IOException {
        backend = RecordingBackend.start(BackendScript.ok("ok"));
    }

    @Test
    void acceptingPausesAndResumes() throws Exception {
        String text = "limits: { connections: 100000 }\n"
                + Setup.http(List.of(), List.of("ejection: off"), backend.address());
        try (ChildNode node = ChildNode.start(DESCRIPTORS, text)) {
            assertThat(serves(node))
                    .as("and has loaded the classes for it, which lie in files here")
                    .isTrue();
            List<RawClient> clients = connect(node);
            Await.until("no descriptor left", () -> openDescriptors(node) >= DESCRIPTORS - 2);
            requireIdle(node);
            closeAll(clients);
            Await.until(LONG, () -> "service again, the node said " + node.output(), () -> serves(node));
            requireIdle(node);
            assertThat(node.end()).as(() -> node.output().toString()).isZero();
            assertThat(node.output()).noneMatch(line -> line.contains("LEAK") || line.contains("\tat "));
            assertThat(node.output()).anyMatch(line -> line.contains("accepting pauses"));
        }
    }

    @Test
    void theLimitDerivedFromTheDescriptorsKeepsServiceUp() throws Exception {
        try (RecordingBackend closing = RecordingBackend.start(BackendScript.once(Answers.ok("ok")));
                ChildNode node = ChildNode.start(DESCRIPTORS, Setup.http(closing.address()));
                RawClient admitted = RawClient.connect(node.web())) {
            assertServed(admitted, node);
            List<RawClient> clients = connectUnlessRefused(node);
            Await.until(
                    "the rest turned away",
                    () -> node.output().stream().anyMatch(line -> line.contains("connection turned away")));
            assertServed(admitted, node);
            assertThat(openDescriptors(node)).isLessThan(DESCRIPTORS);
            closeAll(clients);
            Await.until(LONG, () -> "service again, the node said " + node.output(), () -> serves(node));
            assertThat(node.end()).as(() -> node.output().toString()).isZero();
            assertThat(node.output()).noneMatch(line -> line.contains("accepting pauses"));
        }
    }

    private static List<RawClient> connect(ChildNode node) throws IOException {
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            clients.add(RawClient.connect(node.web()));
        }
        return clients;
    }

    /** Why by an own upstream connection each time: none may be left over from before the descriptors got few. */
    private static void assertServed(RawClient client, ChildNode node) throws IOException {
        WireResponse answer = client.exchange(GET);
        assertThat(answer.status())
                .as(() -> answer.text() + "; the node said " + node.output())
                .isEqualTo(200);
    }

    /** Why some are reset while they are made: a node tells only so many at a time in words that it is full. */
    private static List<RawClient> connectUnlessRefused(ChildNode node) throws IOException {
        List<RawClient> clients = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            try {
                clients.add(RawClient.connect(node.web()));
            } catch (SocketException reset) {
                assertThat(reset).hasMessageContaining("reset");
            }
        }
        return clients;
    }

    private static void closeAll(List<RawClient> clients) throws IOException {
        for (RawClient client : clients) {
            client.close();
        }
    }

    private static int openDescriptors(ChildNode node) {
        try {
            return node.openDescriptors();
        } catch (IOException e) {
            throw new AssertionError(node.output().toString(), e);
        }
    }

    /** Requires that the child comes to rest: no busy loop. */
    private static void requireIdle(ChildNode node) {
        Await.until(LONG, () -> "the node at rest", () -> {
            Duration before = cpuTime(node);
            Pace.pause(IDLE_WINDOW);
            return cpuTime(node).minus(before).compareTo(IDLE_WINDOW.dividedBy(8)) < 0;
        });
    }

    private static Duration cpuTime(ChildNode node) {
        try {
            return node.cpuTime();
        } catch (IOException e) {
            throw new AssertionError(node.output().toString(), e);
        }
    }

    private static boolean serves(ChildNode node) {
        try (RawClient client = RawClient.connect(node.web())) {
            return client.exchange(GET).status() == 200;
        } catch (IOException notYet) {
            return false;
        }
    }
}
