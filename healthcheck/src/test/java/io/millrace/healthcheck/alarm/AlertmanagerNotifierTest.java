package io.millrace.healthcheck.alarm;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.alarm.Calling.Answer;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.pool.PoolStatus;
import io.millrace.healthcheck.tier.Mode;
import io.millrace.healthcheck.tier.Selection;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AlertmanagerNotifierTest {

    private static final Instant NOW = Instant.parse("2026-03-01T10:00:00Z");
    private static final String FIRING = "\"endsAt\":\"2026-03-01T10:04:00Z\"";
    private static final String RESOLVED = "\"endsAt\":\"2026-03-01T10:00:00Z\"";

    private final HandMovedThread thread = new HandMovedThread();
    private final List<String> bodies = new ArrayList<>();
    private List<PoolStatus> status = List.of();
    private Answer response = Answer.TAKEN;
    private final OpenProblems problems = new OpenProblems(() -> status);
    private final AlertmanagerNotifier notifier = new AlertmanagerNotifier(
            new Alarm(
                    "am",
                    Set.of(Kind.FAILOVER, Kind.NAME_LOST),
                    new Alarm.Call.Webhook(URI.create("http://127.0.0.1/")),
                    Duration.ofSeconds(5),
                    1,
                    10,
                    1),
            new AlertmanagerProtocol("lb-1", () -> NOW),
            (body, answer) -> {
                bodies.add(body);
                answer.accept(response);
                return () -> {};
            },
            problems,
            thread,
            () -> thread.nowNanos,
            failures -> SECONDS.toNanos(1));

    private void shares(Mode mode, int primary, int backup) {
        status = List.of(new PoolStatus(
                "api", new Selection(mode, List.of(primary, backup)), false, false, List.of(), List.of(), 0));
    }

    private void happen(Kind kind, String subject) {
        Transition event = new Transition(1, NOW, kind, "api", subject, "a", "b", List.of(), Times.UNKNOWN, true);
        problems.record(event);
        notifier.onTransition(event);
        thread.move(0);
    }

    private void failOver() {
        shares(Mode.NORMAL, 0, Selection.WHOLE);
        happen(Kind.FAILOVER, "tier 0");
    }

    private void failBack() {
        shares(Mode.NORMAL, Selection.WHOLE, 0);
        happen(Kind.FAILBACK_DONE, "tier 0");
    }

    @Test
    void anAlertIsSentEveryMinuteUntilItIsResolvedWithTheSameLabels() {
        failOver();
        thread.move(MINUTES.toNanos(10) + SECONDS.toNanos(30));
        assertThat(bodies).hasSize(11).allMatch(body -> body.contains(FIRING));

        failBack();
        thread.move(MINUTES.toNanos(10));
        assertThat(bodies).hasSize(12).last().isEqualTo(bodies.get(0).replace(FIRING, RESOLVED));
    }

    @Test
    void aFailoverLastsThroughAnOutageAndEndsWithoutAFailbackEvent() {
        failOver();
        shares(Mode.NONE, 0, 0);
        happen(Kind.POOL_EMPTY, "api");
        thread.move(MINUTES.toNanos(1));
        assertThat(bodies).hasSize(2).allMatch(body -> body.contains(FIRING) && !body.contains("PoolEmpty"));

        shares(Mode.NORMAL, Selection.WHOLE, 0);
        thread.move(MINUTES.toNanos(1));
        assertThat(bodies.get(2)).contains(RESOLVED);
    }

    @Test
    void theRateLimitMergesChangesAndLosesNone() {
        for (int i = 0; i < 50; i++) {
            happen(Kind.NAME_LOST, "host" + i);
        }
        assertThat(bodies).hasSize(1);
        thread.move(SECONDS.toNanos(6));
        assertThat(bodies).hasSize(2).last().asString().contains("\"host0\"", "\"host49\"");
    }

    @Test
    void aResolutionThatWasNotAcceptedIsSentAgain() {
        failOver();
        response = Answer.later("status 503");
        failBack();
        thread.move(SECONDS.toNanos(30));
        assertThat(notifier.counts()).isEqualTo(new AlarmCounts(1, 1, 1, 0, 0));

        response = Answer.TAKEN;
        thread.move(MINUTES.toNanos(10));
        assertThat(bodies).hasSize(4).last().asString().contains(RESOLVED);
    }

    @Test
    void aRetryAndTheNextRoundWaitForRetryAfter() {
        response = Answer.later("status 429").waiting(SECONDS.toNanos(100));
        failOver();
        for (int calls = 1; calls <= 3; calls++) {
            thread.move(SECONDS.toNanos(99));
            assertThat(bodies).hasSize(calls);
        }
    }

    @Test
    void aLostNameIsResolvedWhenItIsBackOrNoLongerUsed() {
        happen(Kind.NAME_LOST, "back");
        happen(Kind.NAME_LOST, "removed");
        thread.move(MINUTES.toNanos(1));
        happen(Kind.NAME_BACK, "back");
        problems.retainHostNames((pool, name) -> name.equals("back"));
        thread.move(MINUTES.toNanos(1));
        assertThat(problems.isEmpty()).isTrue();
        assertThat(bodies).last().asString().contains("\"removed\"", RESOLVED).doesNotContain(FIRING);
    }

    @Test
    void problemsBeyondTheLimitAreCountedAsDropped() {
        for (int i = 0; i <= 2 * OpenProblems.MAX_ENDPOINT_PROBLEMS; i++) {
            happen(Kind.NAME_LOST, "host" + i);
        }
        assertThat(notifier.counts().dropped()).isOne();
    }

    @Test
    void aStoppedAlarmResolvesNothing() {
        failOver();
        notifier.stop();
        status = List.of();
        thread.move(MINUTES.toNanos(10));
        assertThat(bodies).hasSize(1);
    }
}
