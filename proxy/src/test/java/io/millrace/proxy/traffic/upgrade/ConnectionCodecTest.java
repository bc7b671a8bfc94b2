package io.millrace.proxy.traffic.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.backend.pool.AffinityOutcome;
import io.millrace.proxy.backend.pool.StickySession;
import io.millrace.proxy.config.TableConfig.On;
import io.millrace.proxy.net.proxyprotocol.ProxyHeader;
import io.millrace.proxy.net.proxyprotocol.ProxyTlvs;
import io.millrace.proxy.net.socket.DetachedSocket;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.stats.tally.Course;
import io.millrace.proxy.traffic.l4.DetachedConnection;
import io.millrace.proxy.traffic.l4.DetachedConnection.Accepted;
import io.millrace.proxy.traffic.l4.DetachedConnection.IdleHttp;
import io.millrace.proxy.traffic.l4.DetachedConnection.RelayState;
import io.millrace.proxy.traffic.l4.DetachedConnection.RelayTarget;
import io.millrace.proxy.traffic.l4.DetachedConnection.Relayed;
import io.millrace.proxy.traffic.l4.DetachedConnection.TunnelRequest;
import io.millrace.sessionsync.key.KeyKind;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class ConnectionCodecTest {

    /** No open file has these numbers, since a failed decode closes them. */
    private static final List<Integer> DESCRIPTORS =
            List.of(Integer.MAX_VALUE - 2, Integer.MAX_VALUE - 1, Integer.MAX_VALUE);

    /** {@code batch(new Random(0))} as releases have sent it. */
    private static final String RELEASED = """
            AAAAAgAAASkAAAADd2ViAAAABDrwHU+M6QAAABA+uviYbacSyCvNTVVL8LVAYpsAAAAA/////wAAAAG+/////5zv6Uz8HpMvAAAQ
            AAEAAAABKgAAAANhcHAAAAABYQAAABBwkhxQWGf/IPaoM16Yr4cltIYAAAAAAAAAAAAAAAAAAAAAAARfj1wC9ugAAAAFy+a/GucA
            AAACbA4AAAAQykLSA+VmvMaW3gj6AQKg/bAwAAAABUQwIN4cAAAAA5TarwAAAAAAAAADAAAAAAAAAAKR7cSP0TphoAAAAAAAAAAA
            AAAAAAAAAfcAAAAAAAADcgAAAAAAAAAAAAAAAAAAAAAAAAAAAAADhAAAAAAAAAMgAAAAAAAAArwAAAAAAAACvAAAAAAAAAAAgAAA
            AAAAAAAAAABtAAAAA3dlYgAAAAQ68B1PjOkAAAAQPrr4mG2nEsgrzU1VS/C1QGKbAAAAAP////8AAAABvv////+c7+lM/B6TLwAA
            EAAAAAAAEK+EwdY7GodpIcbVhp1hzLnmOgAAAASR4UkiAAAABc+TQxWmAQ==
            """;

    @BeforeAll
    static void loadNativeLibrary() {
        assumeTrue(Epoll.isAvailable(), "an upgrade needs epoll");
    }

    private static byte[] bytes(Random random) {
        return bytes(random, random.nextInt(6));
    }

    private static byte[] bytes(Random random, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private static InetSocketAddress address(Random random) throws IOException {
        byte[] address = bytes(random, random.nextBoolean() ? 4 : 16);
        return new InetSocketAddress(InetAddress.getByAddress(address), random.nextInt(1 << 16));
    }

    private static DetachedSocket socket(Random random, int index) throws IOException {
        return new DetachedSocket(DESCRIPTORS.get(index), address(random), bytes(random), bytes(random));
    }

    private static List<DetachedConnection> batch(Random random) throws IOException {
        ProxyTlvs tlvs = new ProxyTlvs(bytes(random), null, random.nextBoolean() ? bytes(random) : null, null);
        Accepted accepted =
                new Accepted("web", new ProxyHeader(address(random), address(random), tlvs), random.nextLong(), 4096);
        boolean full = random.nextInt(4) < 3;
        StickySession session = new StickySession(On.COOKIE, KeyKind.HASH64, random.nextLong(), random.nextLong());
        RelayTarget target = full
                ? new RelayTarget("/é", "app", "a", address(random), 1, "wan", AffinityOutcome.KEPT, session)
                : new RelayTarget("*", "app", "a", address(random), 0, null, null, null);
        Course course = new Course();
        course.begin(null, -900, -800);
        course.found(null, -700);
        course.received(random.nextInt(1000));
        course.sent(random.nextInt(1000));
        if (full) {
            course.answered(101, -600, -500);
        }
        RelayState state = new RelayState(socket(random, 0), socket(random, 1), 3, 2, random.nextLong(), course);
        return List.of(
                new Relayed(
                        accepted, target, full ? new TunnelRequest(5, Map.of(":method", "GET"), null) : null, state),
                new IdleHttp(accepted, socket(random, 2), random.nextBoolean()));
    }

    private static byte[] encode(List<DetachedConnection> batch) throws IOException {
        return ConnectionCodec.encode(batch, 0).body().readAllBytes();
    }

    private static List<DetachedConnection> decode(byte[] body) throws IOException {
        return ConnectionCodec.decode(TransferMessage.of(ConnectionCodec.KIND, DESCRIPTORS, out -> out.write(body)), 0);
    }

    @Test
    void aBatchArrivesAsItWasSent() throws IOException {
        for (int seed = 0; seed < 20; seed++) {
            List<DetachedConnection> batch = batch(new Random(seed * 7919L));
            assertThat(decode(encode(batch)))
                    .as("seed %d", seed)
                    .usingRecursiveComparison()
                    .withEqualsForType(InetSocketAddress::equals, InetSocketAddress.class)
                    .isEqualTo(batch);
        }
    }

    @Test
    void aUnixEndpointKeepsItsPath() throws IOException {
        List<DetachedConnection> batch = batch(new Random(3));
        Relayed relayed = (Relayed) batch.get(0);
        RelayTarget unix = new RelayTarget("*", "app", "a", UnixAddress.of("/run/app.sock"), 0, null, null, null);
        Relayed sent = new Relayed(relayed.accepted(), unix, null, relayed.state());

        Relayed read = (Relayed) decode(encode(List.of(sent, batch.get(1)))).get(0);

        assertThat(read.target().address().getHostString()).isEqualTo("unix:/run/app.sock");
        assertThat(read.state().backend().remote().getHostString()).isEqualTo("unix:/run/app.sock");
    }

    @Test
    void aTunnelKeepsItsRealClient() throws IOException {
        List<DetachedConnection> batch = batch(new Random(3));
        Relayed relayed = (Relayed) batch.get(0);
        TunnelRequest tunnel =
                new TunnelRequest(5, Map.of(), address(new Random(4)).getAddress());
        Relayed sent = new Relayed(relayed.accepted(), relayed.target(), tunnel, relayed.state());

        Relayed read = (Relayed) decode(encode(List.of(sent, batch.get(1)))).get(0);

        assertThat(read.tunnel()).isEqualTo(tunnel);
    }

    @Test
    void aTunnelOfAnOlderReleaseTakesItsRealClientFromItsLogRecord() throws IOException {
        List<DetachedConnection> batch = batch(new Random(3));
        Relayed relayed = (Relayed) batch.get(0);
        TunnelRequest tunnel = new TunnelRequest(5, Map.of(":real-client", "203.0.113.9"), null);
        Relayed sent = new Relayed(relayed.accepted(), relayed.target(), tunnel, relayed.state());

        Relayed read = (Relayed) decode(encode(List.of(sent, batch.get(1)))).get(0);

        assertThat(read.tunnel())
                .isEqualTo(new TunnelRequest(5, tunnel.logged(), InetAddress.getByName("203.0.113.9")));
    }

    @Test
    void theMessageOfTheFirstReleaseIsStillRead() throws IOException {
        assertThat(encode(decode(Base64.getMimeDecoder().decode(RELEASED)))).isEqualTo(encode(batch(new Random(0))));
    }

    @Test
    void fieldsThatALaterReleaseAddsAreIgnored() throws IOException {
        byte[] body = encode(batch(new Random(1)));
        int firstBytes = ByteBuffer.wrap(body).getInt(4);
        ByteBuffer longer = ByteBuffer.allocate(body.length + 16).putInt(2).putInt(firstBytes + 8);
        longer.put(body, 8, firstBytes).putLong(-1).put(body, 8 + firstBytes, body.length - 8 - firstBytes);

        assertThat(encode(decode(longer.array()))).isEqualTo(body);
    }

    @Test
    void aDamagedMessageIsReadOrRefusedWithAnIoException() throws IOException {
        byte[] body = encode(batch(new Random(2)));
        Random random = new Random(34);
        int accepted = 0;
        for (int at = 0; at < body.length; at++) {
            byte[] cut = Arrays.copyOf(body, at);
            assertThatThrownBy(() -> decode(cut)).as("cut at %d", at).isInstanceOf(IOException.class);
            byte[] damaged = body.clone();
            damaged[at] = (byte) random.nextInt();
            try {
                assertThat(decode(damaged)).as("damage at %d", at).hasSize(2);
                accepted++;
            } catch (IOException refused) {
                assertThat(refused).hasMessageStartingWith("cannot read the connections");
            }
        }
        assertThat(accepted).isStrictlyBetween(0, body.length);
    }
}
