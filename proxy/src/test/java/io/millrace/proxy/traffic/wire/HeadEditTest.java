package io.millrace.proxy.traffic.wire;

import static org.assertj.core.api.Assertions.assertThat;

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
}
