package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.socket.Recorder;
import io.millrace.proxy.testing.CleanState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.EOFException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** TLS between two sockets in memory, cut and paused wherever a network could. */
@Timeout(30)
@ExtendWith(CleanState.class)
class TlsSocketTest {

    @AutoClose
    private static final TestTls NEWEST = new TestTls();

    @AutoClose
    private static final TestTls TLS12 = new TestTls("TLSv1.2");

    private final Workers workers = new Workers(1, Transport.NIO, 1, 4);
    private final Worker worker = workers.all().get(0);
    private final Recorder atClient = new Recorder();
    private final Recorder atServer = new Recorder();
    private MemoryWire wire;

    /** Who does the cryptography on either side, and the version. */
    record Kind(boolean jdkClient, boolean jdkServer, boolean tls12) {
        TestTls tls() {
            return tls12 ? TLS12 : NEWEST;
        }

        SSLEngine client() {
            return jdkClient ? tls().jdkClientEngine("localhost") : tls().clientEngine("localhost");
        }

        SSLEngine server() {
            return jdkServer ? tls().jdkServerEngine() : tls().serverEngine();
        }
    }

    static Stream<Kind> kinds() {
        return Stream.of(false, true)
                .flatMap(old ->
                        Stream.of(new Kind(false, false, old), new Kind(true, false, old), new Kind(false, true, old)));
    }

    @AfterEach
    void close() {
        if (wire != null) {
            onLoop(wire::close);
        }
        workers.close();
    }

    private void onLoop(Runnable task) {
        worker.submit(task).syncUninterruptibly();
    }

    private void shakeHands(Kind kind) {
        onLoop(() -> {
            wire = new MemoryWire(worker, kind.client(), kind.server());
            wire.settle();
            wire.client.handshake.await();
            wire.server.handshake.await();
            wire.client.socket.handler(atClient);
            wire.server.socket.handler(atServer);
            wire.client.socket.begin(true);
            wire.server.socket.begin(true);
        });
    }

    private static void write(TlsSocket socket, byte[] bytes, int from, int count) {
        ByteBuf source = Unpooled.directBuffer(count).writeBytes(bytes, from, count);
        socket.write(source, count);
        source.release();
    }

