package io.millrace.proxy.traffic.h2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LastCredentialsTest {

    private static final int NEVER_INDEXED = 0x1f;
    private static final int NOT_INDEXED = 0x0f;
    private static final int AUTHORIZATION = 23;
    private static final int COOKIE = 32;
    private static final String TOKEN = "Bearer " + "a".repeat(90);

    private final FieldDecoder decoder = new FieldDecoder(100_000);

    @Test
    void aTokenThatDiffersAnywhereIsDecodedAsItself() throws Http2Error {
        for (int at = 0; at < TOKEN.length(); at++) {
            String changed = TOKEN.substring(0, at) + "b" + TOKEN.substring(at + 1);
            for (String value : List.of(TOKEN, TOKEN, changed, changed, changed + "c", changed.substring(0, 70))) {
                assertThat(decode(literal(NOT_INDEXED, AUTHORIZATION, value)))
                        .containsExactly("authorization=" + value);
            }
        }
        assertThat(decoder.heldBytes()).isBetween(200L, 250L);
    }

    @Test
    void aRepeatedValueHasItsOwnNameAndMark() throws Http2Error {
        ByteBuf block = literal(NEVER_INDEXED, AUTHORIZATION, TOKEN)
                .writeBytes(literal(NOT_INDEXED, AUTHORIZATION, TOKEN))
                .writeBytes(literal(NEVER_INDEXED, COOKIE, TOKEN))
                .writeBytes(literal(NEVER_INDEXED, AUTHORIZATION, TOKEN));

        assertThat(decode(block))
                .containsExactly(
                        "never authorization=" + TOKEN,
                        "authorization=" + TOKEN,
                        "never cookie=" + TOKEN,
                        "never authorization=" + TOKEN);
    }

    @Test
    void aRepeatedInvalidValueStaysInvalid() throws Http2Error {
        for (int i = 0; i < 2; i++) {
            assertThat(decode(literal(NOT_INDEXED, AUTHORIZATION, TOKEN + "\r\nx: y")))
                    .containsExactly("invalid");
        }
    }

    @Test
    void aTruncatedRepetitionIsAnError() throws Http2Error {
        decode(literal(NOT_INDEXED, AUTHORIZATION, TOKEN));

        assertThatThrownBy(
                        () -> decode(literal(NOT_INDEXED, AUTHORIZATION, TOKEN).writerIndex(80)))
                .hasMessageContaining("truncated");
    }

    @Test
    void aVeryLongValueIsNotKept() throws Http2Error {
        byte[] name = FieldOctets.ascii("authorization");
        byte[] value = FieldOctets.ascii("a".repeat(3000));
        ByteBuf block = Unpooled.buffer();
        FieldEncoder.field(block, name, 0, name.length, value, 0, value.length, true);

        assertThat(decode(block)).hasSize(1);
        assertThat(decoder.heldBytes()).isZero();
    }

    private static ByteBuf literal(int kind, int nameIndex, String value) {
        return Unpooled.buffer()
                .writeByte(kind)
                .writeByte(nameIndex - 15)
                .writeByte(value.length())
                .writeBytes(FieldOctets.ascii(value));
    }

    private List<String> decode(ByteBuf block) throws Http2Error {
        List<String> lines = new ArrayList<>();
        decoder.decode(
                block,
                line -> lines.add(
                        line.isValidRegular()
                                ? (line.neverIndexed() ? "never " : "") + HpackPropertyTest.text(line)
                                : "invalid"));
        return lines;
    }
}
