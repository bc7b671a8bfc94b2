package io.millrace.healthcheck.alarm;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.healthcheck.alarm.Calling.Answer;
import io.millrace.healthcheck.event.Cause;
import io.millrace.healthcheck.event.Times;
import io.millrace.healthcheck.event.Transition;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.healthcheck.thread.Backoff;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChatProtocolsTest {

    private final SlackProtocol slack = new SlackProtocol("lb-1");
    private final DingTalkProtocol dingTalk =
            new DingTalkProtocol("lb-1", "SECabc", () -> Instant.ofEpochMilli(1_700_000_000_000L));

    private static Message everywhere(String text) {
        List<Cause> causes = Collections.nCopies(Transition.MAX_CAUSES, Cause.seen(text));
        return new Message(
                text,
                new Transition(
                        1, Instant.EPOCH, Kind.FAILOVER, text, text + "x", text, text, causes, Times.UNKNOWN, true),
                Long.MAX_VALUE);
    }

    @Test
    void slackGetsTextWithoutMentionsLinksOrForgedLines() {
        assertThat(slack.body(everywhere("<!channel> &\nfake")))
                .contains("Cause: &lt;!channel&gt; &amp;?fake", "\"mrkdwn\":false")
                .doesNotContain("<", ">");
    }

    @Test
    void theLongestEventFitsBothServices() {
        Message longest = everywhere("告".repeat(10_000));
        assertThat(EventText.chat("n".repeat(300), longest)).hasSizeLessThan(2000);
        assertThat(dingTalk.body(longest)).hasSizeLessThan(20_000);
    }

    @Test
    void slackErrorsAreNamedButUnknownBodiesAreNotQuoted() {
        assertThat(slack.judge(404, "no_service")).isEqualTo(Answer.never("status 404 (no_service)"));
        assertThat(slack.judge(404, "no /services/secret")).isEqualTo(Answer.never("status 404"));
    }

    @Test
    void dingTalkGetsATextMessageAtASignedUrl() {
        assertThat(dingTalk.body(new Message("chat", Transitions.down(1), 0)))
                .isEqualTo("{\"msgtype\":\"text\",\"text\":{\"content\":\"Millrace lb-1: ENDPOINT_DOWN in pool api, "
                        + "zone-a/10.0.0.1:80 (from UP to DOWN)\\u000aCause: L4 refused x3\"}}");
        // The signature was computed with Python's hmac module.
        assertThat(dingTalk.url(URI.create("http://127.0.0.1/send?access_token=t")))
                .hasToString("http://127.0.0.1/send?access_token=t&timestamp=1700000000000"
                        + "&sign=jcUpW0QmtKduN03n4JqQ0PBosVjqnM8gU7fIIvsDmCM%3D");
    }

    @Test
    void dingTalkAcceptsOnlyWithErrcodeZero() {
        assertThat(dingTalk.judge(200, "{\"errmsg\":\"ok\", \"errcode\" : 0}")).isEqualTo(Answer.TAKEN);
        assertThat(dingTalk.judge(200, "{\"errcode\":430102}")).isEqualTo(Answer.never("errcode 430102"));
        assertThat(dingTalk.judge(200, "<html>").taken()).isFalse();
        assertThat(dingTalk.judge(200, "{\"errcode\":410100}").retryAfterNanos())
                .isEqualTo(MINUTES.toNanos(10));
    }

    @Test
    void aRetryWaitsForRetryAfterAndTheBacklogIsPaced() {
        HandMovedThread thread = new HandMovedThread();
        long startNanos = thread.nowNanos;
        List<Long> callSeconds = new ArrayList<>();
        Queue<Answer> answers = new ArrayDeque<>(
                List.of(slack.judge(429, "").waiting(Duration.ofSeconds(30).toNanos()), Answer.TAKEN, Answer.TAKEN));
        Calling calling = new Calling() {
            @Override
            public Runnable call(Message message, Consumer<Answer> answer) {
                callSeconds.add(Duration.ofNanos(thread.nowNanos - startNanos).toSeconds());
                answer.accept(answers.remove());
                return () -> {};
            }

            @Override
            public long pauseNanos() {
                return slack.pauseNanos();
            }
        };
        Alarm.Call webhook = new Alarm.Call.Webhook(URI.create("http://127.0.0.1/"));
        Alarm alarm = new Alarm("chat", Set.of(Kind.ENDPOINT_DOWN), webhook, Duration.ofSeconds(5), 3, 10, 10);
        Hook hook = new Hook(alarm, calling, thread, () -> thread.nowNanos, Backoff.USUAL, new Random(1));
        hook.onTransition(Transitions.down(1));
        hook.onTransition(Transitions.down(2));
        thread.move(SECONDS.toNanos(60));
        assertThat(callSeconds).containsExactly(0L, 30L, 31L);
    }

    @ParameterizedTest
    @CsvSource({
        "http://am:9093, http://am:9093/api/v2/alerts,",
        "http://am/, http://am/api/v2/alerts,",
        "https://ops/am, https://ops/am, https://ops/am/api/v2/alerts",
        "https://ops/a%20b/alerts/, https://ops/a%20b/alerts/, https://ops/a%20b/alerts/api/v2/alerts",
        "https://ops/am/api/v2/alerts, https://ops/am/api/v2/alerts,",
        "https://ops/hook?key=1, https://ops/hook?key=1,"
    })
    void anAlertmanagerPathIsTriedAsItIsAndThenAsAPrefix(URI configured, URI first, URI fallback) {
        AlertmanagerProtocol protocol = new AlertmanagerProtocol("lb-1", () -> Instant.EPOCH);
        assertThat(protocol.url(configured)).isEqualTo(first);
        assertThat(protocol.fallbackUrl(configured)).isEqualTo(fallback);
    }
}
