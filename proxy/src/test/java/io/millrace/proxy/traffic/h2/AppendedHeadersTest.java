package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** A head built from HTTP/2 headers equals the one that the HTTP/1.1 parser makes of the same bytes. */
class AppendedHeadersTest {

    private static final List<String> NAMES = List.of(
            "cookie",
            "cookie",
            "host",
            "content-length",
            "content_length",
            "x.forwarded.for",
            "x-forwarded-for",
            "x_a",
            "authorization",
            "proxy-authorization",
            "expect",
            "te",
            "http2-settings",
            "x-1",
            "accept");
    private static final List<String> VALUES = List.of(
            "", "a", "5", "a=1", "NTLM abc", "Basic a, Negotiate", "100-continue", "trailers", "a\tb", "\u00e4");

    @Test
    void appendedHeadersMeanWhatParsedOnesDo() {
        int complete = 0;
        RequestText text = new RequestText();
        for (int seed = 0; seed < 5000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            HeadRules rules = new HeadRules(4096, 100, 50, pick(List.of(HeadRules.UnderscoreNames.values()), random));
            text.begin(new RequestHead(rules), 2048, 40);
            text.field(RequestTextTest.line(":method", "POST"));
            text.field(RequestTextTest.line(":scheme", "https"));
            text.field(RequestTextTest.line(":path", "/p?q"));
            if (random.nextInt(4) > 0) {
                text.field(RequestTextTest.line(":authority", "a"));
            }
            for (int left = random.nextInt(6); left > 0; left--) {
                text.field(RequestTextTest.line(pick(NAMES, random), pick(VALUES, random)));
            }
            boolean endStream = random.nextBoolean();
            if (text.verdict(endStream) != RequestText.Verdict.SOUND) {
                continue;
            }
            text.complete(endStream, null);
            RequestHead built = text.takeHead();
            RequestHead parsed = new RequestHead(rules);
            parsed.feed(built.bytes(), 0, built.filled());
            assertThat(facts(built)).as("seed " + seed).isEqualTo(facts(parsed));
            complete += built.refusal() == null ? 1 : 0;
        }
        assertThat(complete).isGreaterThan(1000);
    }

    private static <T> T pick(List<T> choices, SplittableRandom random) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static List<Object> facts(RequestHead head) {
        if (head.advance() != Progress.COMPLETE) {
            return List.of(head.refusal());
        }
        List<Object> facts = new ArrayList<>(List.of(
                head.length(),
                head.framing(),
                head.contentLength(),
                head.connectionAuth(),
                head.expectContinue(),
                head.hostStart(),
                head.authorityEnd()));
        for (int i = 0; i < head.fieldCount(); i++) {
            facts.add(List.of(
                    head.nameStart(i),
                    head.nameEnd(i),
                    head.valueStart(i),
                    head.valueEnd(i),
                    head.kind(i),
                    head.dropped(i)));
        }
        return List.copyOf(facts);
    }
}
