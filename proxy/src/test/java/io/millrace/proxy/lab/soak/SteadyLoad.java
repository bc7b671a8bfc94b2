package io.millrace.proxy.lab.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A few clients that send one request after the other, each over a connection that it keeps, until this is closed; and what
 * went wrong.
 *
 * <p>Limits: three clients, so that even when all of them lose their backend on one event loop at once the default budget
 * of replays has room.
 */
public final class SteadyLoad implements AutoCloseable {
    private static final int CLIENTS = 3;
    private static final int JOIN_MILLIS = 20_000;
    private static final int PAUSE_MILLIS = 1;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final InetSocketAddress target;
    private final String request;
    private final int expectedStatus;
    private final int pauseMillis;
    private final List<Thread> clients = new ArrayList<>();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final AtomicLong answers = new AtomicLong();
    private final AtomicLongArray answersByClient = new AtomicLongArray(CLIENTS);
    private volatile String servedBy = "nobody";
    private volatile boolean over;

    public SteadyLoad(InetSocketAddress target, String request, int expectedStatus) {
        this(target, request, expectedStatus, PAUSE_MILLIS);
    }

    public SteadyLoad(InetSocketAddress target, String request, int expectedStatus, int pauseMillis) {
        this.pauseMillis = pauseMillis;
        this.target = target;
        this.request = request;
        this.expectedStatus = expectedStatus;
        for (int i = 0; i < CLIENTS; i++) {
            int index = i;
            Thread client = new Thread(() -> run(index), "steady load " + i);
            clients.add(client);
            client.start();
        }
    }

    private void run(int index) {
        try (RawClient client = RawClient.connect(target)) {
            while (!over) {
                WireResponse response = client.exchange(request);
                if (response.status() != expectedStatus || response.closes()) {
                    failures.add("status " + response.status() + " " + response.fields());
                    return;
                }
                servedBy = response.fields().one("x-served-by");
                answers.incrementAndGet();
                answersByClient.incrementAndGet(index);
                SoakClient.pause(pauseMillis);
            }
        } catch (IOException | AssertionError e) {
            failures.add(e.toString());
        }
    }

    /** Waits for so many more answers. */
    public void awaitAnswers(int more) {
        long goal = answers.get() + more;
        Await.until(
                PATIENCE,
                () -> "answer " + goal + ", failed so far: " + failures,
                () -> answers.get() >= goal || !failures.isEmpty());
    }

    /** Waits until every client has finished the request that it has open, and a further one. Fails if any has failed. */
    public void awaitEveryClient() {
        for (int i = 0; i < CLIENTS; i++) {
            int index = i;
            long goal = answersByClient.get(index) + 2;
            Await.until(
                    PATIENCE,
                    () -> "responses for client " + index,
                    () -> answersByClient.get(index) >= goal || !failures.isEmpty());
        }
        assertThat(failures).as("failed requests").isEmpty();
    }

    public void awaitServedBy(String name) {
        Await.until(PATIENCE, () -> "answers of " + name + ", failed so far: " + failures, () -> servedBy.equals(name));
    }

    /** Ends the load; returns what went wrong, at most one failure for each client, which ended with it. */
    public List<String> endAndFailures() {
        over = true;
        for (Thread client : clients) {
            try {
                client.join(JOIN_MILLIS);
            } catch (InterruptedException e) {
                throw new IllegalStateException("interrupted while clients finish", e);
            }
        }
        return List.copyOf(failures);
    }

    @Override
    public void close() {
        endAndFailures();
    }
}
