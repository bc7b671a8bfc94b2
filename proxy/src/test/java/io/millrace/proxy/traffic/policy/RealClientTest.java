package io.millrace.proxy.traffic.policy;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.value.Cidr;
import io.millrace.proxy.testing.RequestHeads;
import io.millrace.proxy.traffic.client.Client;
import io.millrace.proxy.traffic.client.Networks;
import io.millrace.proxy.traffic.wire.HeaderName;
import io.millrace.proxy.traffic.wire.RequestHead;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RealClientTest {
    private static final InetSocketAddress PEER =
            new InetSocketAddress(Cidr.parse("10.0.0.1").network(), 4000);
    private static final Networks TRUSTED =
            new Networks(List.of(Cidr.parse("10.0.0.0/8"), Cidr.parse("fd00::/8")), List.of(), false);

    /** A bar separates header lines. */
    private static RequestHead request(String lines) {
        return RequestHeads.of(
                "GET /",
                "a",
                Stream.of(lines.split("\\|", -1))
                        .map(line -> "X-Forwarded-For: " + line)
                        .toArray(String[]::new));
    }

    private static String client(RequestHead head) {
        return new String(
                RealClient.behind(Client.of(PEER, PEER), head, TRUSTED).addressText(), US_ASCII);
    }

    @ParameterizedTest
    @CsvSource({
        "'198.51.100.9, 192.0.2.1', 192.0.2.1",
        "'198.51.100.9|192.0.2.1, 10.1.1.1||,fd00::1 ,', 192.0.2.1",
        "'192.0.2.1:9000', 192.0.2.1",
        "'[2001:DB8:0::1]:443', 2001:db8::1",
        "'[2001:db8::1]', 2001:db8::1",
        "'2001:db8::1:80', 2001:db8::1:80",
        "'192.0.2.1, ::ffff:10.2.2.2', 192.0.2.1",
        "'10.3.3.3, 10.2.2.2', 10.3.3.3",
        "'192.0.2.1, unknown, 10.2.2.2', 10.2.2.2",
        "'192.0.2.1, localhost', 10.0.0.1",
        "'192.0.2.1:x', 10.0.0.1",
        "'192.0.2', 10.0.0.1",
        "'1:2:3', 10.0.0.1",
        "'', 10.0.0.1"
    })
    void takesTheRightmostAddressThatIsNotTrusted(String lines, String expected) {
        assertThat(client(request(lines))).isEqualTo(expected);
    }

    @Test
    void ignoresHeaderEdits() {
        RequestHead head = request("192.0.2.1");
        HeaderName name = HeaderName.of("X-Forwarded-For");
        head.erase(head.find(name));
        head.add(name, "198.51.100.9");

        assertThat(client(head)).isEqualTo("192.0.2.1");
    }

    @Test
    void takesNoAddressFromAnotherErasedHeader() {
        RequestHead head = RequestHeads.of("GET /", "a", "X-Forwarded-For: 192.0.2.1", "X-Forwarded-Fox: 192.0.2.2");
        head.erase(head.find(HeaderName.of("X-Forwarded-Fox")));

        assertThat(client(head)).isEqualTo("192.0.2.1");
    }

    @Test
    void survivesGarbageAndNeverBelievesWhatAClientPrepends() {
        Random random = new Random(23);
        String alphabet = "10.:[],| \"f%";
        for (int round = 0; round < 1000; round++) {
            StringBuilder garbage = new StringBuilder();
            random.ints(random.nextInt(20), 0, alphabet.length()).forEach(i -> garbage.append(alphabet.charAt(i)));

            assertThat(client(request(garbage.toString()))).matches("[0-9a-f:.]+");
            assertThat(client(request(garbage + ", 192.0.2.1, 10.2.2.2"))).isEqualTo("192.0.2.1");
        }
    }

    @Test
    void readsTheFirstHeaderOfAReusedHead() {
        RequestHead head = request("198.51.100.9");
        byte[] next = "GET / HTTP/1.0\r\nX-Forwarded-For:192.0.2.1\r\n\r\n".getBytes(US_ASCII);
        head.reset();
        head.feed(next, 0, next.length);
        head.advance();

        assertThat(client(head)).isEqualTo("192.0.2.1");
    }

    @Test
    void followsAtMost64Hops() {
        assertThat(client(request("192.0.2.1" + ",10.2.2.2".repeat(64)))).isEqualTo("10.2.2.2");
    }
}
