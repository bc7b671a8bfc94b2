package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.testing.Http2Client;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;

class FrameReaderTest {

    private static final byte[] FRAMES = frames();
    private static final List<String> TOLD = List.of(
            "4.0.0 ",
            "1.5.1 8887",
            "data 1 7 7 false",
            "piece 7061796c6f6164",
            "end",
            "data 3 6 2 true",
            "piece 6162",
            "end",
            "6.0.0 0102030405060708",
            "data 5 0 0 true",
            "end",
            "99.255.7 00");

    private static byte[] frames() {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        all.writeBytes(FrameReader.PREFACE);
        all.writeBytes(Http2Client.bytes(FrameType.SETTINGS, 0, 0));
        all.writeBytes(Http2Client.bytes(FrameType.HEADERS, 5, 1, (byte) 0x88, (byte) 0x87));
        all.writeBytes(Http2Client.bytes(FrameType.DATA, 0, 1, "payload".getBytes(StandardCharsets.US_ASCII)));
        all.writeBytes(Http2Client.bytes(
                FrameType.DATA, 9, 3, (byte) 3, (byte) 'a', (byte) 'b', (byte) 0, (byte) 0, (byte) 0));
        all.writeBytes(Http2Client.bytes(FrameType.PING, 0, 0, new byte[] {1, 2, 3, 4, 5, 6, 7, 8}));
        all.writeBytes(Http2Client.bytes(FrameType.DATA, 1, 5));
        all.writeBytes(Http2Client.bytes(99, 255, 7, (byte) 0));
        return all.toByteArray();
    }

    @Test
    void framesAreToldAlikeAtEverySplit() throws Http2Error {
        for (int split = 0; split <= FRAMES.length; split++) {
            assertThat(told(split)).as("split at " + split).isEqualTo(TOLD);
        }
    }

    @Test
    void framesAreToldAlikeByteByByte() throws Http2Error {
        int[] splits = new int[FRAMES.length];
        for (int i = 0; i < splits.length; i++) {
            splits[i] = i;
        }
        assertThat(told(splits)).isEqualTo(TOLD);
    }

    @RepeatedTest(50)
    void framesAreToldAlikeInAnyPieces(RepetitionInfo repetition) throws Http2Error {
        SplittableRandom random = new SplittableRandom(repetition.getCurrentRepetition());
        int[] splits =
                random.ints(random.nextInt(1, 20), 0, FRAMES.length).sorted().toArray();
        assertThat(told(splits)).as("seed " + repetition.getCurrentRepetition()).isEqualTo(TOLD);
    }

    /* Pieces of data are joined, since how they are cut is the reader's choice. */
    private static List<String> told(int... splits) throws Http2Error {
        Recorder recorder = new Recorder();
        FrameReader reader = new FrameReader(recorder, UnpooledByteBufAllocator.DEFAULT, true);
        int from = 0;
        for (int i = 0; i <= splits.length; i++) {
            int to = i < splits.length ? splits[i] : FRAMES.length;
            ByteBuf in = Unpooled.copiedBuffer(FRAMES, from, to - from);
            reader.read(in);
            assertThat(in.isReadable()).isFalse();
            in.release();
            from = to;
        }
        assertThat(reader.heldBytes()).isZero();
        reader.dispose();
        return recorder.told;
    }

    @Test
    void aWrongPrefaceIsRefusedAtItsFirstWrongByte() {
        FrameReader reader = new FrameReader(new Recorder(), UnpooledByteBufAllocator.DEFAULT, true);
        assertThatThrownBy(() -> reader.read(Unpooled.copiedBuffer("PRI * HTTP/1", StandardCharsets.US_ASCII)))
                .isInstanceOfSatisfying(
                        Http2Error.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.PROTOCOL_ERROR));
    }

    @Test
    void aFrameBeyondTheLimitIsRefusedByItsHeader() {
        assertRefused(ErrorCode.FRAME_SIZE_ERROR, new byte[] {0, 0x40, 1, 1, 0, 0, 0, 0, 1});
    }

    @Test
    void paddingThatFillsTheFrameIsRefused() {
        assertRefused(ErrorCode.PROTOCOL_ERROR, Http2Client.bytes(FrameType.DATA, 8, 1, (byte) 2, (byte) 0));
        assertRefused(ErrorCode.FRAME_SIZE_ERROR, Http2Client.bytes(FrameType.DATA, 8, 1));
    }

    @Test
    void whatIsHeldOfAFrameGrowsWithWhatCameAndNotWithWhatWasAnnounced() throws Http2Error {
        Recorder recorder = new Recorder();
        FrameReader reader = new FrameReader(recorder, UnpooledByteBufAllocator.DEFAULT, false);
        byte[] payload = new byte[FrameType.MAX_FRAME_BYTES];
        new SplittableRandom(3).nextBytes(payload);
        ByteBuf frame = Unpooled.wrappedBuffer(Http2Client.bytes(FrameType.HEADERS, 4, 1, payload));
        reader.read(frame.readSlice(FrameType.HEADER_BYTES));
        int come = 0;
        while (frame.isReadable()) {
            assertThat(reader.heldBytes()).isLessThanOrEqualTo(Math.max(256, 2 * come));
            int count = Math.min(100, frame.readableBytes());
            reader.read(frame.readSlice(count));
            come += count;
        }
        assertThat(recorder.told).containsExactly("1.4.1 " + ByteBufUtil.hexDump(payload));
        assertThat(reader.heldBytes()).isZero();
    }

    @Test
    void onlyFieldsThatHaveBegunToComeAreAwaited() throws Http2Error {
        for (int type : new int[] {FrameType.HEADERS, FrameType.SETTINGS, FrameType.DATA}) {
            byte[] frame = Http2Client.bytes(type, 0, 1, new byte[12]);
            FrameReader reader = new FrameReader(new Recorder(), UnpooledByteBufAllocator.DEFAULT, false);
            for (int at = 0; at < frame.length; at++) {
                reader.read(Unpooled.wrappedBuffer(frame, at, 1));
                boolean begun = at >= FrameType.HEADER_BYTES - 1 && at < frame.length - 1;
                assertThat(reader.withinHeaders()).isEqualTo(type == FrameType.HEADERS && begun);
            }
        }
    }

    private static void assertRefused(ErrorCode code, byte[] bytes) {
        FrameReader reader = new FrameReader(new Recorder(), UnpooledByteBufAllocator.DEFAULT, false);
        assertThatThrownBy(() -> reader.read(Unpooled.wrappedBuffer(bytes)))
                .isInstanceOfSatisfying(
                        Http2Error.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    private static final class Recorder implements FrameSink {
        private final List<String> told = new ArrayList<>();
        private String piece = "";

        @Override
        public boolean wantsFrames() {
            return true;
        }

        @Override
        public void onFrame(int type, int flags, int streamId, ByteBuf payload) {
            told.add(type + "." + flags + "." + streamId + " " + ByteBufUtil.hexDump(payload));
        }

        @Override
        public void onDataBegin(int streamId, int payloadBytes, int dataBytes, boolean endStream) {
            told.add("data " + streamId + " " + payloadBytes + " " + dataBytes + " " + endStream);
            piece = "";
        }

        @Override
        public void onDataPiece(ByteBuf in, int bytes) {
            piece += ByteBufUtil.hexDump(in, in.readerIndex(), bytes);
        }

        @Override
        public void onDataEnd() {
            if (!piece.isEmpty()) {
                told.add("piece " + piece);
            }
            told.add("end");
        }
    }
}
