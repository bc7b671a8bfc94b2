package io.millrace.proxy.traffic.listener;

import static io.millrace.proxy.traffic.listener.EntranceFailure.CLIENT_GONE;
import static io.millrace.proxy.traffic.listener.EntranceFailure.HANDSHAKE_OVERLOAD;
import static io.millrace.proxy.traffic.listener.EntranceFailure.STOPPED;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.listener.HandshakeScheduler.Ticket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How many handshakes a round starts, and which. */
final class HandshakeSchedulerTest {
    private static final long MILLI = 1_000_000;

    private long nowNanos = -5 * MILLI;
    private final Queue<Runnable> nextRound = new ArrayDeque<>();
    private final HandshakeScheduler scheduler = new HandshakeScheduler(() -> nowNanos, Runnable::run, nextRound::add);
    private final List<Integer> started = new ArrayList<>();
    private final List<Integer> dropped = new ArrayList<>();

    private Ticket add(int client, long costMillis) {
        Runnable start = () -> {
            started.add(client);
            nowNanos += costMillis * MILLI;
        };
        return scheduler.add(client, 0, start, () -> dropped.add(client));
    }

    private List<Ticket> addAll(int clients, long costMillis) {
        return IntStream.range(0, clients).mapToObj(i -> add(i, costMillis)).toList();
    }

    private List<Integer> round(long otherWorkMillis) {
        started.clear();
        nowNanos += otherWorkMillis * MILLI;
        nextRound.remove().run();
        return started;
    }

    @ParameterizedTest
    @CsvSource({"0, 1, 1", "0, 50, 1", "90, 1, 10", "90, 5, 2", "5000, 1, 20"})
    void handshakesGetATenthOfEachRoundWithinBounds(long otherWorkMillis, long costMillis, int expected) {
        addAll(100, costMillis);
        assertThat(round(otherWorkMillis)).hasSize(expected).startsWith(0);
        assertThat(round(otherWorkMillis)).hasSize(expected).startsWith(expected);
    }

    @Test
    void otherTimersOfTheRoundDoNotUseUpTheSlice() {
        Queue<Runnable> tasks = new ArrayDeque<>();
        try (var queued = new HandshakeScheduler(() -> nowNanos, tasks::add, nextRound::add)) {
            Runnable handshake = () -> {
                started.add(started.size());
                nowNanos += MILLI;
            };
            for (int client = 0; client < 100; client++) {
                queued.add(client, 0, handshake, () -> {});
            }
            for (int round = 1; round <= 2; round++) {
                tasks.add(nextRound.remove());
                tasks.add(() -> nowNanos += 90 * MILLI);
                while (!tasks.isEmpty()) {
                    tasks.remove().run();
                }
                assertThat(started).hasSize(10 * round);
            }
        }
    }

    @Test
    void theNewestGoesFirstOnlyWhileClientsGiveUp() {
        List<Ticket> tickets = addAll(7, 100);
        assertThat(scheduler.cancel(tickets.get(0), CLIENT_GONE)).isEqualTo(CLIENT_GONE);
        assertThat(round(0)).containsExactly(1);
        assertThat(scheduler.cancel(tickets.get(2), STOPPED)).isEqualTo(STOPPED);
        assertThat(scheduler.cancel(tickets.get(3), CLIENT_GONE)).isEqualTo(HANDSHAKE_OVERLOAD);
        assertThat(round(0)).containsExactly(6);
        assertThat(round(500)).containsExactly(4);
        assertThat(round(0)).containsExactly(5);
        assertThat(nextRound).isEmpty();
    }

    @Test
    void begunHandshakesFinishBeforeOthersBegin() {
        add(0, 1);
        scheduler.add(1, 1, () -> started.add(1), () -> {});
        scheduler.add(3, 9, () -> started.add(3), () -> {});
        scheduler.add(2, 2, () -> started.add(2), () -> {});
        assertThat(round(0)).containsExactly(2, 3, 1, 0);
    }

    @Test
    void aFullQueueDropsTheOldest() {
        addAll(HandshakeScheduler.MAX_WAITING + 2, 1);
        assertThat(dropped).containsExactly(0, 1);
        assertThat(round(0)).containsExactly(HandshakeScheduler.MAX_WAITING + 1);
    }

    /** A round does one handshake in 1 ms. Clients leave after 1 s, and need 50 ms to finish. */
    @ParameterizedTest
    @ValueSource(doubles = {1.1, 2, 5})
    void aFloodWastesFewHandshakes(double load) {
        TreeMap<Integer, Ticket> waiting = new TreeMap<>();
        int clients = 0;
        int completed = 0;
        for (int millis = 1; millis <= 30_000; millis++) {
            for (; clients < millis * load; clients++) {
                waiting.put(clients, add(clients, 1));
            }
            while (nowNanos - waiting.firstEntry().getValue().queuedNanos() > 1000 * MILLI) {
                scheduler.cancel(waiting.pollFirstEntry().getValue(), CLIENT_GONE);
            }
            Ticket served = waiting.remove(round(0).get(0));
            completed += nowNanos - served.queuedNanos() < 950 * MILLI ? 1 : 0;
        }
        assertThat(completed).isGreaterThan(27_000);
    }
}
