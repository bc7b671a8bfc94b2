package io.millrace.proxy.net.proxyprotocol;

import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.TCP4;
import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.TCP6;
import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.block;
import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.bytes;
import static io.millrace.proxy.net.proxyprotocol.HeaderBytes.tlv;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.haproxy.HAProxyCommand;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyProtocolException;
import java.util.HexFormat;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Headers with a few bytes changed, left out or put in: read whole and bytewise with one outcome, and never as something else. */
class ProxyHeaderFuzzTest {

    private static final int HEADERS_PER_SEED = 1_500;
    private static final String[] SOUND = {
        "PROXY TCP4 10.0.0.1 10.0.0.2 12345 443\r\n",
        "PROXY TCP6 2001:db8::1 2001:db8::2 12345 443\r\n",
        "PROXY UNKNOWN\r\n",
        block(0x21, 0x11, TCP4),
        block(0x21, 0x21, TCP6),
        block(0x20, 0x00),
        block(0x21, 0x11, TCP4, tlv(0x01, "h2"), tlv(0x02, "a"), tlv(0x20, "\1\0\0\0\0" + tlv(0x21, "TLSv1.3"))),
    };
    private static final String DAMAGE = "\r\n \0PROXY:.0123456789\u0001\u0002\u0011\u0020\u0021\u00ff";

    static LongStream seeds() {
        return LongStream.of(1, 2, Long.getLong("millrace.test.seed", 3));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void damagedHeadersHaveOneOutcomeHoweverTheyCome(long seed) {
        RandomGenerator random = new SplittableRandom(seed);
        int refused = 0;
        int read = 0;
        for (int i = 0; i < HEADERS_PER_SEED; i++) {
            String header = damaged(SOUND[random.nextInt(SOUND.length)], random);
            ByteBuf in = Unpooled.wrappedBuffer(bytes(header));
            ProxyOutcome outcome = new ProxyHeaderReader().readOrNull(in);
            String said = ProxyHeaderReaderTest.described(outcome);
            assertThat(ProxyHeaderReaderTest.described(ProxyHeaderReaderTest.readBytewise(header)))
                    .as(() -> about(seed, header))
                    .isEqualTo(said);
            if (outcome instanceof ProxyHeader sound) {
                read++;
                requireNoContradiction(sound, header, in.readerIndex(), seed);
            } else if (outcome != null) {
                refused++;
            }
        }
        assertThat(refused).as("refused, seed %d", seed).isGreaterThan(HEADERS_PER_SEED / 10);
        assertThat(read).as("read, seed %d", seed).isGreaterThan(HEADERS_PER_SEED / 10);
    }

    /** What is read here and by another implementation is the same. */
    private static void requireNoContradiction(ProxyHeader header, String text, int length, long seed) {
        EmbeddedChannel channel = new EmbeddedChannel(new HAProxyMessageDecoder());
        try {
            channel.writeInbound(Unpooled.wrappedBuffer(bytes(text), 0, length));
            HAProxyMessage other = channel.readInbound();
            if (other != null) {
                boolean told = other.sourceAddress() != null && other.command() == HAProxyCommand.PROXY;
                if (told && header.hasAddresses()) {
                    assertThat(header.source().getPort() + ">"
                                    + header.destination().getPort())
                            .as(() -> about(seed, text))
                            .isEqualTo(other.sourcePort() + ">" + other.destinationPort());
                }
                other.release();
            }
        } catch (HAProxyProtocolException ignored) {
            return; // The other one refuses more, such as types it does not know: no contradiction.
        } finally {
            channel.finishAndReleaseAll();
        }
    }

    private static String about(long seed, String header) {
        return "seed " + seed + ", header " + HexFormat.of().formatHex(bytes(header));
    }

    private static String damaged(String header, RandomGenerator random) {
        StringBuilder damaged = new StringBuilder(header);
        for (int changes = random.nextInt(3); changes > 0 && !damaged.isEmpty(); changes--) {
            int at = random.nextInt(damaged.length());
            char other =
                    random.nextBoolean() ? DAMAGE.charAt(random.nextInt(DAMAGE.length())) : (char) random.nextInt(256);
            switch (random.nextInt(3)) {
                case 0 -> damaged.setCharAt(at, other);
                case 1 -> damaged.insert(at, other);
                default -> damaged.deleteCharAt(at);
            }
        }
        return damaged.toString();
    }
}
