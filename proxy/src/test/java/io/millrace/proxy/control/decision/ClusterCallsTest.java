package io.millrace.proxy.control.decision;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.millrace.proxy.control.decision.ClusterCall.NoReply;
import io.millrace.proxy.control.decision.ClusterCall.Replies;
import io.millrace.proxy.testing.Await;
import io.millrace.sessionsync.cluster.Member;
import io.millrace.sessionsync.shared.SharedGossip;
import io.millrace.sessionsync.shared.SharedState;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class ClusterCallsTest {

    record Text(String text) {}

    private final Map<Member, SharedGossip> nodes = new HashMap<>();
    private BiPredicate<String, String> lost = (from, message) -> false;
    private long nowNanos;

    @Test
    void eachNodeActsOnceAlthoughItsRepliesAreLost() {
        AtomicInteger runs = new AtomicInteger();
        AtomicInteger replies = new AtomicInteger();
        ClusterCall<Text, Text> call = node("a", query -> new Text("a got " + query.text()));
        node("b", query -> new Text("b got " + query.text() + runs.incrementAndGet()));
        join();
        lost = (from, message) -> message.contains("b got") && replies.incrementAndGet() <= 2;

        Replies<Text> result = whileGossiping(() -> call.askAll(new Text("ü\n")));

        assertThat(result.byNode())
                .containsExactly(entry("a", new Text("a got ü\n")), entry("b", new Text("b got ü\n1")));
        assertThat(result.missing()).isEmpty();
        assertThat(runs).hasValue(1);
    }

    @Test
    void eachNodeWithoutAReplyHasItsReason() {
        ClusterCall<Text, Text> call = node("a", query -> query);
        node("broken", query -> {
            throw new IllegalStateException("as planned");
        });
        node("wordy", query -> new Text("x".repeat(70_000)));
        node("mute", query -> query);
        state("old");
        node("gone", query -> query);
        join();
        nodes.remove(new Member("gone", 1));
        turn();
        lost = (from, message) -> from.equals("mute") && message.contains("hello");

        Replies<Text> result = whileGossiping(() -> call.askAll(new Text("hello")));

        assertThat(result.byNode()).containsOnlyKeys("a");
        assertThat(result.missing())
                .containsOnly(
                        entry("broken", NoReply.FAILED),
                        entry("wordy", NoReply.FAILED),
                        entry("mute", NoReply.TIMEOUT),
                        entry("old", NoReply.TOO_OLD),
                        entry("gone", NoReply.UNREACHABLE));
    }

    @Test
    void onlyTheNamedNodesAreAsked() {
        ClusterCall<Text, Text> call = node("a", query -> query);
        node("b", query -> query);
        node("c", query -> query);
        join();

        Replies<Text> result = whileGossiping(() -> call.ask(Set.of("b"), new Text("hello")));

        assertThat(result.byNode()).containsOnlyKeys("b");
        assertThat(result.missing()).isEmpty();
    }

    private ClusterCall<Text, Text> node(String name, Function<Text, Text> handler) {
        return new ClusterCalls(name, state(name)).register("echo/1", Text.class, Text.class, handler);
    }

    private SharedState state(String name) {
        SharedState state = new SharedState(new SharedState.Listener() {
            @Override
            public void onRecords() {}

            @Override
            public void onReports(int topic) {}
        });
        state.announceSuccessor(false);
        nodes.put(new Member(name, 1), new SharedGossip(state));
        return state;
    }

    private void join() {
        for (int i = 0; i < 4; i++) {
            nowNanos += TimeUnit.MILLISECONDS.toNanos(500);
            turn();
        }
    }

    private void turn() {
        nodes.forEach((from, gossip) -> {
            List<Member> peers = new ArrayList<>(nodes.keySet());
            peers.remove(from);
            gossip.turn(peers, true, nowNanos, (to, message) -> {
                if (!lost.test(from.name(), new String(message, StandardCharsets.UTF_8))) {
                    nodes.get(to).onMessage(from, message, nowNanos);
                }
            });
        });
    }

    private <T> T whileGossiping(Supplier<T> call) {
        CompletableFuture<T> result = CompletableFuture.supplyAsync(call, task -> new Thread(task).start());
        Await.until("the call returns", () -> {
            turn();
            return result.isDone();
        });
        return result.join();
    }
}
