package io.millrace.proxy.traffic.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.RequestHeads;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** A head with added headers parses to the same headers again, whatever bytes their values have. */
class HeadEditTest {

    private static final HeadRules RULES = new HeadRules(1 << 20, 1024, 1000, HeadRules.UnderscoreNames.ALLOW);

    private static RequestHead parse(byte[] bytes, int length) {
        RequestHead head = new RequestHead(RULES);
        System.arraycopy(bytes, 0, head.room(length), 0, length);
        head.fed(length);
        assertThat(head.advance()).isEqualTo(Progress.COMPLETE);
        return head;
    }

    @Test
    void noValueStartsANewLine() {
        SplittableRandom random = new SplittableRandom(3);
        byte[] start = "GET / HTTP/1.1\r\nHost: a\r\n\r\nbody".getBytes(StandardCharsets.US_ASCII);
        for (int round = 0; round < 200; round++) {
            RequestHead head = parse(start, start.length);
            int added = random.nextInt(40);
            for (int i = 0; i < added; i++) {
                byte[] value = new byte[random.nextInt(100)];
                random.nextBytes(value);
                head.add(HeaderName.of("X-" + i), value, 0, value.length);
            }
            RequestHead again = parse(head.bytes(), head.length());

            assertThat(again.length()).isEqualTo(head.length());
            assertThat(again.fieldCount()).isEqualTo(1 + added);
            for (int field = 0; field <= added; field++) {
                assertThat(again.value(field)).isEqualTo(head.value(field));
                assertThat(again.lineEnd(field)).isEqualTo(head.lineEnd(field));
            }
        }
    }

    @Test
    void aCopyKeepsARewrittenTargetAndHost() {
        RequestHead head = RequestHeads.of("GET /old?q", "a");
        assertThat(head.forwardedPath()).isEqualTo("/old");
        head.rewriteTarget(Reading.bytes("/new?q"), 4, 6);
        head.rewriteHost(Reading.bytes("b"), 1);
        head.rewriteHost(Reading.bytes("c d"), 3);

        RequestHead copy = head.copy();

        assertThat(copy.keepsRequestLine()).isFalse();
        assertThat(copy.forwardedPath()).isEqualTo("/new");
        assertThat(HeadText.forwardedLines(copy)).isEqualToIgnoringCase("Host: b\r\n");
        assertThat(HeadText.between(copy, copy.forwardedAuthorityStart(), copy.forwardedAuthorityEnd()))
                .isEqualTo("b");
        assertThat(RequestHead.isAuthority(Reading.bytes("b:1"))).isTrue();
        assertThat(RequestHead.isAuthority(Reading.bytes("c d"))).isFalse();
    }

    @Test
    void aBufferedBodyIsFramedOnlyByItsLength() {
        RequestHead head = RequestHeads.of("POST /", "a", "Transfer-Encoding: chunked", "Expect: 100-continue");
        RequestHead empty = head.copy();

        head.dropExpect();
        head.replaceChunked(5);
        empty.dropChunked();

        assertThat(head.keepsRequestLine()).isTrue();
        assertThat(head.framing()).isEqualTo(BodyFraming.LENGTH);
        assertThat(HeadText.forwardedLines(head)).isEqualToIgnoringCase("Host: a\r\nContent-Length: 5\r\n");
        assertThat(empty.framing()).isEqualTo(BodyFraming.NONE);
    }

    @Test
    void suppressesOnlyTheNamedHeader() {
        RequestHead head = RequestHeads.of("GET /", "a");
        assertThat(head.suppressesAny()).isFalse();

        head.suppress(FieldName.X_FORWARDED_FOR);

        assertThat(head.suppressesAny()).isTrue();
        assertThat(FieldName.values()).filteredOn(head::suppressed).containsExactly(FieldName.X_FORWARDED_FOR);
    }
}
