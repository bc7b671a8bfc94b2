package io.millrace.proxy.feature.policy.compression;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;

/** The gzip format of streams that share a deflater. */
final class GzipStreamTest {

    private static final class Body {
        final ByteArrayOutputStream plain = new ByteArrayOutputStream();
        final ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        final GzipStream stream;

        Body(SharedDeflater shared, int level) {
            stream = new GzipStream(shared, ByteBufAllocator.DEFAULT, level);
        }

        void write(byte[] bytes) {
            plain.writeBytes(bytes);
            ByteBuf in =
                    ByteBufAllocator.DEFAULT.directBuffer().writeBytes(bytes).writeByte(1);
            stream.write(in, bytes.length, this::receive);
            assertThat(in.readableBytes()).isOne();
            in.release();
        }

        void receive(ByteBuf data) {
            compressed.writeBytes(ByteBufUtil.getBytes(data));
        }

        GZIPInputStream decoder() throws IOException {
            return new GZIPInputStream(new ByteArrayInputStream(compressed.toByteArray()));
        }
    }

    @Test
    void interleavedStreamsDecodeToTheirInputAndFlushesHoldNothingBack() throws IOException {
        SplittableRandom random = new SplittableRandom(23);
        try (SharedDeflater shared = new SharedDeflater()) {
            List<Body> bodies = new ArrayList<>();
            for (int step = 0; step < 600; step++) {
                if (bodies.size() < 3) {
                    bodies.add(new Body(shared, 1 + random.nextInt(2)));
                }
                Body body = bodies.get(random.nextInt(bodies.size()));
                int action = random.nextInt(10);
                if (action < 6) {
                    body.write(randomBytes(random));
                } else if (action < 8 && body.plain.size() > 0) {
                    body.stream.flush(body::receive);
                    assertThat(body.decoder().readNBytes(body.plain.size())).isEqualTo(body.plain.toByteArray());
                    assertThat(body.stream.heldBytes()).isZero();
                } else {
                    if (action == 8) {
                        body.stream.finish(body::receive);
                        assertThat(body.decoder().readAllBytes()).isEqualTo(body.plain.toByteArray());
                    }
                    body.stream.close();
                    bodies.remove(body);
                }
            }
            bodies.forEach(body -> body.stream.close());
        }
    }

    private static byte[] randomBytes(SplittableRandom random) {
        byte[] bytes = new byte[random.nextInt(random.nextInt(8) == 0 ? 70_000 : 200)];
        int values = random.nextBoolean() ? 256 : 3;
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) random.nextInt(values);
        }
        return bytes;
    }
}
