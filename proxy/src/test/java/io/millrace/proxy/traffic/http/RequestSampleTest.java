package io.millrace.proxy.traffic.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.millrace.proxy.traffic.http.RequestSample.SampledRequest;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class RequestSampleTest {
    private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

    private final HttpCounters listener = new HttpCounters();

    private static RequestHead head(String target) {
        byte[] text =
                ("POST " + target + " HTTP/1.1\r\nHost: a.example:80\r\nCookie: secret\r\n\r\n").getBytes(US_ASCII);
        RequestHead head = new RequestHead(new HeadRules(4096, 4096, 8, HeadRules.UnderscoreNames.ALLOW));
        System.arraycopy(text, 0, head.room(text.length), 0, text.length);
        head.fed(text.length);
        assertThat(head.advance()).isEqualTo(Progress.COMPLETE);
        return head;
    }

    @Test
    void keepsNoQueryHeaderOrPathParameter() {
        RequestSample sample = new RequestSample(new SplittableRandom(1));

        for (String target : List.of("/a?token=secret", "/a;jsessionid=secret", "/" + "b".repeat(1_000))) {
            sample.offer(listener, head(target), 0);
        }

        assertThat(sample.recent(0))
                .containsExactly(
                        new SampledRequest(listener, "POST", "a.example", "/a", false, 1),
                        new SampledRequest(listener, "POST", "a.example", "/a;", true, 1),
                        new SampledRequest(listener, "POST", "a.example", "/" + "b".repeat(240), true, 1));
    }

    @Test
    void earlyAndLateRequestsAreSampledAlike() {
        RequestHead early = head("/early");
        RequestHead late = head("/late");
        double sum = 0;
        for (int seed = 0; seed < 50; seed++) {
            RequestSample sample = new RequestSample(new SplittableRandom(seed));
            for (int request = 0; request < 10_000; request++) {
                sample.offer(listener, request < 3_000 ? early : late, request);
            }
            List<SampledRequest> recent = sample.recent(0);
            assertThat(recent).as("seed %d", seed).hasSize(RequestSample.SLOTS);
            sum += recent.stream()
                    .filter(request -> request.path().equals("/early"))
                    .mapToDouble(SampledRequest::weight)
                    .sum();
        }
        assertThat(sum / 50).isCloseTo(3_000, within(150.0));
    }

    @Test
    void forgetsOldRequests() {
        RequestSample sample = new RequestSample(new SplittableRandom(1));
        for (int minute = 0; minute < 3; minute++) {
            RequestHead head = head("/" + minute);
            for (int request = 0; request < 1_000; request++) {
                sample.offer(listener, head, minute * MINUTE);
            }
        }

        assertThat(sample.recent(2 * MINUTE)).extracting(SampledRequest::path).containsOnly("/1", "/2");
        assertThat(sample.recent(13 * MINUTE)).isEmpty();
    }
}
