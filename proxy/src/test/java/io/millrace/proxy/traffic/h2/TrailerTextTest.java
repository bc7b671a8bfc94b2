package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.millrace.proxy.traffic.wire.TrailerRule;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TrailerTextTest {

    private static final int MOST_BYTES = 1000;
    private static final int MOST_FIELDS = 5;

    private TrailerText text = new TrailerText(TrailerRule.OF_REQUEST);

    private boolean sound(String... pairs) {
        text.begin(MOST_BYTES, MOST_FIELDS);
        for (int i = 0; i < pairs.length; i += 2) {
            text.field(RequestTextTest.line(pairs[i], pairs[i + 1]));
        }
        return text.end();
    }

    private String lines() {
        byte[] lines = text.linesOrNull();
        return lines == null ? "" : new String(lines, 0, text.length(), StandardCharsets.ISO_8859_1);
    }

    @Test
    void fieldsBecomeLinesInTheirOrder() {
        assertThat(sound("grpc-status", "0", "x-sum", "a: b", "grpc-status", "1"))
                .isTrue();
        assertThat(lines()).isEqualTo("grpc-status: 0\r\nx-sum: a: b\r\ngrpc-status: 1\r\n");
    }

    @Test
    void noFieldsAreNoTrailers() {
        assertThat(sound()).isTrue();
        assertThat(text.linesOrNull()).isNull();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "content-length",
                "transfer-encoding",
                "host",
                "te",
                "connection",
                "upgrade",
                "expect",
                "x-forwarded-for",
                "x_forwarded_for",
                "x-real-ip",
                "x_original_url",
                "client-cert"
            })
    void whatFramesRoutesOrIsSetByTheProxyIsLeftOut(String name) {
        assertThat(sound("x-a", "1", name, "5", "x-b", "2")).isTrue();
        assertThat(lines()).isEqualTo("x-a: 1\r\nx-b: 2\r\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"content-length", "transfer-encoding", "te", "connection", "upgrade"})
    void whatFramesAnAnswerOrConcernsItsConnectionIsLeftOut(String name) {
        text = new TrailerText(TrailerRule.OF_ANSWER);
        whatFramesRoutesOrIsSetByTheProxyIsLeftOut(name);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"x-request-id", "traceparent", "tracestate", "forwarded", "x-forwarded-for", "x_request_id"})
    void allElseOfAnAnswerIsItsBackendsOwn(String name) {
        text = new TrailerText(TrailerRule.OF_ANSWER);
        assertThat(sound(name, "5")).isTrue();
        assertThat(lines()).isEqualTo(name + ": 5\r\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {":status", ":path", ":", "X-Upper", "a b", "a:b", "a\r\nb", ""})
    void whatIsNoNameIsMalformed(String name) {
        assertThat(sound("x-a", "1", name, "1")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a\r\nb: c", "\r\n\r\n", "a\nb", "a\rb", "a\0", " a", "a ", "a\t"})
    void nothingThatEndsALineOrIsTrimmedMayStandInAValue(String value) {
        assertThat(sound("x-a", value)).isFalse();
    }

    @Test
    void whatIsBeyondTheLimitsIsMalformedAndTheNextIsReadAnew() {
        assertThat(sound("a", "1", "b", "1", "c", "1", "d", "1", "e", "1")).isTrue();
        assertThat(sound("a", "1", "b", "1", "c", "1", "d", "1", "e", "1", "f", "1"))
                .isFalse();
        assertThat(sound("a", "v".repeat(MOST_BYTES - 33))).isTrue();
        assertThat(sound("a", "v".repeat(MOST_BYTES - 32))).isFalse();
        assertThat(sound("a", "1")).isTrue();
        assertThat(lines()).isEqualTo("a: 1\r\n");
    }

    @Test
    void aNeverIndexedTrailerIsMarkedInHttp2AndPlainInHttp1() {
        DecodedHeader secret = RequestTextTest.line("b", "2");
        secret.markNeverIndexed();
        text.begin(MOST_BYTES, MOST_FIELDS);
        text.field(RequestTextTest.line("a", "1"));
        text.field(secret);
        assertThat(text.end()).isTrue();
        ByteBuf plain = Unpooled.buffer();
        ByteBuf encoded = Unpooled.buffer(0, TrailerText.bound(text.length()));

        TrailerText.writePlain(plain, text.linesOrNull(), text.length());
        TrailerText.encode(encoded, text.linesOrNull(), text.length());

        assertThat(plain.toString(StandardCharsets.ISO_8859_1)).isEqualTo("a: 1\r\nb: 2\r\n");
        // Two literals: RFC 7541 sections 6.2.2 and 6.2.3.
        assertThat(ByteBufUtil.hexDump(encoded)).isEqualTo("0001610131" + "1001620132");
    }

    @Test
    void onlyTheTabAfterANameIsAMark() {
        byte[] lines = FieldOctets.ascii("ab:\t1:\t2:\t3\r\nc:d\r\nef:\t4\r\n");
        ByteBuf plain = Unpooled.buffer().writeByte('>');

        TrailerText.writePlain(plain, lines, lines.length);

        assertThat(plain.toString(StandardCharsets.ISO_8859_1)).isEqualTo(">ab: 1:\t2:\t3\r\nc:d\r\nef: 4\r\n");
    }

    @Test
    void aValueIsAcceptedOnlyIfHttp1CanCarryIt() {
        for (char octet = 0; octet < 256; octet++) {
            assertThat(sound("a", "1" + octet + "2"))
                    .as("octet %d", (int) octet)
                    .isEqualTo(octet == '\t' || (octet >= ' ' && octet != 0x7f));
        }
    }
}
