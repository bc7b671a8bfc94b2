package io.millrace.healthcheck.fastcgi;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Seeded properties of the parser and the writer, against models that work on whole messages. */
class FastCgiWireTest {

    private static final int SEEDS = 400;

    /** What a parser has reported. */
    private static final class Heard implements FastCgiParser.Listener {
        final StringBuilder stdout = new StringBuilder();
        final StringBuilder stderr = new StringBuilder();
        final List<String> ends = new ArrayList<>();

        @Override
        public void onHead(byte[] statusLine, byte[] headers, int headersLength) {
            assertThat(stdout).isEmpty();
            stdout.append(new String(statusLine, ISO_8859_1)).append(new String(headers, 0, headersLength, ISO_8859_1));
        }

        @Override
        public void onBody(ByteBuf in, int bytes) {
            assertThat(ends).isEmpty();
            stdout.append(in.readCharSequence(bytes, ISO_8859_1));
        }

        @Override
        public void onStderr(ByteBuf in, int bytes) {
            stderr.append(in.toString(in.readerIndex(), bytes, ISO_8859_1));
        }

        @Override
        public void onEnd() {
            ends.add("end");
        }

        @Override
        public void onRefused() {
            ends.add("refused");
        }

        @Override
        public void onInvalid(String reason) {
            ends.add(reason);
        }

        List<String> all() {
            return List.of(stdout.toString(), stderr.toString(), ends.toString());
        }
    }

    private record Sample(ByteBuf records, String http, String stderr) {
        byte[] wire() {
            return ByteBufUtil.getBytes(records);
        }
    }

