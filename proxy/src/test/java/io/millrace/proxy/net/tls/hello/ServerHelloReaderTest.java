package io.millrace.proxy.net.tls.hello;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.tls.Hellos;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ServerHelloReaderTest {

    private static final byte[] ID = "0123456789abcdef0123456789ABCDEF".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] RENEGOTIATION = Hellos.bytes(0xff, 1, 0, 1, 0);
    private static final byte[] VERSION_1_3 = Hellos.bytes(0, 43, 0, 2, 3, 4);

    private static String read(byte[] answer, int pieceBytes) {
        ServerHelloReader reader = new ServerHelloReader();
        boolean more = true;
        for (int at = 0; at < answer.length && more; at += pieceBytes) {
            ByteBuf piece = Unpooled.wrappedBuffer(answer, at, Math.min(pieceBytes, answer.length - at));
            int readable = piece.readableBytes();
            more = reader.wantsMore(piece);
            assertThat(piece.readableBytes()).isEqualTo(readable);
        }
        return reader.sessionId();
    }

    @Test
    void theSessionIsFoundHoweverTheAnswerIsCut() {
        byte[] hello = Hellos.answer(ID, RENEGOTIATION);
        byte[] withMore = Hellos.record(Hellos.join(hello, new byte[3000]));
        for (byte[] answer : new byte[][] {Hellos.record(hello), Hellos.record(Hellos.answer(ID)), withMore}) {
            for (int pieceBytes = 1; pieceBytes <= answer.length; pieceBytes++) {
                assertThat(read(answer, pieceBytes))
                        .as("in pieces of %d bytes", pieceBytes)
                        .isEqualTo(new String(ID, StandardCharsets.US_ASCII));
            }
        }
    }

    @Test
    void inTls13ThereIsNoneWhateverStandsInItsPlace() {
        assertThat(read(Hellos.record(Hellos.answer(ID, RENEGOTIATION, VERSION_1_3)), 50))
                .isEmpty();
    }

    @Test
    void whatIsNoServerHelloGivesNone() {
        assertThat(read("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.US_ASCII), 1))
                .isEmpty();
        assertThat(read(Hellos.bytes(21, 3, 3, 0, 2, 2, 40), 7)).isEmpty();
        assertThat(read(Hellos.hello().record(), 100)).isEmpty();
        assertThat(read(Hellos.records(Hellos.answer(ID), 20), 1000)).isEmpty();
        assertThat(read(Hellos.record(Hellos.answer(ID, new byte[600])), 1000)).isEmpty();
    }

    @Test
    void noBytesWhateverMakeItFailOrReadForEver() {
        byte[] whole = Hellos.record(Hellos.answer(ID, RENEGOTIATION, VERSION_1_3));
        SplittableRandom random = new SplittableRandom(5);
        for (int round = 0; round < 20_000; round++) {
            byte[] broken = Arrays.copyOf(whole, random.nextInt(whole.length + 20));
            for (int change = 0; change < 3 && broken.length > 0; change++) {
                broken[random.nextInt(broken.length)] = (byte) random.nextInt(256);
            }
            assertThat(read(broken, 1 + random.nextInt(100)))
                    .as("round %d of seed 5", round)
                    .hasSizeLessThan(256);
        }
    }
}
