package io.millrace.proxy.traffic.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.wire.Head;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What requests are searched for is tested by {@link RequestKeyTest}; here is what answers give, and what is hostile. */
class HeadPartTest {
    private static final HeadRules RULES = new HeadRules(65_536, 1_024, 100, HeadRules.UnderscoreNames.DROP);
    private static final byte[] SID = FieldLines.ascii("SID");

    private static <H extends Head> H read(H head, String text) {
        byte[] bytes = text.getBytes(US_ASCII);
        System.arraycopy(bytes, 0, head.room(bytes.length), 0, bytes.length);
        head.fed(bytes.length);
        assertThat(head.advance()).as(text).isEqualTo(Progress.COMPLETE);
        return head;
    }

    private static ResponseHead answer(String... lines) {
        return read(
                new ResponseHead(RULES),
                "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n" + String.join("\r\n", lines) + "\r\n\r\n");
    }

    private static RequestHead request(String cookies) {
        return read(new RequestHead(RULES), "GET / HTTP/1.1\r\nHost: a\r\nCookie: " + cookies + "\r\n\r\n");
    }

    private static String text(Head head, long part) {
        return part == HeadPart.MISSING
                ? null
                : new String(head.bytes(), HeadPart.start(part), HeadPart.end(part) - HeadPart.start(part), US_ASCII);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            nullValues = "none",
            value = {
                "Set-Cookie: SID=abc | abc",
                "set-COOKIE: SID=abc; Path=/; HttpOnly | abc",
                "Set-Cookie: SID=abc;Path=/ | abc",
                "Set-Cookie: SID = abc ; Path=/ | abc",
                "Set-Cookie: SID=a=b= | a=b=",
                "Set-Cookie: SID=\"a b\"; Path=/ | \"a b\"",
                "Set-Cookie: SID=; Max-Age=0 | none",
                "Set-Cookie: SID= ; Max-Age=0 | none",
                "Set-Cookie: SID | none",
                "Set-Cookie: SID; Path=/=x | none",
                "Set-Cookie: sid=abc | none",
                "Set-Cookie: SIDE=abc | none",
                "Set-Cookie: XSID=abc | none",
                "Set-Cookie: a=1; SID=abc | none",
                "Set-Cookie: =abc | none",
                "Set-Cookie: = | none",
                "Set-Cookie: | none",
                "Cookie: SID=abc | none",
            })
    void aCookieIsWhatClientsSendBackOfIt(String line, String value) {
        ResponseHead answer = answer(line);
        assertThat(text(answer, HeadPart.givenCookie(answer, 1, SID))).isEqualTo(value);
    }

    @Test
    void aHeaderThatConcernsTheConnectionAloneSaysNothingOfTheClient() {
        ResponseHead answer = answer("Connection: X-User", "X-User: eve");
        assertThat(HeadPart.header(answer, FieldLines.ascii("x-user"))).isEqualTo(HeadPart.MISSING);
    }

    @Test
    void aValueOfAnyLengthIsFoundBehindThousandsOfOthers() {
        String value = "v".repeat(30_000);
        String cookies = "a=1; ".repeat(5_000) + "SID=; SID; SID=" + value + "; SID=second";
        RequestHead head = request(cookies);
        assertThat(text(head, HeadPart.cookie(head, SID))).isEqualTo(value);
    }

    @Test
    void namesAndSignsWithoutEndHideNothingAndReadNothingBeyondTheField() {
        RequestHead head = request("=".repeat(20_000) + ";".repeat(20_000) + "SI");
        assertThat(HeadPart.cookie(head, SID)).isEqualTo(HeadPart.MISSING);
    }
}
