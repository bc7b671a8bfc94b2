package io.millrace.proxy.traffic.h3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.traffic.http.HttpWorker;
import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.millrace.proxy.traffic.wire.Progress;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.http3.DefaultHttp3Headers;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3Exception;
import io.netty.handler.codec.http3.Http3Headers;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QpackTest {
    private final NettyQpack netty;
    private final QpackDecoder decoder = new QpackDecoder(65_536);

    QpackTest() throws ReflectiveOperationException {
        netty = new NettyQpack();
    }

    @Test
    void aShortNeverIndexedValueIsNotRemembered() throws Http3Exception {
        QpackDecoder cookies = new QpackDecoder(1000);
        byte[] section = {0, 0, 0x75, 8, 'p', 'i', 'n', '=', '1', '2', '3', '4'};

        cookies.decode(section, line -> assertThat(line.neverIndexed()).isTrue());
        assertThat(cookies.heldBytes()).isZero();

        section[2] = 0x55;
        cookies.decode(section, line -> assertThat(line.neverIndexed()).isFalse());
        assertThat(cookies.heldBytes()).isPositive();
    }

    @Test
    void theStaticTableIsNettysButForTheSpacesThatNettyLacks() throws Exception {
        assertThat(QpackTable.SIZE).isEqualTo(99);
        for (int index = 0; index < QpackTable.SIZE; index++) {
            byte[] section =
                    index < 63 ? new byte[] {0, 0, (byte) (0xc0 | index)} : new byte[] {0, 0, -1, (byte) (index - 63)};
            String line = netty.decode(section).get(0);

            assertThat(decode(section))
                    .containsExactly(Set.of(52, 57, 58, 85).contains(index) ? line.replaceAll("; ?", "; ") : line);
        }
    }

    @Test
    void decodesWhatNettyEncodes() throws Exception {
        for (int seed = 0; seed < 300; seed++) {
            Http3Headers headers = headers(new Random(seed), 400);
            boolean neverIndexed = seed % 3 == 0;
            List<String> decoded = new ArrayList<>();

            decoder.decode(netty.encode(headers, neverIndexed), line -> {
                decoded.add(text(line));
                boolean indexed = IntStream.range(0, QpackTable.SIZE)
                        .mapToObj(QpackTable::get)
                        .anyMatch(line::equals);
                assertThat(line.neverIndexed()).isEqualTo(neverIndexed && !indexed);
            });

            assertThat(decoded).as("seed %d", seed).isEqualTo(lines(headers));
        }
    }

    @Test
    void aConnectionThatRepeatsLiteralsGetsWhatANewOneWould() throws Exception {
        Http3Headers headers = new DefaultHttp3Headers(false);
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            if (headers.size() > 60) {
                headers.clear();
            }
            byte[] section = netty.encode(headers.add(headers(random, seed % 3 == 0 ? 600 : 20)), seed % 7 < 2);
            List<String> expected = new ArrayList<>();
            List<String> decoded = new ArrayList<>();

            new QpackDecoder(65_536).decode(section, line -> expected.add(line.traits() + text(line)));
            decoder.decode(section, line -> decoded.add(line.traits() + text(line)));

            assertThat(decoded).as("seed %d", seed).isEqualTo(expected);
            assertThat(decoder.heldBytes()).isBetween(1, RecentLiterals.MAX_BYTES);
        }
    }

    @Test
    void agreesWithNettyOnDamagedSections() throws Exception {
        int accepted = 0;
        for (int seed = 0; seed < 2000; seed++) {
            Random random = new Random(seed);
            byte[] section = netty.encode(headers(random, 12), false);
            // The decoder remembers the intact literals.
            assertThat(decode(section)).isNotNull();
            int at = random.nextInt(2, section.length);
            section[at] = (byte) random.nextInt();
            section = seed % 4 == 0 ? Arrays.copyOf(section, at + 1) : section;

            List<String> ours = decode(section);

            assertThat(String.valueOf(ours).replace("; ", ";"))
                    .as("seed %d", seed)
                    .isEqualTo(String.valueOf(netty.decode(section)).replace("; ", ";"));
            accepted += ours == null ? 0 : 1;
        }
        assertThat(accepted).isBetween(200, 1800);
    }

    @ParameterizedTest
    @CsvSource({
        "''",
        "00",
        "0100",
        "0080",
        "000080",
        "000010",
        "00004000",
        "00000000",
        "0000ff24",
        "0000507fffffffff7f",
        "00005081ff"
    })
    void refusesTruncationDynamicEntriesAndInvalidLiterals(String hex) {
        assertThat(decode(HexFormat.of().parseHex(hex))).isNull();
    }

    @Test
    void limitsTheDecodedSize() throws Exception {
        byte[] twoGets = HexFormat.of().parseHex("0000d1d1");
        new QpackDecoder(84).decode(twoGets, line -> {});

        assertThatThrownBy(() -> new QpackDecoder(83).decode(twoGets, line -> {}))
                .isInstanceOfSatisfying(
                        Http3Exception.class,
                        e -> assertThat(e.errorCode()).isEqualTo(Http3ErrorCode.H3_EXCESSIVE_LOAD));
    }

    @Test
    void nettyDecodesHeadsAndTrailers() throws Exception {
        for (int status = 100; status < 600; status++) {
            Random random = new Random(status);
            Http3Headers headers = headers(random, 400);
            StringBuilder trailers = new StringBuilder();
            for (Map.Entry<CharSequence, CharSequence> header : headers) {
                String name = header.getKey().toString().toUpperCase(Locale.ROOT);
                trailers.append(name).append(":\t ").append(header.getValue()).append(" \r\n");
            }
            byte[] bytes = trailers.toString().getBytes(StandardCharsets.ISO_8859_1);
            ResponseHead head = head(bytes);
            head.markNeverIndexed(random.nextInt(head.fieldCount()));
            List<String> expected = lines(headers);

            assertThat(netty.decode(ByteBufUtil.getBytes(QpackEncoder.encodeTrailers(bytes, bytes.length))))
                    .as("seed %d", status)
                    .isEqualTo(expected);
            expected.add(0, ":status: " + status);
            assertThat(netty.decode(ByteBufUtil.getBytes(QpackEncoder.encodeHead(status, head))))
                    .as("seed %d", status)
                    .isEqualTo(expected);
        }
    }

    @Test
    void usesTheStaticTableAndKeepsNeverIndexed() {
        ResponseHead head = head("Vary: origin\r\nAge: 1\r\nAge: 0\r\nX: y\r\n".getBytes(StandardCharsets.US_ASCII));
        head.markNeverIndexed(3);
        head.markNeverIndexed(4);

        assertThat(ByteBufUtil.hexDump(QpackEncoder.encodeHead(200, head)))
                .isEqualTo("0000" + "d9" + "fc" + "520131" + "720130" + "31780179");
    }

    @Test
    void aTrailerStaysNeverIndexed() {
        byte[] lines = "x:\ty\r\nx: y\r\n".getBytes(StandardCharsets.US_ASCII);

        assertThat(ByteBufUtil.hexDump(QpackEncoder.encodeTrailers(lines, lines.length)))
                .isEqualTo("0000" + "31780179" + "21780179");
    }

    /** Its first header is dropped. */
    private static ResponseHead head(byte[] lines) {
        ResponseHead head = new ResponseHead(HttpWorker.responseRules());
        byte[] start = "HTTP/1.1 200 OK\r\nConnection: close\r\n".getBytes(StandardCharsets.US_ASCII);
        head.feed(start, 0, start.length);
        head.feed(lines, 0, lines.length);
        head.feed(new byte[] {'\r', '\n'}, 0, 2);
        assertThat(head.advance()).isEqualTo(Progress.COMPLETE);
        return head;
    }

    private static Http3Headers headers(Random random, int longest) {
        Http3Headers headers = new DefaultHttp3Headers(false);
        for (int left = random.nextInt(1, 8); left > 0; left--) {
            String[] entry =
                    text(QpackTable.get(random.nextInt(QpackTable.SIZE))).split(": ", 2);
            boolean own = entry[0].startsWith(":") || entry[0].equals("content-length") || random.nextInt(4) == 0;
            String name = own ? "x" + word(random, longest / 2, 'a', 'z') : entry[0];
            String value =
                    random.nextBoolean() ? entry[1] : word(random, longest, '!', '~') + word(random, 2, 0x80, 0xff);
            headers.add(AsciiString.of(name), AsciiString.of(value));
        }
        return headers;
    }

    private static String word(Random random, int longest, int first, int last) {
        int[] characters = random.ints(random.nextInt(longest), first, last + 1).toArray();
        return new String(characters, 0, characters.length);
    }

    private static List<String> lines(Http3Headers headers) {
        List<String> lines = new ArrayList<>();
        headers.forEach(header -> lines.add(header.getKey() + ": " + header.getValue()));
        return lines;
    }

    /** The lines, or null if the section is refused. */
    private List<String> decode(byte[] section) {
        List<String> lines = new ArrayList<>();
        try {
            decoder.decode(section, line -> lines.add(text(line)));
            return lines;
        } catch (Http3Exception e) {
            assertThat(e.errorCode()).isEqualTo(Http3ErrorCode.QPACK_DECOMPRESSION_FAILED);
            return null;
        }
    }

    private static String text(DecodedHeader line) {
        return new String(line.bytes(), line.start(), line.length() - 2, StandardCharsets.ISO_8859_1);
    }
}
