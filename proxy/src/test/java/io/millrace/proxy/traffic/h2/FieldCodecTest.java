package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.proxy.traffic.wire.TrailerRule;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** What the encoder writes is what the decoder reads. */
class FieldCodecTest {

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static List<String> decoded(ByteBuf block) throws Http2Error {
        List<String> fields = new ArrayList<>();
        new FieldDecoder(1 << 20).decode(block, line -> fields.add(HpackPropertyTest.text(line)));
        return fields;
    }

    private static void field(ByteBuf out, String name, String value) {
        byte[] n = ascii(name);
        byte[] v = ascii(value);
        FieldEncoder.field(out, n, 0, n.length, v, 0, v.length, false);
    }

    @Test
    void everyStatusIsRead() throws Http2Error {
        for (int status = 100; status < 600; status++) {
            ByteBuf out = Unpooled.buffer();
            FieldEncoder.status(out, status);
            assertThat(decoded(out)).containsExactly(":status=" + status);
        }
    }

    @Test
    void everyNameOfTheStaticTableHasItsIndex() throws Http2Error {
        for (int index = 15; index <= 61; index++) {
            ByteBuf named =
                    Unpooled.buffer().writeByte(0x0f).writeByte(index - 15).writeByte(0);
            String name = decoded(named).get(0).replace("=", "");
            byte[] upper = ascii(name.toUpperCase(java.util.Locale.ROOT));
            assertThat(StaticNames.index(upper, 0, upper.length)).as(name).isEqualTo(index);
        }
    }

    @Test
    void namesBecomeLowerCase() throws Http2Error {
        ByteBuf out = Unpooled.buffer();
        field(out, "X-Own", "V");
        field(out, "Content-TYPE", "Text");
        assertThat(decoded(out)).containsExactly("x-own=V", "content-type=Text");
    }

    @Test
    void lengthsAroundTheLimitsOfPrefixesAreRead() throws Http2Error {
        for (int length : new int[] {0, 1, 14, 15, 16, 126, 127, 128, 254, 255, 256, 16_383, 16_384, 40_000}) {
            ByteBuf out = Unpooled.buffer();
            field(out, "n" + "x".repeat(length), "v".repeat(length));
            assertThat(decoded(out)).containsExactly("n" + "x".repeat(length) + "=" + "v".repeat(length));
        }
    }

    @Test
    void pseudoFieldsOfRequestsAreRead() throws Http2Error {
        ByteBuf out = Unpooled.buffer();
        byte[] text = ascii("GETPOSTPUT/p?q a:80");
        FieldEncoder.method(out, text, 0, 3);
        FieldEncoder.method(out, text, 3, 7);
        FieldEncoder.method(out, text, 7, 10);
        FieldEncoder.scheme(out, true);
        FieldEncoder.path(out, (byte) 0, text, 10, 14, false);
        FieldEncoder.path(out, (byte) 0, text, 10, 11, false);
        FieldEncoder.path(out, (byte) '/', text, 12, 14, false);
        FieldEncoder.path(out, (byte) '*', text, 0, 0, false);
        FieldEncoder.authority(out, text, 15, 19, false);
        FieldEncoder.pseudo(out, ascii(":protocol"), text, 0, 3);
        assertThat(decoded(out))
                .containsExactly(
                        ":method=GET",
                        ":method=POST",
                        ":method=PUT",
                        ":scheme=https",
                        ":path=/p?q",
                        ":path=/",
                        ":path=/?q",
                        ":path=*",
                        ":authority=a:80",
                        ":protocol=GET");
    }

    @Test
    void aFieldNeverNeedsMoreThanItsOverhead() {
        SplittableRandom random = new SplittableRandom(3);
        for (int i = 0; i < 1000; i++) {
            ByteBuf out = Unpooled.buffer();
            String name = "n".repeat(random.nextInt(1, 300));
            String value = "v".repeat(random.nextInt(0, 30_000));
            field(out, name, value);
            assertThat(out.readableBytes())
                    .isLessThanOrEqualTo(name.length() + value.length() + FieldEncoder.FIELD_OVERHEAD_BYTES);
        }
    }

