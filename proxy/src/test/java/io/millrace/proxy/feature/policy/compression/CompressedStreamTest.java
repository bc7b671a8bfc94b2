package io.millrace.proxy.feature.policy.compression;

import static io.millrace.proxy.traffic.policy.ContentCoding.BROTLI;
import static io.millrace.proxy.traffic.policy.ContentCoding.GZIP;
import static io.millrace.proxy.traffic.policy.ContentCoding.ZSTD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.github.luben.zstd.Zstd;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.traffic.policy.BodyTransform;
import io.millrace.proxy.traffic.policy.ContentCoding;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The formats of streams that share a worker's encoders, and the count of their memory. */
final class CompressedStreamTest {

    private static final int LIMIT_BYTES = ZstdStream.ENCODER_BYTES + BrotliStream.ENCODER_BYTES;

    private final List<Long> growth = new ArrayList<>();
    private final WorkerEncoders encoders =
            new WorkerEncoders(ByteBufAllocator.DEFAULT, () -> LIMIT_BYTES, growth::add);

    private final class Body {
        final ByteArrayOutputStream plain = new ByteArrayOutputStream();
        final ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        final BodyTransform stream;

        Body(ContentCoding coding, int level, long length) {
            stream = encoders.open(coding, level, length);
        }

        void write(byte[] bytes) {
            plain.writeBytes(bytes);
            ByteBuf in = ByteBufAllocator.DEFAULT.directBuffer().writeBytes(bytes);
            if (bytes.length % 3 == 1) {
                in = Unpooled.wrappedBuffer(in.writerIndex(bytes.length / 2), secondHalfOnHeap(bytes));
            }
            stream.write(in.writeByte(1), bytes.length, this::receive);
            assertThat(in.readableBytes()).isOne();
            in.release();
        }

        private static ByteBuf secondHalfOnHeap(byte[] bytes) {
            return Unpooled.buffer().writeBytes(bytes, bytes.length / 2, bytes.length - bytes.length / 2);
        }

        void receive(ByteBuf data) {
            compressed.writeBytes(ByteBufUtil.getBytes(data));
        }

        byte[] finish() {
            stream.finish(this::receive);
            stream.close();
            return compressed.toByteArray();
        }
    }

    @BeforeAll
    static void loadLibraries() {
        assertThat(EncoderLibraries.usable(List.of(ZSTD, BROTLI, GZIP))).containsExactly(ZSTD, BROTLI, GZIP);
    }

    @AfterEach
    void nothingLeaks() {
        encoders.close();
        assertThat(encoders.heldBytes()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void interleavedStreamsDecodeToTheirInputAndFlushesHoldNothingBack(ContentCoding coding) throws IOException {
        long seed = 23;
        SplittableRandom random = new SplittableRandom(seed);
        List<Body> bodies = new ArrayList<>();
        for (int step = 0; step < 300; step++) {
            if (bodies.size() < 3) {
                bodies.add(new Body(coding, random.nextInt(1, 10), random.nextBoolean() ? -1 : 100));
            }
            Body body = bodies.get(random.nextInt(bodies.size()));
            int action = random.nextInt(10);
            if (action < 6) {
                body.write(randomBytes(random));
            } else if (action < 8 && body.plain.size() > 0) {
                body.stream.flush(body::receive);
                assertThat(Decoders.first(body.plain.size(), coding, body.compressed.toByteArray()))
                        .as("seed %d, step %d", seed, step)
                        .isEqualTo(body.plain.toByteArray());
            } else if (action == 8) {
                assertThat(Decoders.all(coding, body.finish()))
                        .as("seed %d, step %d", seed, step)
                        .isEqualTo(body.plain.toByteArray());
                bodies.remove(body);
            } else {
                body.stream.close();
                bodies.remove(body);
            }
        }
        bodies.forEach(body -> body.stream.close());
    }

    private static byte[] randomBytes(SplittableRandom random) {
        byte[] bytes = new byte[random.nextInt(random.nextInt(12) == 0 ? 150_000 : 200)];
        int values = random.nextBoolean() ? 256 : 16;
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) random.nextInt(values);
        }
        return bytes;
    }

