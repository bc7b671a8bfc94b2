package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.feature.forwarding.FlowCodec.Message;
import io.millrace.proxy.feature.forwarding.FlowCodec.Position;
import io.millrace.sessionsync.shared.NodeMessages;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FlowCodecTest {
    private static final Position AFTER = new Position(1, 2, 3);

    @Test
    void version1KeepsItsBytes() {
        Flow flow = new Flow(
                FlowKey.of(new byte[] {10, 0, 0, 1}, 256),
                Flow.endpoint(new byte[] {10, 0, 0, 2}, 80),
                257,
                Flow.CLIENT_FIN);
        Message message = new Message(AFTER, 4, new FlowLog.Page(List.of(new FlowRecord(flow, 6, 7, 92)), 5));
        byte[] bytes = HexFormat.of()
                .parseHex("0101" + "%016x".repeat(5).formatted(1, 2, 3, 4, 5) + "0a0000010100" + "0000000000000006"
                        + "00000007" + "00000008" + "01" + "0a0000020050" + "0101");
        assertThat(FlowCodec.encode(message, ForwardingLab.NAT4, 100)).isEqualTo(bytes);
        assertThat(FlowCodec.decode(bytes, log -> ForwardingLab.NAT4, 100)).isEqualTo(message);
        assertThat(FlowCodec.decode(bytes, log -> null, 100)).isNull();
        bytes[0] = 2;
        assertThat(FlowCodec.decode(bytes, log -> ForwardingLab.NAT4, 100)).isNull();
        assertThat(FlowCodec.decodeHeads(ByteBuffer.wrap(bytes))).isEmpty();
    }

    @Test
    void randomMessagesReadBackAndDamagedOnesNameNoUnusableEndpoint() {
        Random random = new Random(1);
        for (int round = 0; round < 2_000; round++) {
            Service service = ForwardingLab.TCP.get(round % 4);
            int count = round < 4 ? FlowCodec.MAX_RECORDS : random.nextInt(5);
            Message message = new Message(
                    AFTER,
                    random.nextLong(),
                    new FlowLog.Page(
                            Stream.generate(() -> record(service, random))
                                    .limit(count)
                                    .toList(),
                            random.nextLong()));
            byte[] bytes = FlowCodec.encode(message, service, 0);
            assertThat(bytes).hasSizeLessThan(NodeMessages.MAX_BYTES);
            assertThat(FlowCodec.decode(bytes, log -> service, 0)).isEqualTo(message);
            assertThat(FlowCodec.decode(Arrays.copyOf(bytes, bytes.length - 1), log -> service, 0))
                    .isNull();

            bytes[random.nextInt(bytes.length)] = (byte) (random.nextBoolean() ? 127 : random.nextInt());
            Message damaged = FlowCodec.decode(bytes, log -> service, 0);
            if (damaged != null && damaged.page() != null) {
                assertThat(damaged.page().records())
                        .allMatch(record -> record.flow().isClosed()
                                || service.reaches(record.flow().endpoint()));
            }
        }
    }

    @Test
    void netlinkAttributesReadBackAndStayWithinDamagedInput() {
        Random random = new Random(1);
        NetlinkRequest request = new NetlinkRequest();
        for (int round = 0; round < 2_000; round++) {
            byte[] value = new byte[random.nextInt(20)];
            random.nextBytes(value);
            long number = random.nextLong();
            ByteBuffer bytes = request.clear()
                    .message(1, 0, 0, 0)
                    .nest(3)
                    .bytes(1, value)
                    .number(2, 8, number)
                    .end()
                    .finish();
            Attributes all = new Attributes(bytes, 20, bytes.position());
            assertThat(all.get(3).get(1).bytes()).isEqualTo(value);
            assertThat(all.get(3).get(2).number()).isEqualTo(number);
            assertThat(all.get(4).get(1).bytes()).isEmpty();

            bytes.put(20 + random.nextInt(8), (byte) random.nextInt());
            all.forEach(outer -> outer.forEach(inner -> assertThat(inner.to()).isBetween(inner.from(), all.to())));
        }
    }

    private static FlowRecord record(Service service, Random random) {
        byte[] address = new byte[service.ipv4() ? 4 : 16];
        random.nextBytes(address);
        FlowKey key = FlowKey.of(address, random.nextInt(65_536));
        address[0] = 32;
        int ended = random.nextInt(4);
        Flow flow = ended == Flow.CLOSED
                ? Flow.closed(key)
                : new Flow(key, Flow.endpoint(address, ForwardingLab.PORT), random.nextInt(65_536), ended);
        return new FlowRecord(
                flow,
                random.nextLong(),
                random.nextInt(),
                -random.nextLong(Duration.ofDays(31).toMillis()));
    }
}
