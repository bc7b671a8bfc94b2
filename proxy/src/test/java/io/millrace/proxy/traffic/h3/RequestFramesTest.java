package io.millrace.proxy.traffic.h3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http3.Http3ErrorCode;
import io.netty.handler.codec.http3.Http3Exception;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestFramesTest implements RequestFrames.Handler {
    private static final int MAX_SECTION_BYTES = 10_000;

    private final StringBuilder seen = new StringBuilder();

    @Override
    public void onSection(byte[] section) {
        seen.append('[').append(ByteBufUtil.hexDump(section)).append(']');
    }

    @Override
    public void onData(ByteBuf data) {
        seen.append(ByteBufUtil.hexDump(data));
    }

    @Test
    void readsTheSameRequestHoweverItIsSplit() throws Exception {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            ByteBuf stream = Unpooled.buffer();
            StringBuilder expected = new StringBuilder();
            List<Integer> ends = new ArrayList<>();
            int count = random.nextInt(1, 6);
            for (int i = 0; i < count; i++) {
                if (random.nextBoolean()) {
                    writeFrame(stream, 0x21 + 0x1f * (random.nextLong() >>> random.nextInt(8, 64)), 50, random);
                    ends.add(stream.writerIndex());
                }
                boolean section = i == 0 || (i == count - 1 && random.nextBoolean());
                String payload =
                        writeFrame(stream, section ? 1 : 0, random.nextBoolean() ? 3 : MAX_SECTION_BYTES, random);
                expected.append(section ? "[" + payload + "]" : payload);
                ends.add(stream.writerIndex());
            }
            seen.setLength(0);
            RequestFrames frames = new RequestFrames(this, MAX_SECTION_BYTES);

            while (stream.isReadable()) {
                frames.read(stream.readSlice(
                        Math.min(stream.readableBytes(), 1 + random.nextInt(random.nextInt(4) == 0 ? 5000 : 3))));
                assertThat(frames.betweenFrames()).as("seed %d", seed).isEqualTo(ends.contains(stream.readerIndex()));
            }

            assertThat(seen.toString()).as("seed %d", seed).isEqualTo(expected.toString());
        }
    }

    @ParameterizedTest
    @CsvSource({"00", "0100010000", "0100010001", "02", "03", "04", "05", "06", "07", "08", "09", "0d", "01004004"})
    void refusesAFrameThatDoesNotBelongThere(String hex) {
        assertRefused(hex, Http3ErrorCode.H3_FRAME_UNEXPECTED);
    }

    @ParameterizedTest
    @CsvSource({"016711", "40405001", "010000c000000080000000", "21ffffffffffffffff"})
    void refusesALargeFrameBeforeItsPayload(String hex) {
        assertRefused(hex, Http3ErrorCode.H3_EXCESSIVE_LOAD);
    }

    @Test
    void doesNotAllocateWhatIsOnlyAnnounced() throws Exception {
        assertThat(read("01671000").heldBytes()).isBetween(1, MAX_SECTION_BYTES / 4);
    }

    @Test
    void ignoresInputOnceStopped() throws Exception {
        RequestFrames frames = read("010200");
        frames.stop();
        frames.read(Unpooled.wrappedBuffer(new byte[] {0, 2}));

        assertThat(seen).isEmpty();
        assertThat(frames.heldBytes()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"016710", "40405000", "010000c00000007fffffff"})
    void awaitsThePayloadOfAFrameAtItsLimit(String hex) throws Exception {
        assertThat(read(hex).betweenFrames()).isFalse();
    }

    private void assertRefused(String hex, Http3ErrorCode code) {
        assertThatThrownBy(() -> read(hex))
                .isInstanceOfSatisfying(
                        Http3Exception.class, e -> assertThat(e.errorCode()).isEqualTo(code));
    }

    private RequestFrames read(String hex) throws Http3Exception {
        RequestFrames frames = new RequestFrames(this, MAX_SECTION_BYTES);
        frames.read(Unpooled.wrappedBuffer(HexFormat.of().parseHex(hex)));
        return frames;
    }

    private static String writeFrame(ByteBuf out, long type, int longest, Random random) {
        byte[] payload = new byte[random.nextInt(longest)];
        random.nextBytes(payload);
        writeInteger(out, type, random);
        writeInteger(out, payload.length, random);
        out.writeBytes(payload);
        return ByteBufUtil.hexDump(payload);
    }

    /** In any of the lengths that can hold it. */
    private static void writeInteger(ByteBuf out, long value, Random random) {
        int size = random.nextInt(4);
        while (value >>> ((8 << size) - 2) != 0) {
            size++;
        }
        long encoded = value | ((long) size << ((8 << size) - 2));
        for (int shift = (8 << size) - 8; shift >= 0; shift -= 8) {
            out.writeByte((int) (encoded >>> shift));
        }
    }
}
