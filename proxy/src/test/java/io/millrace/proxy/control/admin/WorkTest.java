package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WorkTest {

    private final AtomicLong nowNanos = new AtomicLong();
    private final AtomicLong cpuNanos = new AtomicLong();
    private final EventLoop loop = new DefaultEventLoop();
    private final AtomicBoolean idle = new AtomicBoolean();
    private final Work work = new Work("work", loop, nowNanos::get, cpuNanos::get, idle::get);
    private final CountDownLatch goOn = new CountDownLatch(1);
    private final List<String> done = new CopyOnWriteArrayList<>();
    private final List<Integer> answers = new CopyOnWriteArrayList<>();

    @AfterEach
    void stop() {
        work.close();
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private Supplier<Answer> action(String name) {
        return () -> {
            done.add(name);
            return new Answer.Whole(HttpResponseStatus.OK, "text/plain", new byte[0]);
        };
    }

    private void onLoop(Runnable task) {
        loop.submit(task).syncUninterruptibly();
    }

    private void question(Supplier<Answer> action) {
        question(action, action);
    }

    private void question(Object question, Supplier<Answer> action) {
        work.question(question, action, this::note);
    }

    private void order(Supplier<Answer> action) {
        work.order(action, this::note);
    }

    private void note(Answer answer) {
        answers.add(((Answer.Whole) answer).status().code());
    }

    /** Keeps the thread until it may go on. */
    private void occupy() {
        question(() -> {
            Await.passed(goOn);
            return action("first").get();
        });
    }

    @Test
    void ordersComeBeforeTheQuestionsThatWait() {
        onLoop(() -> {
            occupy();
            question(action("question 1"));
            question(action("question 2"));
            order(action("order 1"));
            order(action("order 2"));
        });
        goOn.countDown();
        Await.until("all are answered", () -> answers.size() == 5);
        assertThat(done).containsExactly("first", "order 1", "order 2", "question 1", "question 2");
    }

    @Test
    void questionsThatOverspendTheirBudgetPauseUntilItIsEarnedBack() {
        long pauseNanos = TimeUnit.MILLISECONDS.toNanos(100);
        long beganNanos = System.nanoTime();
        onLoop(() -> {
            question(() -> {
                cpuNanos.addAndGet(Budget.FIRST_NANOS + pauseNanos * Work.PERCENT_FOR_QUESTIONS / 100);
                return action("expensive").get();
            });
            question(action("next"));
        });
        Await.until("all are answered", () -> answers.size() == 2);
        assertThat(System.nanoTime() - beganNanos).isGreaterThanOrEqualTo(pauseNanos);
        assertThat(done).containsExactly("expensive", "next");
    }

    /** Whether a question that takes so long keeps the next one waiting. */
    private boolean pausesAfter(long spentNanos) {
        onLoop(() -> question(() -> {
            cpuNanos.addAndGet(spentNanos);
            return action("expensive").get();
        }));
        Await.until("it is answered", () -> answers.size() == 1);
        // An order overtakes only a question that waits.
        onLoop(() -> {
            question(action("next"));
            order(action("order"));
        });
        Await.until("the order is done", () -> done.contains("order"));
        return done.get(1).equals("order");
    }

    @Test
    void aBusyNodePausesAfterALargeReport() {
        assertThat(pausesAfter(2 * Budget.FIRST_NANOS)).isTrue();
    }

    @Test
    void anIdleNodeDoesNot() {
        idle.set(true);
        assertThat(pausesAfter(2 * Budget.FIRST_NANOS)).isFalse();
    }

    @Test
    void anIdleNodeStillLimitsAFlood() {
        idle.set(true);
        assertThat(pausesAfter(Budget.FIRST_NANOS * Work.PERCENT_WHEN_IDLE)).isTrue();
    }

    @Test
    void theNextQuestionPaysForTheSendingOfALargeBody() {
        onLoop(() -> work.chargeQuestions(2 * Budget.FIRST_NANOS));
        assertThat(pausesAfter(0)).isTrue();
    }

    @Test
    void anOrderThatWhoeverGaveItHasGivenUpIsNotCarriedOut() {
        onLoop(() -> {
            occupy();
            order(action("late"));
        });
        nowNanos.addAndGet(Work.PATIENCE_NANOS);
        onLoop(() -> order(action("in time")));
        nowNanos.incrementAndGet();
        goOn.countDown();
        Await.until("all are answered", () -> answers.size() == 3);
        assertThat(done).containsExactly("first", "in time");
        assertThat(answers).containsExactly(200, 503, 200);
    }

    @Test
    void allWhoWaitWithTheSameQuestionGetOneAnswer() {
        onLoop(() -> {
            occupy();
            question("status", action("status"));
            question("pools", action("pools"));
            question("status", action("status"));
        });
        goOn.countDown();
        Await.until("all are answered", () -> answers.size() == 4);
        assertThat(done).containsExactly("first", "status", "pools");
    }

    @Test
    void whoeverAsksWhatIsBeingAnsweredAlreadyGetsALaterAnswer() {
        onLoop(() -> {
            question("status", () -> {
                Await.passed(goOn);
                return action("before his change").get();
            });
            question("status", action("after it"));
        });
        goOn.countDown();
        Await.until("all are answered", () -> answers.size() == 2);
        assertThat(done).containsExactly("before his change", "after it");
    }

    @Test
    void aQuestionIsAnsweredAsLongAsTheLastWhoAskedItWaits() {
        onLoop(() -> {
            occupy();
            question("status", action("status"));
        });
        nowNanos.addAndGet(Work.PATIENCE_NANOS + 1);
        onLoop(() -> question("status", action("status")));
        goOn.countDown();
        Await.until("all are answered", () -> answers.size() == 3);
        assertThat(answers).containsExactly(200, 200, 200);
    }
}