    private static byte[] noise(SplittableRandom random, int bytes) {
        byte[] noise = new byte[bytes];
        random.nextBytes(noise);
        return noise;
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void agreesOnVersionAndProtocol(Kind kind) {
        shakeHands(kind);
        assertThat(wire.server.socket.applicationProtocolOrNull()).isEqualTo("h2");
        assertThat(wire.client.socket.applicationProtocolOrNull()).isEqualTo("h2");
        assertThat(wire.server.socket.session().getProtocol()).isEqualTo(kind.tls12() ? "TLSv1.2" : "TLSv1.3");
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void shakesHandsByteByByte(Kind kind) {
        onLoop(() -> {
            wire = new MemoryWire(worker, kind.client(), kind.server());
            for (int i = 0; i < 20_000 && !bothAreDone(); i++) {
                wire.client.collect();
                wire.server.collect();
                wire.client.arrive(1);
                wire.server.arrive(1);
            }
            wire.client.handshake.await();
            wire.server.handshake.await();
        });
    }

    private boolean bothAreDone() {
        return wire.client.handshake.isOver() && wire.server.handshake.isOver();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void everyByteArrivesOnceAndInOrderHoweverItIsCutAndPaused(Kind kind) {
        for (long seed = 1; seed <= 2; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            byte[] up = noise(random, 200_000);
            byte[] down = noise(random, 300_000);
            shakeHands(kind);
            atServer.forgetTold();
            int before = atServer.dataBytes();
            int beforeDown = atClient.dataBytes();
            int[] sent = {0, 0};
            for (int step = 0; step < 20_000 && !(heardAll(up, before, down, beforeDown)); step++) {
                onLoop(() -> {
                    move(random, wire.client, up, sent, 0);
                    move(random, wire.server, down, sent, 1);
                });
            }
            assertThat(Arrays.copyOfRange(atServer.data(), before, atServer.dataBytes()))
                    .as("seed " + seed)
                    .isEqualTo(up);
            assertThat(Arrays.copyOfRange(atClient.data(), beforeDown, atClient.dataBytes()))
                    .as("seed " + seed)
                    .isEqualTo(down);
            onLoop(wire::close);
        }
    }

    private boolean heardAll(byte[] up, int beforeUp, byte[] down, int beforeDown) {
        return atServer.dataBytes() - beforeUp == up.length && atClient.dataBytes() - beforeDown == down.length;
    }

    /** One of the things that can happen to a side. */
    private static void move(SplittableRandom random, MemoryWire.Side side, byte[] all, int[] sent, int which) {
        switch (random.nextInt(6)) {
            case 0, 1 -> {
                int count = Math.min(all.length - sent[which], random.nextInt(random.nextBoolean() ? 100 : 50_000));
                write(side.socket, all, sent[which], count);
                sent[which] += count;
                if (random.nextBoolean() || sent[which] == all.length) {
                    side.socket.flush();
                }
                side.collect();
            }
            case 2, 3, 4 -> side.arrive(1 + random.nextInt(random.nextBoolean() ? 20 : 70_000));
            default -> side.socket.reading(random.nextInt(3) > 0);
        }
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void severalFramesLeaveInOneWrite(Kind kind) {
        shakeHands(kind);
        byte[] frames = noise(new SplittableRandom(1), 4 * 9000);
        onLoop(() -> {
            int writesBefore = wire.server.lower.writes();
            for (int at = 0; at < frames.length; at += 9000) {
                write(wire.server.socket, frames, at, 9000);
            }
            assertThat(wire.server.socket.unsentBytes()).isGreaterThan(frames.length);
            wire.server.socket.flush();
            assertThat(wire.server.lower.writes()).isEqualTo(writesBefore + 1);
            wire.settle();
        });
        assertThat(atClient.data()).isEqualTo(frames);
    }

    @ParameterizedTest
    @ValueSource(strings = {"waits", "closes", "fails"})
    void unflushedRecordsNeverReachAnotherSocket(String fate) {
        shakeHands(new Kind(false, false, false));
        byte[] record = noise(new SplittableRandom(1), TlsShare.RECORD_BYTES);
        onLoop(() -> {
            write(wire.server.socket, record, 0, record.length);
            if (fate.equals("closes")) {
                wire.server.socket.close();
            } else if (fate.equals("fails")) {
                wire.server.lower.failWrites(new OutOfMemoryError("no buffer"));
            }
            write(wire.client.socket, record, 0, 10);
            wire.client.socket.flush();

            assertThat(wire.client.lower.takeSent()).hasSizeBetween(10, 100);
            assertThat(wire.client.socket.outputEnded()).isFalse();
            assertThat(wire.server.socket.outputEnded()).isEqualTo(!fate.equals("waits"));
            wire.settle();
        });
        assertThat(atClient.data()).isEqualTo(fate.equals("waits") ? record : new byte[0]);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aPausedHandlerIsToldNothing(Kind kind) {
        shakeHands(kind);
        onLoop(() -> {
            wire.server.socket.reading(false);
            write(wire.client.socket, new byte[1000], 0, 1000);
            wire.client.socket.flush();
            wire.client.collect();
            assertThat(wire.server.lower.reading()).isFalse();
            wire.server.lower.reading(true);
            wire.server.arrive(Integer.MAX_VALUE);
            assertThat(atServer.dataBytes()).isZero();
            wire.server.socket.reading(true);
            assertThat(atServer.dataBytes()).isZero();
        });
        onLoop(() -> assertThat(atServer.dataBytes()).isEqualTo(1000));
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void whatFollowsTheHandshakeGoesToTheHandlerThatIsSetThen(Kind kind) {
        HandshakeEnd atOnce = new HandshakeEnd(socket -> {
            socket.handler(atServer);
            socket.begin(true);
        });
        onLoop(() -> {
            wire = new MemoryWire(worker, kind.client(), kind.server(), atOnce);
            for (int i = 0; i < 10 && !wire.client.handshake.isOver(); i++) {
                wire.client.collect();
                wire.server.collect();
                wire.server.arrive(Integer.MAX_VALUE);
                wire.client.arrive(Integer.MAX_VALUE);
            }
            write(wire.client.socket, new byte[5], 0, 5);
            wire.client.socket.flush();
            wire.settle();
            assertThat(atServer.dataBytes()).isEqualTo(5);
        });
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aMessageIsOneWriteBelowAndNothingIsHeldBehindIt(Kind kind) {
        shakeHands(kind);
        onLoop(() -> {
            write(wire.server.socket, new byte[10], 0, 10);
            wire.server.socket.flush();
            wire.settle();
            int before = wire.server.lower.writes();
            ByteBuf head = Unpooled.directBuffer().writeZero(300);
            ByteBuf body = Unpooled.directBuffer().writeZero(60_000);
            wire.server.socket.write(head, body, 100);
            wire.server.socket.write(body, 200);
            assertThat(wire.server.socket.unsentBytes()).isEqualTo(600);
            assertThat(wire.server.lower.writes()).isEqualTo(before);
            wire.server.socket.flush();
            assertThat(wire.server.lower.writes()).isEqualTo(before + 1);
            assertThat(wire.server.socket.unsentBytes()).isZero();
            wire.server.socket.write(body, 59_700);
            wire.server.socket.flush();
            assertThat(wire.server.lower.writes()).isEqualTo(before + 2);
            head.release();
            body.release();
            wire.settle();
        });
        assertThat(atClient.dataBytes()).isEqualTo(10 + 600 + 59_700);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void anEndWithoutCloseNotifyIsAFailure(Kind kind) {
        shakeHands(kind);
        onLoop(() -> {
            write(wire.client.socket, new byte[5], 0, 5);
            wire.client.socket.flush();
            wire.client.lower.endOutput();
            wire.settle();
            wire.server.arrive(1);
        });
        assertThat(atServer.dataBytes()).isEqualTo(5);
        assertThat(atServer.told()).containsExactly("failed");
        assertThat(atServer.cause()).isInstanceOf(EOFException.class);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void aSpoiltRecordIsAFailureBehindWhatCameBefore(Kind kind) {
        shakeHands(kind);
        onLoop(() -> {
            write(wire.client.socket, new byte[5], 0, 5);
            wire.client.socket.flush();
            wire.client.collect();
            wire.server.smuggle(new byte[] {23, 3, 3, 0, 32});
            wire.server.smuggle(new byte[32]);
            wire.server.arrive(Integer.MAX_VALUE);
            wire.server.collect();
        });
        assertThat(atServer.dataBytes()).isEqualTo(5);
        assertThat(atServer.told()).containsExactly("failed");
        assertThat(atServer.cause()).isInstanceOf(SSLException.class);
        assertThat(wire.client.coming()).as("an alert").isPositive();
    }

    @Test
    void oneByteRecordsAreToldTogether() {
        shakeHands(new Kind(false, false, false));
        onLoop(() -> {
            IntStream.range(0, 3000).forEach(i -> {
                write(wire.client.socket, new byte[] {(byte) i}, 0, 1);
                wire.client.socket.flush();
            });
            wire.settle();
        });
        assertThat(atServer.dataBytes()).isEqualTo(3000);
    }

    @Test
    void closingWithUnsentBytesSaysNothingThatWouldLookComplete() {
        shakeHands(new Kind(false, false, false));
        onLoop(() -> {
            wire.settle();
            write(wire.server.socket, new byte[100], 0, 100);
            wire.server.socket.close();
            wire.server.collect();
            assertThat(wire.client.coming()).isZero();
        });
    }

    @Test
    void garbageIsAFailedHandshake() {
        onLoop(() -> {
            wire = new MemoryWire(worker, NEWEST.clientEngine("localhost"), NEWEST.serverEngine());
            wire.server.smuggle("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            wire.server.arrive(Integer.MAX_VALUE);
            assertThat(wire.server.handshake.awaitFailure()).isInstanceOf(SSLException.class);
        });
    }

    @Test
    void noCommonVersionIsToldToBothWithAnAlert() {
        try (TestTls tls13 = new TestTls("TLSv1.3")) {
            onLoop(() -> {
                wire = new MemoryWire(worker, TLS12.clientEngine("localhost"), tls13.serverEngine());
                wire.settle();
                assertThat(wire.server.handshake.awaitFailure()).isInstanceOf(SSLException.class);
                assertThat(wire.client.handshake.awaitFailure()).hasStackTraceContaining("PROTOCOL_VERSION");
                wire.close();
            });
            wire = null;
        }
    }
}
