package io.millrace.proxy.feature.importer.haproxy;

import static io.millrace.proxy.feature.importer.SampleRequest.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.importer.Imports;
import io.millrace.proxy.feature.importer.PeerComparison;
import io.millrace.proxy.feature.importer.PeerProgram;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.FakeAgent;
import io.millrace.proxy.testing.OwnNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** An imported agent check shares the traffic as HAProxy's does. */
@Tag("import")
@ExtendWith(OwnNetwork.class)
final class HaproxyAgentIT {

    private static final String START = """
            defaults
            mode http
            timeout connect 5s
            timeout client 30s
            timeout server 30s
            listen web
            bind 127.0.0.1:8080
            balance roundrobin
            """;

    /** A reply, and how many of 24 requests the server then gets beside another of the same weight. */
    private record Step(String reply, int requests) {}

    private static final List<Step> STEPS = List.of(
            new Step("50%\n", 8),
            new Step("200%", 8),
            new Step("7.5% nonsense\n", 8),
            new Step("nonsense\t200%,300%\r", 18),
            new Step("DRAIN\r\n", 0),
            new Step("up 100%\n", 0),
            new Step("ready\ndown\n", 12),
            new Step("stopped #by hand\n", 0),
            new Step("ready\n", 0),
            new Step("up #down\n", 12),
            new Step("maint\n", 0),
            new Step("ready maxconn:30\n", 12),
            new Step("fail\n", 0),
            new Step("down up 0%\n", 0),
            new Step("100%\n", 12));

    @Test
    void eachReplyHasTheSameEffect(@TempDir Path directory) throws Exception {
        try (FakeAgent agent = new FakeAgent()) {
            String source = START + """
                    server a @A@ weight 4 check inter 100 agent-check agent-port %d agent-inter 100
                    server b @B@ weight 4 check inter 100
                    """.formatted(agent.port());
            try (PeerComparison site = new PeerComparison(PeerProgram.HAPROXY, directory, source)) {
                inBoth(site, () -> {
                    for (Step step : STEPS) {
                        agent.replyAndAwait(step.reply());
                        awaitRequests(site, step);
                    }
                    return true;
                });
            }
        }
    }

    @Test
    void oneAgentAtAnotherAddressServesServersWithoutChecks(@TempDir Path directory) throws Exception {
        try (FakeAgent agent = new FakeAgent(InetAddress.ofLiteral("127.0.0.9"), 0)) {
            agent.reply("a\\", "25%\n").reply("b", "75%\n");
            String source = START + """
                    default-server weight 4 agent-check agent-port %d agent-inter 100
                    server a @A@ agent-addr 127.0.0.9 agent-send "a\\\\\\r\\n"
                    server b @B@ addr 127.0.0.9 agent-send "b\\n"
                    """.formatted(agent.port());
            try (PeerComparison site = new PeerComparison(PeerProgram.HAPROXY, directory, source)) {
                assertThat(Imports.report(site.result())).contains("the servers get a tcp check", "maxconn is ignored");
                inBoth(site, () -> {
                    awaitRequests(site, new Step("25%", 6));
                    return true;
                });
            }
        }
    }

    private static void inBoth(PeerComparison site, Callable<Boolean> action) throws Exception {
        site.withPeer(action);
        site.withMillrace(action);
    }

    private static void awaitRequests(PeerComparison site, Step step) {
        Await.until(
                Duration.ofSeconds(15),
                () -> step + ", but it gets " + requestsOfA(site),
                () -> requestsOfA(site) == step.requests());
    }

    private static int requestsOfA(PeerComparison site) {
        int count = 0;
        try {
            for (int i = 0; i < 24; i++) {
                count += "A".equals(site.observe(get("/")).get("backend")) ? 1 : 0;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return count;
    }
}
