package io.millrace.proxy.net.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Pipes with more room than they are made with. */
@Timeout(60)
@ExtendWith(CleanState.class)
final class PipesTest {

    private static final int LARGE_BYTES = 256 * 1024;

    private Workers workers;
    private Worker worker;
    private Pipes pipes;

    @BeforeEach
    void start() {
        assumeTrue(Epoll.isAvailable(), "epoll");
        workers = new Workers(1, Transport.EPOLL, 1, 4);
        worker = workers.all().get(0);
        pipes = new Pipes(worker);
    }

    @AfterEach
    void stop() {
        if (workers != null) {
            worker.submit(pipes::close).syncUninterruptibly();
            workers.close();
        }
    }

    private <T> T onLoop(Callable<T> task) {
        return worker.loop().submit(task).syncUninterruptibly().getNow();
    }

    private boolean nextIsLarge() {
        Pipe next = pipes.takeOrNull(LARGE_BYTES);
        pipes.giveBack(next);
        return next.large();
    }

    @Test
    void onlySomeAreLargeAndTheseAreTakenFirst() {
        Await.until("a large one", () -> onLoop(this::nextIsLarge));
        int mostLarge = Pipes.MOST_GROWN_BYTES / LARGE_BYTES;
        List<Pipe> taken = onLoop(() -> Stream.generate(() -> pipes.takeOrNull(LARGE_BYTES))
                .limit(mostLarge + 4)
                .toList());
        assertThat(taken.stream().filter(Pipe::large)).hasSize(mostLarge);
        assertThat(onLoop(() -> {
                    pipes.giveBack(taken.get(0));
                    pipes.giveBack(taken.get(taken.size() - 1));
                    return nextIsLarge();
                }))
                .isTrue();
        worker.submit(() -> taken.subList(1, taken.size() - 1).forEach(pipes::giveBack))
                .syncUninterruptibly();
    }

    @Test
    void aPipeTakesAsMuchAsItWasGivenRoomFor() throws IOException {
        FileDescriptor[] pipe = FileDescriptor.pipe();
        Pipe grown = Pipe.open();
        try {
            Await.until("grown", () -> grown.tryGrow(LARGE_BYTES));
            ByteBuffer some = ByteBuffer.allocateDirect(LARGE_BYTES / 16);
            for (int i = 0; i < 16; i++) {
                assertThat(pipe[1].write(some, 0, some.capacity())).isEqualTo(some.capacity());
                grown.fill(pipe[0], some.capacity());
            }
            assertThat(grown.bytes()).isEqualTo(LARGE_BYTES);
        } finally {
            grown.close();
            pipe[0].close();
            pipe[1].close();
        }
    }
}
