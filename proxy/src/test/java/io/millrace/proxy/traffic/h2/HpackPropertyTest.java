package io.millrace.proxy.traffic.h2;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.traffic.wire.DecodedHeader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Compares the HPACK decoder with Netty's on seeded random blocks, valid and damaged. */
class HpackPropertyTest {

    private static final int SEEDS = Integer.getInteger("millrace.test.hpackSeeds", 150);
    private static final int LIST_BYTES = 1 << 20;
    private static final List<String> REJECTED = List.of("rejected");
    private static final String BASE64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_+/=; ";
    private static final List<String> NAMES = List.of(":path", "cookie", "authorization", "host", "x-a", "x_b", "te");

    static String text(DecodedHeader line) {
        return name(line) + "=" + value(line);
    }

    private static String name(DecodedHeader line) {
        return new String(line.bytes(), line.start(), line.nameLength(), ISO_8859_1);
    }

    private static String value(DecodedHeader line) {
        return new String(line.bytes(), line.valueStart(), line.valueLength(), ISO_8859_1);
    }

    /** Both decoders on one connection. */
    private static final class Decoders {
        private final FieldDecoder ours = new FieldDecoder(LIST_BYTES);
        private final List<String> fromNetty = new ArrayList<>();
        private final DefaultHttp2HeadersDecoder netty = new DefaultHttp2HeadersDecoder(false, false, LIST_BYTES) {
            @Override
            protected Http2Headers newHeaders() {
                return new DefaultHttp2Headers(false) {
                    @Override
                    public Http2Headers add(CharSequence name, CharSequence value) {
                        fromNetty.add(name + "=" + value);
                        return this;
                    }
                };
            }
        };

        /** Returns whether both accept the block. */
        boolean agreeOn(byte[] block, int seed) {
            List<String> expected = byNetty(block);
            assertThat(byOurs(block))
                    .as(() -> "seed " + seed + ", block " + ByteBufUtil.hexDump(block))
                    .isEqualTo(expected);
            assertThat(ours.heldBytes()).isLessThanOrEqualTo(12 * 1024);
            return !expected.equals(REJECTED);
        }

        private List<String> byNetty(byte[] block) {
            fromNetty.clear();
            try {
                netty.decodeHeaders(1, Unpooled.wrappedBuffer(block));
                return List.copyOf(fromNetty);
            } catch (Http2Exception e) {
                return REJECTED;
            }
        }

        private List<String> byOurs(byte[] block) {
            List<String> fields = new ArrayList<>();
            try {
                ours.decode(Unpooled.wrappedBuffer(block), line -> {
                    DecodedHeader fresh = RequestTextTest.line(name(line), value(line));
                    if (line.neverIndexed()) {
                        fresh.markNeverIndexed();
                    }
                    assertThat(line.traits()).isEqualTo(fresh.traits());
                    assertThat(Arrays.copyOfRange(line.bytes(), line.start(), line.start() + line.length()))
                            .isEqualTo(fresh.bytes());
                    fields.add(text(line));
                });
                return List.copyOf(fields);
            } catch (Http2Error e) {
                assertThat(e.code()).isEqualTo(ErrorCode.COMPRESSION_ERROR);
                return REJECTED;
            }
        }
    }

    /** Netty's encoder, with headers that often repeat. */
    private static final class Client {
        private final SplittableRandom random;
        private final DefaultHttp2HeadersEncoder encoder;
        private final List<AsciiString[]> sent = new ArrayList<>();
        private final int longest;

        Client(SplittableRandom random) {
            this.random = random;
            this.longest = new int[] {3, 40, 700, 5000}[random.nextInt(4)];
            int huffmanThreshold = random.nextInt(4) == 0 ? 512 : 0;
            this.encoder =
                    new DefaultHttp2HeadersEncoder((name, value) -> random.nextInt(8) == 0, true, 64, huffmanThreshold);
        }

        byte[] block() throws Http2Exception {
            if (random.nextInt(12) == 0) {
                encoder.maxHeaderTableSize(random.nextBoolean() ? 4096 : random.nextInt(4097));
            }
            Http2Headers headers = new DefaultHttp2Headers(false);
            for (int left = random.nextInt(1, 16); left > 0; left--) {
                if (sent.isEmpty() || random.nextBoolean()) {
                    AsciiString name = random.nextBoolean()
                            ? AsciiString.of(NAMES.get(random.nextInt(NAMES.size())))
                            : noise(1 + random.nextInt(20));
                    sent.add(new AsciiString[] {name, noise(random.nextInt(1 + random.nextInt(longest)))});
                }
                AsciiString[] header = sent.get(sent.size() - 1 - random.nextInt(1 + random.nextInt(sent.size())));
                headers.add(header[0], header[1]);
            }
            ByteBuf out = Unpooled.buffer();
            encoder.encodeHeaders(1, headers, out);
            return ByteBufUtil.getBytes(out);
        }

