package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.traffic.h2.RequestText.Verdict;
import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.millrace.proxy.traffic.wire.HeadRules;
import io.millrace.proxy.traffic.wire.HeadRules.UnderscoreNames;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RequestTextTest {

    private static final int MOST_BYTES = 4096;
    private static final int MOST_FIELDS = 10;
    private static final byte[] KEY = FieldOctets.ascii("S2V5IG9mIDE2IGJ5dGVzLg==");
    private static final String[] GET = {":method", "GET", ":scheme", "https", ":authority", "a", ":path", "/"};
    private static final String[] WEBSOCKET = {
        ":method", "CONNECT", ":protocol", "websocket", ":scheme", "https", ":authority", "a", ":path", "/chat"
    };

    private final RequestText text = new RequestText();

    private RequestHead completed;
    private String neverIndexedValue = "none";

    static DecodedHeader line(String name, String value) {
        DecodedHeader line = new DecodedHeader();
        line.inspect(
                (name + ": " + value + "\r\n").getBytes(StandardCharsets.ISO_8859_1), name.length(), value.length());
        return line;
    }

    private void feed(String... pairs) {
        for (int i = 0; i < pairs.length; i += 2) {
            DecodedHeader line = line(pairs[i], pairs[i + 1]);
            if (pairs[i + 1].equals(neverIndexedValue)) {
                line.markNeverIndexed();
            }
            text.field(line);
        }
    }

    private Verdict verdict(boolean endStream, String[] first, String... more) {
        completed = null;
        text.begin(
                new RequestHead(new HeadRules(1 << 16, 1 << 14, 100, UnderscoreNames.DROP)), MOST_BYTES, MOST_FIELDS);
        feed(first);
        feed(more);
        return text.verdict(endStream);
    }

    private Verdict verdictOf(String... pairs) {
        return verdict(true, pairs);
    }

    private Verdict get(String... more) {
        return verdict(true, GET, more);
    }

    private RequestHead head(boolean endStream) {
        if (completed == null) {
            text.complete(endStream, text.tunnel() ? KEY : null);
            completed = text.takeHead();
        }
        return completed;
    }

    private String written(boolean endStream) {
        RequestHead head = head(endStream);
        return new String(head.bytes(), 0, head.filled(), StandardCharsets.ISO_8859_1);
    }

    // ---- the text

    @Test
    void aRequestBecomesTheSameInTheWordsOfHttp1() {
        assertThat(get("accept", "*/*", "x-empty", "", "x-tab", "a\tb")).isEqualTo(Verdict.SOUND);
        assertThat(written(true))
                .isEqualTo("GET / HTTP/1.1\r\nhost: a\r\naccept: */*\r\nx-empty: \r\nx-tab: a\tb\r\n\r\n");
        assertThat(head(true).advance()).isEqualTo(Progress.COMPLETE);
    }

    @Test
    void theHostFieldStandsInForTheAuthority() {
        assertThat(verdictOf(":method", "GET", ":scheme", "http", ":path", "/", "host", "b:81"))
                .isEqualTo(Verdict.SOUND);
        assertThat(written(true)).isEqualTo("GET / HTTP/1.1\r\nhost: b:81\r\n\r\n");
    }

    @Test
    void theAuthorityIsWrittenOnceWhereTheHostFieldSaysTheSame() {
        assertThat(get("host", "A")).isEqualTo(Verdict.SOUND);
        assertThat(written(true)).isEqualTo("GET / HTTP/1.1\r\nhost: a\r\n\r\n");
    }

    @Test
    void withoutEitherTheParserIsToRefuseIt() {
        assertThat(verdictOf(":method", "GET", ":scheme", "http", ":path", "/")).isEqualTo(Verdict.SOUND);
        RequestHead head = head(true);
        assertThat(head.advance()).isEqualTo(Progress.REFUSED);
    }

    @Test
    void crumbsBecomeOneCookieBehindTheOtherFields() {
        assertThat(get("cookie", "a=1", "x-between", "y", "cookie", "b=2", "cookie", "c=3; d=4"))
                .isEqualTo(Verdict.SOUND);
        assertThat(written(true))
                .isEqualTo("GET / HTTP/1.1\r\nhost: a\r\nx-between: y\r\ncookie: a=1; b=2; c=3; d=4\r\n\r\n");
    }

    @Test
    void aBodyIsChunkedUnlessItsLengthIsSaid() {
        String[] post = {":method", "POST", ":scheme", "http", ":authority", "a", ":path", "/"};
        assertThat(verdict(false, post)).isEqualTo(Verdict.SOUND);
        assertThat(written(false)).endsWith("host: a\r\ntransfer-encoding: chunked\r\n\r\n");
        assertThat(verdict(false, post, "content-length", "7")).isEqualTo(Verdict.SOUND);
        assertThat(written(false)).endsWith("content-length: 7\r\n\r\n").doesNotContain("chunked");
        assertThat(verdict(true, post)).isEqualTo(Verdict.SOUND);
        assertThat(written(true)).doesNotContain("chunked", "content-length");
    }

    @Test
    void aWebSocketBecomesItsUpgradeWithAKeyOfOurOwn() {
        assertThat(verdict(false, WEBSOCKET, "sec-websocket-key", "forged", "sec-websocket-version", "13"))
                .isEqualTo(Verdict.SOUND);
        assertThat(text.tunnel()).isTrue();
        assertThat(written(false))
                .isEqualTo(
                        "GET /chat HTTP/1.1\r\nhost: a\r\nsec-websocket-version: 13\r\n"
                                + "connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-key: S2V5IG9mIDE2IGJ5dGVzLg==\r\n\r\n");
        assertThat(head(false).advance()).isEqualTo(Progress.COMPLETE);
    }

    @Test
    void nothingOfOneRequestIsLeftInTheNext() {
        assertThat(verdict(false, WEBSOCKET, "cookie", "a=1", "content-type", "application/grpc"))
                .isEqualTo(Verdict.SOUND);
        assertThat(get()).isEqualTo(Verdict.SOUND);
        assertThat(text.grpc()).isFalse();
        assertThat(text.tunnel()).isFalse();
        assertThat(written(true)).isEqualTo("GET / HTTP/1.1\r\nhost: a\r\n\r\n");
        assertThat(get("X", "1")).isEqualTo(Verdict.MALFORMED);
        assertThat(get("x", "v".repeat(MOST_BYTES))).isEqualTo(Verdict.TOO_LARGE);
        assertThat(get()).isEqualTo(Verdict.SOUND);
    }

    @Test
    void grpcIsKnownByItsContentType() {
        get("content-type", "application/grpc");
        assertThat(text.grpc()).isTrue();
        get("content-type", "Application/GRPC+proto");
        assertThat(text.grpc()).isTrue();
        get("content-type", "text/application/grpc");
        assertThat(text.grpc()).isFalse();
    }

    @Test
    void headIsKnownOfWhatIsRefusedToo() {
        String[] head = {":method", "HEAD", ":scheme", "http", ":authority", "a", ":path", "/"};
        assertThat(verdict(true, head, "x", "v".repeat(MOST_BYTES))).isEqualTo(Verdict.TOO_LARGE);
        assertThat(text.head()).isTrue();
        get();
        assertThat(text.head()).isFalse();
        assertThat(verdictOf("x", "y")).isEqualTo(Verdict.MALFORMED);
        assertThat(text.head()).isFalse();
    }

    // ---- what is malformed

    @ParameterizedTest
    @ValueSource(strings = {"connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade"})
    void fieldsAboutAConnectionAreMalformed(String name) {
        assertThat(get(name, "x")).isEqualTo(Verdict.MALFORMED);
    }

    @Test
    void teMaySayTrailersOnly() {
        assertThat(get("te", "trailers")).isEqualTo(Verdict.SOUND);
        assertThat(get("te", "Trailers")).isEqualTo(Verdict.SOUND);
        for (String other : new String[] {"", "gzip", "trailers, gzip", "trailers;q=1", "trailersx"}) {
            assertThat(get("te", other)).as(other).isEqualTo(Verdict.MALFORMED);
        }
    }

    @Test
    void ofAllOctetsOnlyThoseOfALowerCaseTokenMayStandInAName() {
        String token = "!#$%&'*+-.^_`|~0123456789abcdefghijklmnopqrstuvwxyz";
        for (char octet = 0; octet < 256; octet++) {
            boolean sound = token.indexOf(octet) >= 0;
            assertThat(get("a" + octet + "b", "1"))
                    .as("octet " + (int) octet)
                    .isEqualTo(sound ? Verdict.SOUND : Verdict.MALFORMED);
        }
        assertThat(get("", "1")).isEqualTo(Verdict.MALFORMED);
    }

    @Test
    void ofAllOctetsTheControlsMayNotStandInAValueNorSpacesAtItsEnds() {
        for (char octet = 0; octet < 256; octet++) {
            boolean sound = octet == '\t' || octet >= ' ' && octet != 0x7f;
            boolean atTheEnds = sound && octet != '\t' && octet != ' ';
            assertThat(get("x", "a" + octet + "b"))
                    .as("octet " + (int) octet)
                    .isEqualTo(sound ? Verdict.SOUND : Verdict.MALFORMED);
            for (String ends : new String[] {octet + "b", "a" + octet, "" + octet}) {
                assertThat(get("x", ends))
                        .as("octet " + (int) octet)
                        .isEqualTo(atTheEnds ? Verdict.SOUND : Verdict.MALFORMED);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {":method", ":scheme", ":authority", ":path"})
    void ofPseudoFieldsNoneMayBeRepeatedNorEmptyNorHoldWhatEndsAWord(String name) {
        assertThat(get(name, "/")).isEqualTo(Verdict.MALFORMED);
        for (char octet = 0; octet < 256; octet++) {
            String[] fields = GET.clone();
            for (int i = 0; i < fields.length; i += 2) {
                fields[i + 1] = fields[i].equals(name) ? fields[i + 1] + octet : fields[i + 1];
            }
            if (octet <= ' ' || octet >= 0x7f) {
                assertThat(verdictOf(fields)).as("octet " + (int) octet).isEqualTo(Verdict.MALFORMED);
            }
        }
        String[] empty = GET.clone();
        for (int i = 0; i < empty.length; i += 2) {
            empty[i + 1] = empty[i].equals(name) ? "" : empty[i + 1];
        }
        assertThat(verdictOf(empty)).isEqualTo(Verdict.MALFORMED);
    }

    @Test
    void pseudoFieldsComeBeforeTheOthersAndAreOfARequest() {
        assertThat(verdictOf(":method", "GET", ":scheme", "http", "x", "y", ":path", "/"))
                .isEqualTo(Verdict.MALFORMED);
        for (String name : new String[] {":status", ":other", ":", ":Method", ":method "}) {
            assertThat(verdict(true, new String[] {name, "200"}, GET)).as(name).isEqualTo(Verdict.MALFORMED);
        }
        assertThat(get(":protocol", "websocket")).isEqualTo(Verdict.MALFORMED);
    }

    @Test
    void theTargetIsAPathOrTheAsteriskOfOptions() {
        for (String path : new String[] {"*", "p", "http://a/", "?q", "#", "\\"}) {
            assertThat(verdictOf(":method", "GET", ":scheme", "http", ":authority", "a", ":path", path))
                    .as(path)
                    .isEqualTo(Verdict.MALFORMED);
        }
        assertThat(verdictOf(":method", "OPTIONS", ":scheme", "http", ":authority", "a", ":path", "*"))
                .isEqualTo(Verdict.SOUND);
        assertThat(verdictOf(":method", "options", ":scheme", "http", ":authority", "a", ":path", "*"))
                .isEqualTo(Verdict.MALFORMED);
    }

    @Test
    void everyPseudoFieldOfARequestIsNeeded() {
        assertThat(verdictOf()).isEqualTo(Verdict.MALFORMED);
        assertThat(verdictOf(":scheme", "http", ":authority", "a", ":path", "/"))
                .isEqualTo(Verdict.MALFORMED);
        assertThat(verdictOf(":method", "GET", ":authority", "a", ":path", "/")).isEqualTo(Verdict.MALFORMED);
        assertThat(verdictOf(":method", "GET", ":scheme", "http", ":authority", "a"))
                .isEqualTo(Verdict.MALFORMED);
        assertThat(verdictOf(":method", "GET", ":scheme", "ftp", ":authority", "a", ":path", "/"))
                .isEqualTo(Verdict.MALFORMED);
    }

    @Test
    void hostAndAuthorityMayNotDisagree() {
        assertThat(get("host", "b")).isEqualTo(Verdict.MALFORMED);
        assertThat(get("host", "a:80")).isEqualTo(Verdict.MALFORMED);
        assertThat(get("host", "")).isEqualTo(Verdict.MALFORMED);
        assertThat(get("host", "a", "host", "a")).isEqualTo(Verdict.MALFORMED);
    }

    @Test
    void connectIsForWebSocketOnly() {
        assertThat(verdictOf(":method", "CONNECT", ":authority", "a:1")).isEqualTo(Verdict.CONNECT);
        assertThat(verdictOf(":method", "CONNECT", ":authority", "a:1", ":path", "/"))
                .isEqualTo(Verdict.MALFORMED);
        assertThat(verdictOf(":method", "CONNECT")).isEqualTo(Verdict.MALFORMED);
        assertThat(verdict(true, WEBSOCKET)).isEqualTo(Verdict.CONNECT);
        assertThat(verdict(false, WEBSOCKET, "content-length", "0")).isEqualTo(Verdict.CONNECT);
        assertThat(verdictOf(":method", "CONNECT", ":protocol", "websocket")).isEqualTo(Verdict.MALFORMED);
        String[] other = WEBSOCKET.clone();
        other[3] = "connect-udp";
        assertThat(verdict(false, other)).isEqualTo(Verdict.CONNECT);
    }

    // ---- limits

    @Test
    void theListIsCountedWithThirtyTwoBytesForEachField() {
        int pseudo = 4 * 32 + ":methodGET:schemehttps:authoritya:path/".length();
        int room = MOST_BYTES - pseudo - 32 - 1;
        assertThat(get("x", "v".repeat(room))).isEqualTo(Verdict.SOUND);
        assertThat(get("x", "v".repeat(room + 1))).isEqualTo(Verdict.TOO_LARGE);
    }

    @Test
    void allCrumbsCountAsOneField() {
        assertThat(verdict(true, GET, repeated("cookie", MOST_FIELDS))).isEqualTo(Verdict.SOUND);
        assertThat(verdict(true, GET, repeated("cookie", MOST_FIELDS + 2))).isEqualTo(Verdict.SOUND);
        assertThat(verdict(true, GET, repeated("cookie", MOST_BYTES / 32))).isEqualTo(Verdict.TOO_LARGE);
        assertThat(verdict(true, GET, repeated("x", MOST_FIELDS))).isEqualTo(Verdict.SOUND);
        assertThat(verdict(true, GET, repeated("x", MOST_FIELDS + 1))).isEqualTo(Verdict.TOO_LARGE);
    }

    private static String[] repeated(String name, int times) {
        String[] pairs = new String[2 * times];
        for (int i = 0; i < times; i++) {
            pairs[2 * i] = name;
            pairs[2 * i + 1] = "v";
        }
        return pairs;
    }

    /** Whatever the octets, what is found sound has one line for each field and no other. */
    @RepeatedTest(20)
    void whatIsSoundIsReadInOneWayOnly(RepetitionInfo repetition) {
        SplittableRandom random = new SplittableRandom(repetition.getCurrentRepetition());
        for (int round = 0; round < 500; round++) {
            String name = noise(random, "ab-:\r\n \tX\0_", 1, 4);
            String value = noise(random, "ab:\r\n \t\0\u00e4,;=", 0, 6);
            boolean ends = random.nextBoolean();
            if (verdict(ends, GET, name, value) != Verdict.SOUND || name.equals("host") || name.equals("cookie")) {
                continue;
            }
            String end = ends ? "\r\n\r\n" : "\r\ntransfer-encoding: chunked\r\n\r\n";
            assertThat(written(ends))
                    .as("seed " + repetition.getCurrentRepetition())
                    .isEqualTo("GET / HTTP/1.1\r\nhost: a\r\n" + name + ": " + value + end);
            assertThat(name + value).doesNotContain("\r", "\n", "\0", "X");
        }
    }

    private static String noise(SplittableRandom random, String of, int least, int most) {
        StringBuilder noise = new StringBuilder();
        for (int left = random.nextInt(least, most + 1); left > 0; left--) {
            noise.append(of.charAt(random.nextInt(of.length())));
        }
        return noise.toString();
    }

    @ParameterizedTest
    @CsvSource({"/, ''", "a, a", "key, key", "b=1, b=1; c=2", "c=2, b=1; c=2"})
    void onlyANeverIndexedHeaderKeepsThatMark(String sent, String marked) {
        neverIndexedValue = sent;
        get("cookie", "b=1", "x-key", "key", "cookie", "c=2");
        assertThat(head(true).advance()).isEqualTo(Progress.COMPLETE);
        RequestHead copy = head(true).copy();

        assertThat(copy.pathNeverIndexed()).isEqualTo(sent.equals("/"));
        assertThat(IntStream.range(0, copy.fieldCount())
                        .filter(copy::neverIndexed)
                        .mapToObj(copy::value)
                        .collect(Collectors.joining()))
                .isEqualTo(marked);
    }
}
