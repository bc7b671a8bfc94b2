package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sessionsync.cluster.Member;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CompanionTest {

    @Test
    void joinsThoughTheFirstLookForOthersFailsByAnErrorOfTheProgram() throws Exception {
        AtomicInteger looks = new AtomicInteger();
        Seeds seeds = new Seeds(List.of(InetSocketAddress.createUnresolved("nodes.invalid", 7946)), name -> {
            if (looks.incrementAndGet() == 1) {
                throw new IllegalStateException("an error");
            }
            return new InetAddress[0];
        });
        EngineSettings settings = new EngineSettings(
                "test", new Member("node", 1), LiveNode.free(), LiveNode.FOUNDING, null, socket -> {});
        EngineCounters counters = new EngineCounters();
        Mailbox mailbox = new Mailbox(counters);
        try (JGroupsCluster cluster = new JGroupsCluster(settings, List.of(), mailbox, counters);
                Companion companion = new Companion(cluster, seeds, 100)) {
            companion.start();
            assertThat(mailbox.sleep(TimeUnit.SECONDS.toNanos(30)))
                    .as("the first search has ended")
                    .isTrue();
            assertThat(looks).hasValueGreaterThan(1);
        }
    }
}
