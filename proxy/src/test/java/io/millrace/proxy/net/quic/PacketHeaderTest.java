package io.millrace.proxy.net.quic;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.quic.QuicHeaderParser;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PacketHeaderTest {
    private static ByteBuf initial(int idBytes, int size, int... tokenLength) {
        ByteBuf packet = Unpooled.buffer()
                .writeZero(3)
                .skipBytes(3)
                .writeByte(0xc3)
                .writeInt(1)
                .writeByte(idBytes)
                .writeZero(idBytes)
                .writeByte(0);
        Arrays.stream(tokenLength).forEach(packet::writeByte);
        return packet.writeZero(size - packet.readableBytes());
    }

    @Test
    void findsTheTokenOfAnInitialPacket() {
        assertThat(PacketHeader.tokenLengthIndex(initial(8, 1200, 0))).isEqualTo(3 + 15);
        assertThat(PacketHeader.tokenLengthIndex(initial(20, 1200, 0x41, 0))).isEqualTo(3 + 27);
    }

    @Test
    void refusesWhatCannotOpenAConnection() {
        assertThat(List.of(
                        initial(8, 1199, 0),
                        initial(21, 1200, 0),
                        initial(8, 1200, 0x45, 0),
                        initial(8, 1200, 0).setInt(4, 0),
                        initial(8, 1200, 0).setByte(3, 0xe0)))
                .allMatch(packet -> PacketHeader.tokenLengthIndex(packet) == PacketHeader.NONE);
    }

    @Test
    void findsOnlyIdsOfItsOwnLength() {
        assertThat(PacketHeader.idIndex(initial(20, 1200, 0))).isEqualTo(3 + 6);
        assertThat(PacketHeader.idIndex(initial(8, 1200, 0))).isEqualTo(PacketHeader.NONE);
        assertThat(PacketHeader.idIndex(initial(8, 40, 0).setByte(3, 0x40))).isEqualTo(3 + 1);
    }

    @Test
    void nettysParserTakesAllThatItAccepts() throws Exception {
        Random random = new Random(39);
        int accepted = 0;
        try (QuicHeaderParser parser = new QuicHeaderParser(PacketHeader.ID_BYTES)) {
            for (int round = 0; round < 20_000; round++) {
                byte[] bytes = new byte[round % 2 == 0 ? random.nextInt(30) : 1190 + random.nextInt(40)];
                random.nextBytes(bytes);
                for (int i = 5; i < Math.min(bytes.length, 28); i++) {
                    bytes[i] = (byte) random.nextInt(24);
                }
                ByteBuf datagram = Unpooled.wrappedBuffer(bytes);
                assertThat(PacketHeader.idIndex(datagram))
                        .isLessThanOrEqualTo(Math.max(PacketHeader.NONE, bytes.length - PacketHeader.ID_BYTES));
                int index = PacketHeader.tokenLengthIndex(datagram);
                if (index != PacketHeader.NONE) {
                    accepted++;
                    parser.parse(
                            null,
                            null,
                            datagram,
                            (from, to, packet, type, version, source, destination, token) -> assertThat(index)
                                    .isEqualTo(7 + source.readableBytes() + destination.readableBytes()));
                }
            }
        }
        assertThat(accepted).isGreaterThan(100);
    }

    @Test
    void negotiatesOnlyForAFullDatagramOfAnotherVersion() {
        assertThat(PacketHeader.needsVersionNegotiation(initial(255, 1200).setInt(4, 2)))
                .isTrue();
        assertThat(List.of(
                        initial(8, 1200),
                        initial(8, 1199).setInt(4, 2),
                        initial(8, 1200).setInt(4, 0),
                        initial(8, 1200).setInt(4, 2).setByte(3, 0x40)))
                .noneMatch(PacketHeader::needsVersionNegotiation);
    }
}
