package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.HeadRules.UnderscoreNames;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.Refusal;
import io.millrace.proxy.traffic.wire.ResponseHead;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ResponseTextTest {

    private static final int MOST_BYTES = 4096;
    private static final byte[] ACCEPT = FieldOctets.ascii("c2lnbmVk");

    private final ResponseText text = new ResponseText();
    private final ResponseHead head = new ResponseHead(new HeadRules(1 << 16, 1 << 14, 100, UnderscoreNames.ALLOW));

    private Refusal refusalOf(byte[] acceptOrNull, String... pairs) {
        head.reset();
        text.begin(head, MOST_BYTES, acceptOrNull);
        for (int i = 0; i < pairs.length; i += 2) {
            text.field(RequestTextTest.line(pairs[i], pairs[i + 1]));
        }
        return text.end();
    }

    private Refusal refusalOf(String... pairs) {
        return refusalOf(null, pairs);
    }

    private String written() {
        return new String(head.bytes(), 0, head.filled(), StandardCharsets.ISO_8859_1);
    }

    @Test
    void anAnswerBecomesTheSameInTheWordsOfHttp1() {
        assertThat(refusalOf(":status", "404", "x-a", "1", "set-cookie", "a", "set-cookie", "b", "x-empty", ""))
                .isNull();
        assertThat(written())
                .isEqualTo("HTTP/1.1 404 Not Found\r\nx-a: 1\r\nset-cookie: a\r\nset-cookie: b\r\nx-empty: \r\n\r\n");
        assertThat(head.advance()).isEqualTo(Progress.COMPLETE);
        assertThat(head.status()).isEqualTo(404);
    }

    @Test
    void anUnknownStatusHasNoReasonPhrase() {
        assertThat(refusalOf(":status", "299")).isNull();
        assertThat(written()).isEqualTo("HTTP/1.1 299 \r\n\r\n");
    }

    @Test
    void theAgreementToATunnelBecomesTheSwitchOfProtocols() {
        assertThat(refusalOf(ACCEPT, ":status", "200", "sec-websocket-protocol", "chat"))
                .isNull();
        assertThat(written())
                .isEqualTo("HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\n"
                        + "sec-websocket-accept: c2lnbmVk\r\nsec-websocket-protocol: chat\r\n\r\n");
        assertThat(head.advance()).isEqualTo(Progress.COMPLETE);
    }

    @Test
    void theRefusalOfATunnelIsAnAnswerLikeAnyOther() {
        assertThat(refusalOf(ACCEPT, ":status", "403")).isNull();
        assertThat(written()).isEqualTo("HTTP/1.1 403 Forbidden\r\n\r\n");
    }

    @Test
    void withoutATunnelAskedForNothingIsSwitched() {
        assertThat(refusalOf(":status", "101")).isEqualTo(Refusal.MALFORMED_HTTP2);
        assertThat(refusalOf(ACCEPT, ":status", "101")).isEqualTo(Refusal.MALFORMED_HTTP2);
        assertThat(refusalOf(":status", "200", "upgrade", "websocket")).isEqualTo(Refusal.MALFORMED_HTTP2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "2", "20", "2000", "20 ", " 20", "2\r\n", "2\n0", "20\0", "\t20", "+20 x"})
    void aStatusIsThreeVisibleOctets(String status) {
        assertThat(refusalOf(":status", status)).isEqualTo(Refusal.MALFORMED_HTTP2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"2x0", "abc", "099", "-20"})
    void whetherTheyAreAStatusIsForTheParser(String status) {
        assertThat(refusalOf(":status", status)).isNull();
        assertThat(head.advance()).isEqualTo(Progress.REFUSED);
    }

    @Test
    void theStatusComesFirstAndOnce() {
        assertThat(refusalOf()).isEqualTo(Refusal.MALFORMED_HTTP2);
        assertThat(refusalOf("x", "y", ":status", "200")).isEqualTo(Refusal.MALFORMED_HTTP2);
        assertThat(refusalOf(":status", "200", ":status", "200")).isEqualTo(Refusal.MALFORMED_HTTP2);
        assertThat(refusalOf(":status", "200", ":path", "/")).isEqualTo(Refusal.MALFORMED_HTTP2);
        assertThat(refusalOf(":method", "GET", ":status", "200")).isEqualTo(Refusal.MALFORMED_HTTP2);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade", "X", "a b", ""})
    void fieldsAboutAConnectionAndNamesThatAreNoneAreMalformed(String name) {
        assertThat(refusalOf(":status", "200", name, "x")).isEqualTo(Refusal.MALFORMED_HTTP2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a\r\nb: c", "a\nb", "a\rb", "a\0", " a", "a ", "\ta", "a\u007f"})
    void nothingThatEndsALineOrIsTrimmedMayStandInAValue(String value) {
        assertThat(refusalOf(":status", "200", "x", value)).isEqualTo(Refusal.MALFORMED_HTTP2);
    }

    @Test
    void aListBeyondTheLimitIsTooLargeAndTheNextIsReadAnew() {
        int room = MOST_BYTES - (32 + ":status200".length()) - 32 - 1;
        assertThat(refusalOf(":status", "200", "x", "v".repeat(room))).isNull();
        assertThat(refusalOf(":status", "200", "x", "v".repeat(room + 1))).isEqualTo(Refusal.HEAD_TOO_LARGE);
        assertThat(refusalOf(":status", "204")).isNull();
        assertThat(written()).isEqualTo("HTTP/1.1 204 No Content\r\n\r\n");
    }

    @Test
    void onlyA2xxStatusOpensATunnel() {
        assertThat(refusalOf(ACCEPT, ":status", "299")).isNull();
        assertThat(written()).startsWith("HTTP/1.1 101 ");

        assertThat(refusalOf(ACCEPT, ":status", "2x0")).isNull();
        assertThat(head.advance()).isEqualTo(Progress.REFUSED);
    }

    @Test
    void onlyANeverIndexedHeaderKeepsThatMark() {
        DecodedHeader secret = RequestTextTest.line("b", "2");
        secret.markNeverIndexed();
        text.begin(head, MOST_BYTES, null);
        text.field(RequestTextTest.line(":status", "200"));
        text.field(RequestTextTest.line("a", "1"));
        text.field(secret);

        assertThat(text.end()).isNull();
        assertThat(head.neverIndexed(0)).isFalse();
        assertThat(head.neverIndexed(1)).isTrue();
    }
}