    @Test
    void trailersGoThereAndBack() throws Http2Error {
        TrailerText text = new TrailerText(TrailerRule.OF_REQUEST);
        text.begin(1000, 10);
        ByteBuf out = Unpooled.buffer();
        field(out, "grpc-status", "0");
        field(out, "x-empty", "");
        field(out, "content-length", "5");
        new FieldDecoder(1000).decode(out, text);
        assertThat(text.end()).isTrue();
        String lines = new String(Arrays.copyOf(text.linesOrNull(), text.length()), StandardCharsets.US_ASCII);
        assertThat(lines).isEqualTo("grpc-status: 0\r\nx-empty: \r\n");
        ByteBuf again = Unpooled.buffer();
        TrailerText.encode(again, text.linesOrNull(), text.length());
        assertThat(again.readableBytes()).isLessThanOrEqualTo(TrailerText.bound(text.length()));
        assertThat(decoded(again)).containsExactly("grpc-status=0", "x-empty=");
    }

    @Test
    void pseudoFieldsAreNoTrailers() throws Http2Error {
        TrailerText text = new TrailerText(TrailerRule.OF_REQUEST);
        text.begin(1000, 10);
        new FieldDecoder(1000).decode(Unpooled.buffer().writeByte(0x88), text);
        assertThat(text.end()).isFalse();
    }

    @Test
    void whatExpandsBeyondTheLimitIsAFlood() {
        ByteBuf out = Unpooled.buffer();
        field(out, "n", "v".repeat(500));
        assertThatThrownBy(() -> new FieldDecoder(100).decode(out, line -> {}))
                .isInstanceOfSatisfying(
                        Http2Error.class, e -> assertThat(e.floodOrNull()).isEqualTo(Flood.FIELDS));
    }

    @Test
    void anIndexBeyondTheTableIsACompressionError() {
        assertThatThrownBy(() -> new FieldDecoder(100).decode(Unpooled.buffer().writeByte(0xfe), line -> {}))
                .isInstanceOfSatisfying(
                        Http2Error.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.COMPRESSION_ERROR));
    }

    private static ByteBuf withTableSizes(int times) {
        ByteBuf out = Unpooled.buffer();
        for (int i = 0; i < times; i++) {
            out.writeBytes(i % 2 == 0 ? new byte[] {0x20} : new byte[] {0x3f, (byte) 0xe1, 0x1f});
        }
        FieldEncoder.status(out, 200);
        return out;
    }

    @Test
    void twoSizesOfTheTableInOneBlockAreTaken() throws Http2Error {
        for (int times = 0; times <= 2; times++) {
            assertThat(decoded(withTableSizes(times))).containsExactly(":status=200");
        }
    }

    @Test
    void moreSizesOfTheTableInOneBlockAreACompressionError() {
        for (int times : new int[] {3, 4, 1000}) {
            assertThatThrownBy(() -> decoded(withTableSizes(times)))
                    .isInstanceOfSatisfying(
                            Http2Error.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.COMPRESSION_ERROR));
        }
    }

    @Test
    void aSizeOfTheTableThatIsCutOffIsACompressionError() {
        for (byte[] bytes : new byte[][] {{0x3f}, {0x3f, (byte) 0xe1}, {0x20, 0x3f, (byte) 0x80}}) {
            assertThatThrownBy(() -> decoded(Unpooled.wrappedBuffer(bytes)))
                    .isInstanceOfSatisfying(
                            Http2Error.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.COMPRESSION_ERROR));
        }
    }

    @Test
    void aTrailerStaysNeverIndexedInHttp2AndIsAPlainLineInHttp1() throws Http2Error {
        TrailerText text = new TrailerText(TrailerRule.OF_REQUEST);
        text.begin(1000, 10);
        byte[] block = ascii("\0\3x-a\4b:\tc\20\3x-b\1d");
        new FieldDecoder(1000).decode(Unpooled.wrappedBuffer(block), text);
        assertThat(text.end()).isTrue();

        ByteBuf http2 = Unpooled.buffer();
        TrailerText.encode(http2, text.linesOrNull(), text.length());
        assertThat(ByteBufUtil.getBytes(http2)).isEqualTo(block);
        ByteBuf http1 = Unpooled.buffer();
        TrailerText.writePlain(http1, text.linesOrNull(), text.length());
        assertThat(http1.toString(StandardCharsets.US_ASCII)).isEqualTo("x-a: b:\tc\r\nx-b: d\r\n");
    }
}
