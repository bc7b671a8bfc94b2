package io.millrace.proxy.feature.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PluginThreadsTest {
    @Test
    void aFullQueueRefusesAndThenRunsWhatHasWaited() {
        PluginThreads threads = new PluginThreads("test");
        PluginThreads.Queue queue = threads.newQueue(2);
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        try {
            List<FutureTask<Boolean>> taken = Stream.generate(() -> new FutureTask<Boolean>(release::get))
                    .limit(2_000)
                    .filter(queue::offer)
                    .toList();
            release.complete(true);

            assertThat(taken)
                    .hasSize(2 + 1_024)
                    .allSatisfy(task -> assertThat(task.get()).isTrue());
        } finally {
            threads.stop();
        }
    }
}
