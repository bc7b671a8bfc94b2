package io.millrace.proxy.traffic.accesslog;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.value.LogFormat;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import io.millrace.proxy.traffic.accesslog.Ending.Phase;
import io.millrace.proxy.traffic.client.Client;
import java.net.InetSocketAddress;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

class LineFormatTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String REQUEST = "GET /a/b?q=1 HTTP/1.1\r\nHost: Example.org:81\r\nUser-Agent: cat/1\r\n"
            + "Cookie: secret=1\r\nAuthorization: Basic c2VjcmV0\r\nX-Request-ID: theirs\r\n\r\n";

    private static String line(String format, String request) {
        LineFormat lines = Records.format(format);
        return Records.line(lines, Records.complete(lines, request));
    }

    @Test
    void jsonHasEverythingInOneObject() throws Exception {
        JsonNode line = JSON.readTree(line("json", REQUEST));
        assertThat(line).isEqualTo(JSON.readTree("""
                {"time":"2026-11-23T15:04:05.107Z","listener":"web","protocol":"HTTP/1.1","client":"192.0.2.7","client_port":40123,
                "method":"GET","host":"Example.org","target":"/a/b?q=1","status":200,"bytes_in":10,"bytes_out":5000,"pool":"app",
                "zone":"east","tier":1,"endpoint":"10.0.0.9:8080","affinity":null,"retries":0,"ended":"--","failure":null,"request_ms":1.500,"queue_ms":0.250,
                "connect_ms":2.000,"response_ms":10.001,"data_ms":3.000,"total_ms":16.751,"tls_version":null,"request_id":"theirs",
                "user_agent":"cat/1","referer":null,"traceparent":null,"route":null,"reason":null,"real_client":"192.0.2.7","trial":null}"""));
    }

    @Test
    void theCommonFormatIsThatOfOtherServers() {
        assertThat(line("clf", REQUEST))
                .isEqualTo(
                        "192.0.2.7 - - [23/Nov/2026:15:04:05 +0000] \"GET /a/b?q=1 HTTP/1.1\" 200 5000 \"-\" \"cat/1\"\n");
    }

    @Test
    void theFormatOfHaproxyHasItsTimesAndItsLetters() {
        assertThat(line("haproxy", REQUEST))
                .isEqualTo(
                        "192.0.2.7:40123 [23/Nov/2026:15:04:05.107] web app/10.0.0.9:8080 1/0/2/10/16 200 5000 - - ----"
                                + " 0/0/0/0/0 0/0 \"GET /a/b?q=1 HTTP/1.1\"\n");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "%{path} %{header.USER-AGENT} 100%%|/a/b cat/1 100%",
                "[%{time_common}]|[23/Nov/2026:15:04:05 +0000]",
                "%{tls_cipher}%{server_name}|--",
                "%{method}%{method}|GETGET",
                "%{header.x-none}|-"
            })
    void aPatternSaysWhatItNames(String pattern, String line) {
        assertThat(line(pattern, REQUEST)).isEqualTo(line + "\n");
    }

    @Test
    void secretsAreThereOnlyByTheirName() {
        assertThat(line("json", REQUEST) + line("clf", REQUEST) + line("haproxy", REQUEST))
                .doesNotContain("secret", "c2VjcmV0");
        assertThat(line("%{header.cookie}", REQUEST)).isEqualTo("secret=1\n");
    }

    @Test
    void whatWasNotReachedIsNotThere() throws Exception {
        LineFormat format = Records.format("json");
        AccessRecord record = Records.begun(format, REQUEST);
        record.course.toldInstead(503);
        record.course.end(2_000_000);
        record.end(Ending.of(By.BACKEND, Phase.CONNECT), "unavailable");
        JsonNode line = JSON.readTree(Records.line(format, record));
        assertThat(line.get("status").asInt()).isEqualTo(503);
        assertThat(line.get("ended").asString()).isEqualTo("SC");
        assertThat(line.get("failure").asString()).isEqualTo("unavailable");
        for (String absent : new String[] {"pool", "endpoint", "queue_ms", "connect_ms", "response_ms", "data_ms"}) {
            assertThat(line.get(absent).isNull()).as(absent).isTrue();
        }
        LineFormat haproxy = Records.format("%{haproxy_times}");
        assertThat(Records.line(haproxy, record)).isEqualTo("1/-1/-1/-1/2\n");
    }

    @Test
    void aRetryForgetsTheTimesOfTheEndpointThatWasLeft() throws Exception {
        LineFormat format = Records.format("json");
        AccessRecord record = Records.begun(format, REQUEST);
        record.course.found(Records.ENDPOINT.tally(), 2_000_000);
        record.course.retried();
        record.course.connecting(Records.ENDPOINT.tally(), 5_000_000);
        record.course.found(Records.ENDPOINT.tally(), 6_000_000);
        record.course.answered(200, 6_000_000, 8_000_000);
        record.course.end(9_000_000);
        record.end(Ending.COMPLETE, null);
        JsonNode line = JSON.readTree(Records.line(format, record));
        assertThat(line.get("retries").asInt()).isEqualTo(1);
        assertThat(line.get("queue_ms").asDouble()).isEqualTo(3.5);
        assertThat(line.get("connect_ms").asDouble()).isEqualTo(1.0);
        assertThat(line.get("response_ms").asDouble()).isEqualTo(2.0);
    }

    @Test
    void anIdOfOwnMakingIsThatWhichWasSent() {
        LineFormat format = Records.format("%{request_id}");
        AccessRecord record = Records.begun(format, "GET / HTTP/1.1\r\nHost: a\r\nX-Request-ID: not-passed-on\r\n\r\n");
        record.course.end(2_000_000);
        record.end(Ending.COMPLETE, null);
        assertThat(Records.line(format, record)).isEqualTo("-\n");
        record.requestId(0x0123456789abcdefL, 1);
        assertThat(Records.line(format, record)).isEqualTo("0123456789abcdef0000000000000001\n");
    }

    @Test
    void aConnectionHasALineOfItsOwnForm() throws Exception {
        LineFormat format = new LineFormat(LogFormat.of("json", Protocol.TCP));
        AccessRecord record = new AccessRecord();
        Course course = new Course();
        course.begin(new Tally(), 0, 0);
        record.begin(Records.CLIENT, AccessRecord.Spoken.TCP, course);
        record.endpoint(Records.ENDPOINT, 0);
        record.course.connecting(Records.ENDPOINT.tally(), 0);
        record.course.found(Records.ENDPOINT.tally(), 1_000_000);
        record.course.end(3_000_000);
        record.end(Ending.COMPLETE, null);
        JsonNode line = JSON.readTree(Records.line(format, record));
        assertThat(line.has("method")).isFalse();
        assertThat(line.get("protocol").asString()).isEqualTo("tcp");
        LineFormat haproxy = new LineFormat(LogFormat.of("haproxy", Protocol.TCP));
        assertThat(Records.line(haproxy, record))
                .isEqualTo("192.0.2.7:40123 [23/Nov/2026:15:04:05.120] web -/10.0.0.9:8080 0/1/3 0 -- 0/0/0/0/0 0/0\n");
    }

    /** Whatever bytes a client sends, a line stays one line of ASCII, and JSON stays JSON of the same bytes. */
    @Test
    void noByteOfAClientEndsALineOrAValue() throws Exception {
        long seed = 20_261_123;
        SplittableRandom random = new SplittableRandom(seed);
        LineFormat json = Records.format("json");
        LineFormat clf = Records.format("clf");
        for (int round = 0; round < 2000; round++) {
            String value = hostile(random);
            String request = "GET / HTTP/1.1\r\nHost: a\r\nUser-Agent: " + value + "\r\n\r\n";
            String line = Records.line(json, Records.complete(json, request));
            assertThat(line).as("seed %d, round %d", seed, round).matches("[\\x20-\\x7e]+\n");
            assertThat(JSON.readTree(line).get("user_agent").asString("")).isEqualTo(value.strip());
            String common = Records.line(clf, Records.complete(clf, request));
            assertThat(common).as("seed %d, round %d", seed, round).matches("(?:[^\"]*\"){6}\n");
        }
    }

    /** Bytes that a field may hold: tab, what can be seen, and those from 0x80 on. */
    private static String hostile(SplittableRandom random) {
        StringBuilder text = new StringBuilder("x");
        int length = random.nextInt(20);
        for (int i = 0; i < length; i++) {
            int octet = random.nextInt(4) == 0 ? "\"\\\t%{".charAt(random.nextInt(5)) : random.nextInt(256);
            text.append(octet >= 0x20 && octet != 0x7f || octet == '\t' ? (char) octet : '\\');
        }
        return text.append('x').toString();
    }

    @Test
    void longTextsAreCutAndTheLineStillEnds() {
        String name = "x".repeat(9000);
        LineFormat format = Records.format("%{target}");
        assertThat(Records.line(format, Records.complete(format, "GET /" + name + " HTTP/1.1\r\nHost: a\r\n\r\n")))
                .isEqualTo("/" + name.substring(0, 2047) + "\n");
        LineFormat many = Records.format("%{header.a}".repeat(60));
        String a = "a: " + "\u00e9".repeat(3000) + "\r\n";
        String line = Records.line(many, Records.complete(many, "GET / HTTP/1.1\r\nHost: a\r\n" + a + "\r\n"));
        assertThat(line)
                .hasSizeGreaterThan(100_000)
                .hasSizeLessThan(LineBuffer.MAX_BYTES + 2)
                .endsWith("\n");
    }

    @Test
    void addressesOfIpv6StandAsTheyAre() {
        LineFormat format = Records.format("%{client}:%{client_port}");
        AccessRecord record = new AccessRecord();
        InetSocketAddress address = new InetSocketAddress("2001:db8::1", 5);
        Course course = new Course();
        course.begin(new Tally(), 0, 0);
        record.begin(Client.of(address, address), AccessRecord.Spoken.HTTP_2, course);
        record.course.end(0);
        record.end(Ending.COMPLETE, null);
        assertThat(Records.line(format, record)).isEqualTo("2001:db8::1:5\n");
    }
}
