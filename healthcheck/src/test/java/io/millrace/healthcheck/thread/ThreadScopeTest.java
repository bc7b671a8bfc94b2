package io.millrace.healthcheck.thread;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ThreadScopeTest {
    private final ThreadScope scope = new ThreadScope();
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    @AfterEach
    void release() {
        released.complete(null);
    }

    private List<String> leftAfter(long millis) {
        return scope.awaitEnd(Duration.ofMillis(millis), System::nanoTime);
    }

    @Test
    void givesUpOnAHungThreadAndNamesIt() {
        scope.call(() -> OnDemandThread.daemons("hung"))
                .newThread(released::join)
                .start();

        assertThat(leftAfter(10)).containsExactly("hung");
    }

    @Test
    void endsItsPartOfASharedPoolAndWaitsForNobodyElse() {
        Executor shared = OnDemandThread.sharedPool("shared", 1, 1);
        new ThreadScope().run(() -> shared.execute(released::join));
        scope.run(() -> new Thread(released::join, "host").start());
        Thread own = scope.call(() -> CompletableFuture.supplyAsync(Thread::currentThread, shared))
                .join();
        Thread.currentThread().interrupt();

        List<String> left = leftAfter(8_000);

        assertThat(Thread.interrupted()).isTrue();
        assertThat(left).isEmpty();
        assertThat(own.isAlive()).isFalse();
        assertThat(ThreadScope.current().embedded()).isFalse();
    }

    @Test
    void includesTheDescendantsOfALibrarysThreads() throws InterruptedException {
        Thread parent = scope.startLibrary(() -> new Thread(() -> new Thread(released::join, "child").start()));
        parent.start();
        parent.join();

        assertThat(leftAfter(0)).containsExactly("child");
    }
}