        /** Netty uses Huffman only where it is shorter, so long codes are mixed in among short ones. */
        private AsciiString noise(int length) {
            byte[] bytes = new byte[length];
            int oneIn = random.nextBoolean() ? 20 : 10_000;
            for (int i = 0; i < length; i++) {
                bytes[i] = (byte)
                        (random.nextInt(oneIn) == 0
                                ? random.nextInt(256)
                                : BASE64.charAt(random.nextInt(BASE64.length())));
            }
            return new AsciiString(bytes);
        }
    }

    @Test
    void validBlocksDecodeAlike() throws Http2Exception {
        for (int seed = 0; seed < SEEDS; seed++) {
            Client client = new Client(new SplittableRandom(seed));
            Decoders decoders = new Decoders();
            for (int block = 0; block < 25; block++) {
                assertThat(decoders.agreeOn(client.block(), seed)).isTrue();
            }
        }
    }

    @Test
    void damagedBlocksAreDecodedOrRejectedAlike() throws Http2Exception {
        int accepted = 0;
        for (int seed = 0; seed < 8 * SEEDS; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Client client = new Client(random);
            Decoders decoders = new Decoders();
            decoders.agreeOn(client.block(), seed);
            for (int block = 0; block < 10 && decoders.agreeOn(damage(client.block(), random), seed); block++) {
                accepted++;
            }
        }
        assertThat(accepted).isGreaterThan(SEEDS);
    }

    private static byte[] damage(byte[] block, SplittableRandom random) {
        int at = random.nextInt(block.length);
        switch (random.nextInt(4)) {
            case 0 -> block[at] = (byte) (block[at] ^ (1 << random.nextInt(8)));
            case 1 -> block[at] = (byte) random.nextInt(256);
            case 2 -> Arrays.fill(block, at, Math.min(block.length, at + random.nextInt(1, 12)), (byte) 0xff);
            default -> {
                return Arrays.copyOf(block, at);
            }
        }
        return block;
    }

    @Test
    void randomHuffmanStringsAreDecodedOrRejectedAlike() {
        int accepted = 0;
        for (int seed = 0; seed < 100 * SEEDS; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            byte[] block = new byte[2 + random.nextInt(40)];
            random.nextBytes(block);
            for (int i = 0; i < block.length; i++) {
                block[i] = random.nextInt(4) == 0 ? (byte) 0xff : block[i];
            }
            block[0] = StaticNames.PATH;
            block[1] = (byte) (0x80 | (block.length - 2));
            accepted += new Decoders().agreeOn(block, seed) ? 1 : 0;
        }
        assertThat(accepted).isGreaterThan(10 * SEEDS);
    }

    @Test
    void everyIndexAndPaddedIntegerDecodesAlike() {
        for (int index = 0; index < 127; index++) {
            boolean accepted = new Decoders().agreeOn(new byte[] {(byte) (0x80 | index)}, index);
            assertThat(accepted).isEqualTo(index >= 1 && index <= 61);
        }
        for (int zeros = 0; zeros < 12; zeros++) {
            for (String last : List.of("00", "01", "07", "08", "7f")) {
                new Decoders().agreeOn(ByteBufUtil.decodeHexDump("0f" + "80".repeat(zeros) + last + "00"), zeros);
            }
        }
    }

    @Test
    void theShortestCodesFitTheBound() {
        for (int length = 0; length < 100; length += 5) {
            byte[] zeros = new byte[length + Huffman.INPUT_SLACK_BYTES];
            byte[] out = new byte[Huffman.bound(length)];
            assertThat(Huffman.decode(zeros, 0, length, out, 0)).isEqualTo(length * 8 / 5);
        }
    }

    @Test
    void aBombIsStoppedAtTheListLimit() {
        ByteBuf block =
                Unpooled.buffer().writeBytes(new byte[] {0x40, 1, 'x', 100}).writeZero(100);
        for (int i = 0; i < 1000; i++) {
            block.writeByte(0x80 | 62);
        }
        List<String> fields = new ArrayList<>();
        assertThatThrownBy(() -> new FieldDecoder(3 * 133).decode(block, line -> fields.add(text(line))))
                .isInstanceOfSatisfying(
                        Http2Error.class, e -> assertThat(e.floodOrNull()).isEqualTo(Flood.FIELDS));
        assertThat(fields).hasSize(3);
    }
}
