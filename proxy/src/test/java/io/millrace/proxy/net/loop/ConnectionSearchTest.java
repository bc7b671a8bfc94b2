package io.millrace.proxy.net.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ConnectionSearchTest {

    private static final int MANY = 2000;

    @AutoClose
    private final Workers workers = new Workers(2, Transport.NIO, 1, 0);

    private final Worker worker = workers.all().get(0);
    private final List<Known> connections = new ArrayList<>();

    private static final ConnectionOwner OWNER = new ConnectionOwner() {
        @Override
        public String name() {
            return "web";
        }

        @Override
        public void onConnectionEnded(Worker worker, DownstreamConnection connection) {}
    };

    /** A connection that tells what it is told to, and that it was looked at. */
    private static final class Known extends DownstreamConnection {

        private final int number;
        private Runnable lookedAt = () -> {};

        Known(Worker worker, int number) {
            super(OWNER, worker);
            this.number = number;
        }

        @Override
        public ConnectionStatus status() {
            lookedAt.run();
            return new ConnectionStatus("web", "client " + number, null, MANY - number, number, -1);
        }

        @Override
        public boolean begin() {
            return true;
        }

        @Override
        public void drain() {}

        @Override
        public void abort() {}
    }

    @BeforeEach
    void connect() {
        onWorker(() -> IntStream.range(0, MANY).forEach(this::add));
    }

    private void add(int number) {
        Known connection = new Known(worker, number);
        connections.add(connection);
        worker.connections().add(connection);
    }

    private void onWorker(Runnable task) {
        worker.submit(task).syncUninterruptibly();
    }

    private List<String> first(ConnectionOrder order, int most) {
        return workers.connections(order, most, _ -> true).stream()
                .map(ConnectionStatus::client)
                .toList();
    }

    @Test
    void findsTheBusiestThoughItIsTheYoungestOfMany() {
        assertThat(first(ConnectionOrder.BYTES, 3)).containsExactly("client 1999", "client 1998", "client 1997");
        assertThat(first(ConnectionOrder.BYTES, 0)).isEmpty();
    }

    @Test
    void looksAtTheOldestOnlyWhenTheyAreAskedFor() {
        connections.get(3 * ConnectionSearch.AT_ONCE).lookedAt = () -> {
            throw new AssertionError("looked at in vain");
        };
        assertThat(first(ConnectionOrder.AGE, ConnectionSearch.AT_ONCE + 1))
                .hasSize(ConnectionSearch.AT_ONCE + 1)
                .startsWith("client 0", "client 1")
                .endsWith("client 50");
    }

    @Test
    void goesOnWhereItWasWhenConnectionsEndMeanwhile() {
        int next = ConnectionSearch.AT_ONCE;
        connections.get(0).lookedAt = () -> worker.execute(() -> {
            for (int ended : new int[] {0, next, next + 1, next - 1, MANY - 1}) {
                worker.connections().remove(connections.get(ended));
            }
        });
        assertThat(first(ConnectionOrder.BYTES, MANY))
                .hasSize(MANY - 3)
                .doesNotContain("client " + next, "client " + (next + 1), "client " + (MANY - 1))
                .contains("client " + (next - 1), "client " + (next + 2));
    }

    @Test
    void letsTheWorkerDoOtherThingsBetween() {
        List<String> order = new ArrayList<>();
        connections.get(0).lookedAt = () -> worker.execute(() -> order.add("another task"));
        connections.get(MANY - 1).lookedAt = () -> order.add("the last connection");
        first(ConnectionOrder.BYTES, 1);
        assertThat(order).containsExactly("another task", "the last connection");
    }

    @Test
    void aWorkerThatStandsStillIsLeftOut() {
        CountDownLatch goOn = new CountDownLatch(1);
        workers.all().get(1).loop().submit(() -> {
            goOn.await();
            return null;
        });
        try {
            assertThat(first(ConnectionOrder.AGE, 1)).containsExactly("client 0");
        } finally {
            goOn.countDown();
        }
    }

    @Test
    void aBugIsNotHidden() {
        connections.get(7).lookedAt = () -> {
            throw new IllegalStateException("a bug");
        };
        assertThatThrownBy(() -> first(ConnectionOrder.AGE, 10)).hasMessage("a bug");
        connections.get(7).lookedAt = () -> {};
        assertThat(first(ConnectionOrder.AGE, 10)).hasSize(10);
    }
}