    private static Sample sample(Random random) {
        String eol = random.nextBoolean() ? "\r\n" : "\n";
        List<String> kept = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            kept.add(List.of("A", "Statu", "Status-X", "Set-Cookie").get(i) + ": " + "v".repeat(random.nextInt(300)));
        }
        String status = "200 OK";
        if (random.nextInt(3) == 0) {
            kept.add("LOCATION: /x");
            status = "302 Found";
        }
        List<String> sent = new ArrayList<>(kept);
        if (random.nextBoolean()) {
            status = random.nextInt(200, 600) + (random.nextBoolean() ? " Reason" : "");
            sent.add(random.nextInt(sent.size() + 1), (random.nextBoolean() ? "Status: " : "status:") + status);
        }
        if (random.nextInt(4) == 0) {
            sent.add(random.nextInt(sent.size() + 1), "Transfer-Encoding: chunked");
        }
        String body = text(random, random.nextInt(20) == 0 ? 70_000 : random.nextInt(200));
        String stdout = lines(sent, eol) + body;
        StringBuilder stderr = new StringBuilder();
        ByteBuf wire = Unpooled.buffer();
        for (int at = 0; at < stdout.length(); ) {
            if (random.nextInt(5) == 0) {
                String error = text(random, random.nextInt(20));
                stderr.append(error);
                record(wire, 7, error, random.nextInt(9));
            }
            int end = Math.min(stdout.length(), at + (random.nextInt(4) == 0 ? 65_535 : random.nextInt(1, 80)));
            record(wire, 6, stdout.substring(at, end), random.nextInt(256));
            at = end;
        }
        if (random.nextBoolean()) {
            record(wire, 6, "", 0);
        }
        record(wire, 3, text(random, 4) + "\0\0\0\0", 0);
        String http = "HTTP/1.1 " + status + "\r\n" + lines(kept, eol) + body;
        return new Sample(wire, http, stderr.toString());
    }

    private static String lines(List<String> lines, String eol) {
        return String.join("", lines.stream().map(line -> line + eol).toList()) + eol;
    }

    private static String text(Random random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return new String(bytes, ISO_8859_1);
    }

    private static ByteBuf record(ByteBuf wire, int type, String content, int padding) {
        wire.writeByte(1).writeByte(type).writeShort(1).writeShort(content.length());
        return wire.writeByte(padding)
                .writeByte(0)
                .writeBytes(content.getBytes(ISO_8859_1))
                .writeZero(padding);
    }

    private static Heard parse(byte[] wire, Random random) {
        Heard heard = new Heard();
        FastCgiParser parser = new FastCgiParser(heard);
        int longest = 1 << random.nextInt(wire.length > 10_000 ? 8 : 0, 17);
        for (int at = 0; at < wire.length; ) {
            int count = Math.min(wire.length - at, 1 + random.nextInt(longest));
            parser.read(Unpooled.wrappedBuffer(wire, at, count));
            at += count;
        }
        return heard;
    }

    @Test
    void anyRecordsInAnyPiecesGiveTheSameResponse() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            Sample sample = sample(random);
            assertThat(parse(sample.wire(), random).all())
                    .as("seed %d", seed)
                    .containsExactly(sample.http(), sample.stderr(), "[end]");
        }
    }

    @Test
    void aTruncatedResponseNeverEnds() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            Sample sample = sample(random);
            int missing = random.nextInt(1, random.nextBoolean() ? 17 : sample.wire().length);
            Heard heard = parse(Arrays.copyOf(sample.wire(), sample.wire().length - missing), random);
            assertThat(heard.ends).as("seed %d", seed).isEmpty();
            assertThat(sample.http()).as("seed %d", seed).startsWith(heard.stdout);
        }
    }

    @Test
    void damagedInputHasOneReadingAndAtMostOneEnd() {
        List<String> ends = new ArrayList<>();
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            byte[] wire = sample(random).wire();
            for (int i = random.nextInt(1, 6); i > 0; i--) {
                wire[random.nextInt(random.nextBoolean() ? 16 : wire.length)] = (byte) random.nextInt(256);
            }
            Heard heard = parse(wire, random);
            assertThat(heard.ends).as("seed %d", seed).hasSizeLessThan(2);
            assertThat(parse(wire, random).all()).as("seed %d", seed).isEqualTo(heard.all());
            ends.addAll(heard.ends);
        }
        assertThat(ends).contains("end", "not a FastCGI response");
    }

    @Test
    void theEndSaysWhatWentWrong() {
        assertThat(endOf("", 2)).isEqualTo("refused");
        assertThat(endOf("", 3)).isEqualTo("protocol status 3");
        assertThat(endOf("\r\n", 2)).isEqualTo("protocol status 2");
        assertThat(endOf("A: b\r\n", 0)).isEqualTo("incomplete headers");
        assertThat(endOf("Status: 101\r\n\r\n", 0)).isEqualTo("malformed Status header");
        assertThat(endOf("Status: 200\n".repeat(5000), 0)).isEqualTo("headers too large");
    }

    /** The output is sent twice. */
    private static String endOf(String stdout, int protocolStatus) {
        ByteBuf wire = record(record(Unpooled.buffer(), 6, stdout, 0), 6, stdout, 0);
        record(wire, 3, "\0\0\0\0" + (char) protocolStatus + "\0\0\0", 0);
        return String.join(",", parse(ByteBufUtil.getBytes(wire), new Random(1)).ends);
    }

    @Test
    void eachRecordOfARequestHasWholePairs() {
        for (int seed = 0; seed < SEEDS / 4; seed++) {
            Random random = new Random(seed);
            FastCgiParams params = new FastCgiParams(Set.of());
            Map<String, String> sent = new LinkedHashMap<>();
            for (int i = random.nextInt(12); i > 0; i--) {
                sent.put(
                        i + text(random, random.nextInt(200)),
                        text(random, random.nextInt(1 << random.nextInt(7, 16))));
            }
            sent.put("A", "x".repeat(random.nextBoolean() ? 65_529 : 127));
            sent.forEach(params::add);
            assertThat(params.oversized()).isFalse();
            assertThat(decode(params).equals(sent)).as("seed %d", seed).isTrue();
            params.add("B", "x".repeat(65_530));
            assertThat(params.oversized()).isTrue();
        }
    }

    @Test
    void headersBecomeParametersThatNoOtherHeaderCanForge() {
        FastCgiParams params = new FastCgiParams(Set.of("HTTP_X_FIXED"));
        params.addHead("""
                PUT /a HTTP/1.1\r
                Cookie: a=1\r
                X-User:  me \r
                X_User: root\r
                X.User: root\r
                Empty:\r
                cookie:b=2\r
                proxy: evil\r
                X-Fixed: 1\r
                PHP-VALUE: x\r
                Accept: a\r
                Accept: b\r
                Content-Length: 3\r
                Content_Length: 4\r
                Expect: 100-continue\r
                \r
                """.getBytes(ISO_8859_1));
        assertThat(decode(params))
                .isEqualTo(Map.of(
                        "REQUEST_METHOD", "PUT",
                        "HTTP_COOKIE", "a=1; b=2",
                        "HTTP_X_USER", "me",
                        "HTTP_EMPTY", "",
                        "HTTP_PHP_VALUE", "x",
                        "HTTP_ACCEPT", "a, b",
                        "CONTENT_LENGTH", "3"));
    }

    private static Map<String, String> decode(FastCgiParams params) {
        ByteBuf wire = Unpooled.buffer(params.maxRequestBytes(), params.maxRequestBytes());
        params.writeRequest(wire);
        assertThat(ByteBufUtil.hexDump(wire.readSlice(16))).isEqualTo("01010001000800000001000000000000");
        Map<String, String> pairs = new LinkedHashMap<>();
        int length;
        do {
            assertThat(wire.readInt()).isEqualTo(0x01040001);
            length = wire.readUnsignedShort();
            ByteBuf content = wire.skipBytes(2).readSlice(length);
            while (content.isReadable()) {
                int name = pairLength(content);
                int value = pairLength(content);
                assertThat(pairs.put(content.readString(name, ISO_8859_1), content.readString(value, ISO_8859_1)))
                        .isNull();
            }
        } while (length > 0);
        assertThat(wire.isReadable()).isFalse();
        return pairs;
    }

    private static int pairLength(ByteBuf content) {
        return content.getByte(content.readerIndex()) < 0 ? content.readInt() & Integer.MAX_VALUE : content.readByte();
    }
}