    @ParameterizedTest
    @EnumSource
    void aFlushWithoutInputSendsNothingAndAnEmptyBodyIsValid(ContentCoding coding) throws IOException {
        Body body = new Body(coding, 4, -1);
        body.stream.flush(body::receive);
        assertThat(body.compressed.size()).isZero();
        assertThat(body.finish()).isNotEmpty();
        assertThat(Decoders.all(coding, body.compressed.toByteArray())).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void theClientMayGoAwayDuringAWrite(ContentCoding coding) throws IOException {
        byte[] noise = new byte[300_000];
        new SplittableRandom(23).nextBytes(noise);
        BodyTransform stream = encoders.open(coding, 4, -1);
        stream.write(Unpooled.wrappedBuffer(noise), noise.length, data -> stream.close());

        Body next = new Body(coding, 4, -1);
        next.write(new byte[] {1, 2, 3});
        assertThat(Decoders.all(coding, next.finish())).containsExactly(1, 2, 3);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5001, WholeBodyGzip.MAX_BODY_BYTES, WholeBodyGzip.MAX_BODY_BYTES + 1})
    void libdeflateTakesWholeBodiesUpToItsLimitEvenIfTheyAreIncompressible(int size) throws IOException {
        assumeTrue(EncoderLibraries.hasLibdeflate(), "libdeflate is not installed");
        Body body = new Body(GZIP, 4, -1);
        body.stream.flush(body::receive);
        SplittableRandom random = new SplittableRandom(size);
        for (byte[] noise : List.of(new byte[size / 2], new byte[size - size / 2])) {
            random.nextBytes(noise);
            body.write(noise);
        }
        boolean whole = size <= WholeBodyGzip.MAX_BODY_BYTES;
        assertThat(body.stream.heldBytes()).isBetween(whole ? size : 0, whole ? WholeBodyGzip.MAX_BODY_BYTES : 0);
        assertThat(Decoders.all(GZIP, body.finish())).isEqualTo(body.plain.toByteArray());
        assertThat(encoders.heldBytes()).isEqualTo(whole ? WholeBodyGzip.COMPRESSOR_BYTES : 0);
    }

    @Test
    void libdeflatesCompressorsAreReusedCountedAndShed() throws IOException {
        assumeTrue(EncoderLibraries.hasLibdeflate(), "libdeflate is not installed");
        for (int round = 1; round <= 2; round++) {
            for (int level : List.of(1, 9, 1, 9)) {
                Body body = new Body(GZIP, level, 1000);
                body.write(new byte[1000]);
                assertThat(Decoders.all(GZIP, body.finish())).isEqualTo(new byte[1000]);
            }
            assertThat(growth).hasSize(2 * round).containsOnly((long) WholeBodyGzip.COMPRESSOR_BYTES);
            encoders.shed(HolderState.CACHED, encoders.heldBytes());
            assertThat(encoders.heldBytes()).isZero();
        }
    }

    @Test
    void interleavedZstdStreamsAreOneFrameEach() {
        List<Body> bodies = List.of(new Body(ZSTD, 4, -1), new Body(ZSTD, 9, -1));
        for (int turn = 0; turn < 6; turn++) {
            Body body = bodies.get(turn % 2);
            body.write(new byte[100_000]);
            body.stream.flush(body::receive);
        }
        for (Body body : bodies) {
            byte[] compressed = body.finish();
            assertThat(Zstd.findFrameCompressedSize(compressed)).isEqualTo(compressed.length);
        }
    }

    @Test
    void aWaitingStreamReportsItsOwnEncoder() {
        List<Integer> held = new ArrayList<>();
        for (ContentCoding coding : List.of(ZSTD, BROTLI, GZIP)) {
            Body body = new Body(coding, 4, -1);
            body.write(new byte[100]);
            body.stream.flush(body::receive);
            held.add(body.stream.heldBytes());
            body.stream.close();
        }
        assertThat(held).containsExactly(ZstdStream.ENCODER_BYTES, BrotliStream.ENCODER_BYTES, 0);
    }

    @Test
    void onlyGzipHasRoomAtTheLimitUntilAStreamEnds() {
        BodyTransform zstd = encoders.open(ZSTD, 4, -1);
        BodyTransform brotli = encoders.open(BROTLI, 4, -1);
        assertThat(Stream.of(ContentCoding.values()).filter(encoders::hasRoomFor))
                .containsExactly(GZIP);
        zstd.close();
        assertThat(Stream.of(ContentCoding.values()).filter(encoders::hasRoomFor))
                .containsExactly(ZSTD, GZIP);
        brotli.close();
        assertThat(encoders.hasRoomFor(BROTLI)).isTrue();
    }

    @Test
    void encodersThatReplaceEachOtherAreNotedOnce() {
        for (int i = 0; i < 3; i++) {
            encoders.open(ZSTD, 4, -1).close();
            encoders.open(BROTLI, 4, -1).close();
        }
        assertThat(growth).containsExactly((long) ZstdStream.ENCODER_BYTES, (long) BrotliStream.ENCODER_BYTES);
    }

    @Test
    void idleContextsAreLimitedAndCanBeShed() {
        Stream.generate(() -> encoders.open(ZSTD, 4, -1)).limit(20).toList().forEach(BodyTransform::close);
        assertThat(encoders.heldBytes()).isEqualTo(8L * ZstdStream.ENCODER_BYTES);
        encoders.shed(HolderState.CACHED, encoders.heldBytes());
        assertThat(encoders.heldBytes()).isZero();
    }
}
