package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.net.loop.Transport;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.MarkedStream;
import io.millrace.proxy.testing.OpenDescriptors;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.TestTransport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Bulk through a node: every byte in its place, with pauses, half-closes and cuts anywhere. */
@Timeout(60)
@ExtendWith(CleanState.class)
@Tag("lab")
class BulkIT {

    private static final int CUT_CONNECTIONS = 2_000;

    /** What two workers keep: eight pipes each, of two descriptors. */
    private static final int KEPT_FOR_USE = 2 * 8 * 2;

    private static final int MEGABYTE = 1024 * 1024;

    private final long seed = System.nanoTime();
    private final SplittableRandom random = new SplittableRandom(seed);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicInteger numbers = new AtomicInteger();

    /** What backends received and should not have. */
    private final Queue<AssertionError> strange = new ConcurrentLinkedQueue<>();

    private ServerSocket backend;

    @BeforeEach
    void listen() throws IOException {
        backend = new ServerSocket(0, 256, InetAddress.getLoopbackAddress());
    }

    @AfterEach
    void stop() throws Exception {
        backend.close();
        threads.shutdown();
        assertThat(threads.awaitTermination(20, TimeUnit.SECONDS)).isTrue();
        assertThat(strange).as("seed %d", seed).isEmpty();
    }

    private String endpoint() {
        return "127.0.0.1:" + backend.getLocalPort();
    }

    private Socket client(InetSocketAddress address) throws IOException {
        Socket client = new Socket(address.getAddress(), address.getPort());
        client.setSoTimeout(20_000);
        return client;
    }

    /** How many of the next bytes of a stream could be sent, in pieces of any size and with pauses. */
    private CompletableFuture<Long> sends(Socket socket, MarkedStream stream, int bytes) {
        SplittableRandom own = random.split();
        return counted(
                stream,
                end -> {
                    while (stream.position() < end) {
                        int most = own.nextInt(4) == 0 ? 500 : 300_000;
                        int length = (int) Math.min(end - stream.position(), 1 + own.nextInt(most));
                        stream.send(socket.getOutputStream(), length);
                        pause(own);
                    }
                },
                bytes);
    }

    /** How many of the next bytes of a stream arrived, each of them the right one. */
    private CompletableFuture<Long> receives(Socket socket, MarkedStream stream, int atMost) {
        SplittableRandom own = random.split();
        byte[] buffer = new byte[200_000];
        return counted(
                stream,
                end -> {
                    int received = 0;
                    while (stream.position() < end && received >= 0) {
                        int most = (int) Math.min(end - stream.position(), 1 + own.nextInt(buffer.length));
                        received = stream.receive(socket.getInputStream(), buffer, most);
                        pause(own);
                    }
                },
                atMost);
    }

    @FunctionalInterface
    private interface Passage {
        void until(long end) throws IOException;
    }

    /** By how many bytes a stream moves on, up to {@code bytes}, if it is not cut before. */
    private CompletableFuture<Long> counted(MarkedStream stream, Passage passage, int bytes) {
        return CompletableFuture.supplyAsync(
                () -> {
                    long start = stream.position();
                    try {
                        passage.until(start + bytes);
                    } catch (IOException ignored) {
                        // A cut: what passed before it counts.
                    }
                    return stream.position() - start;
                },
                threads);
    }

    private static void pause(SplittableRandom random) {
        if (random.nextInt(8) == 0) {
            LockSupport.parkNanos(random.nextInt(3_000_000));
        }
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(30, TimeUnit.SECONDS);
    }

    private void assertAll(CompletableFuture<Long> passed, long bytes) throws Exception {
        assertThat(get(passed)).as("seed %d", seed).isEqualTo(bytes);
    }

    @Test
    void relayedStreamsArriveWholeInBothDirectionsAtOnceAndEndEachForItself() throws Exception {
        try (TestNode node = TestNode.start(Setup.tcp(endpoint()));
                Socket client = client(node.address("db"));
                Socket server = backend.accept()) {
            CompletableFuture<Long> up = sends(client, new MarkedStream(1), 12 * MEGABYTE);
            CompletableFuture<Long> down = sends(server, new MarkedStream(2), 8 * MEGABYTE);
            CompletableFuture<Long> upEnd = receives(server, new MarkedStream(1), Integer.MAX_VALUE);
            CompletableFuture<Long> downEnd = receives(client, new MarkedStream(2), Integer.MAX_VALUE);
            assertAll(up, 12 * MEGABYTE);
            client.shutdownOutput();
            assertAll(upEnd, 12 * MEGABYTE);
            assertAll(down, 8 * MEGABYTE);
            server.shutdownOutput();
            assertAll(downEnd, 8 * MEGABYTE);
        }
    }

    @Test
    void aLargeUploadAndALargeAnswerOnOneKeptConnectionArriveWhole() throws Exception {
        try (TestNode node = TestNode.start(1, Setup.http(endpoint()));
                Socket client = client(node.web())) {
            DataInputStream answers = new DataInputStream(client.getInputStream());
            Socket server = null;
            for (int round = 0; round < 3; round++) {
                int upBytes = 200_000 + random.nextInt(3 * MEGABYTE);
                int downBytes = 200_000 + random.nextInt(3 * MEGABYTE);
                writeHead(client, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + upBytes);
                CompletableFuture<Long> up = sends(client, new MarkedStream(2 * round), upBytes);
                if (server == null) {
                    server = backend.accept();
                }
                readHead(server.getInputStream());
                assertAll(receives(server, new MarkedStream(2 * round), upBytes), upBytes);
                assertAll(up, upBytes);
                writeHead(server, "HTTP/1.1 200 OK\r\nContent-Length: " + downBytes);
                CompletableFuture<Long> down = sends(server, new MarkedStream(2 * round + 1), downBytes);
                assertThat(readHead(answers)).startsWith("HTTP/1.1 200");
                assertAll(receives(client, new MarkedStream(2 * round + 1), downBytes), downBytes);
                assertAll(down, downBytes);
            }
            server.close();
        }
    }

    /** In halves: the second half of the upload waits for the first one of the answer, so that neither is held back for the other. */
    @Test
    void aLargeUploadAndItsLargeAnswerPassAtTheSameTime() throws Exception {
        int half = 6 * MEGABYTE;
        MarkedStream sentUp = new MarkedStream(1);
        MarkedStream receivedUp = new MarkedStream(1);
        MarkedStream sentDown = new MarkedStream(2);
        MarkedStream receivedDown = new MarkedStream(2);
        try (TestNode node = TestNode.start(1, Setup.http(endpoint()));
                Socket client = client(node.web())) {
            writeHead(client, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + 2 * half);
            try (Socket server = backend.accept()) {
                readHead(server.getInputStream());
                writeHead(server, "HTTP/1.1 200 OK\r\nContent-Length: " + (2 * half + 1));
                assertThat(readHead(client.getInputStream())).startsWith("HTTP/1.1 200");
                for (int i = 0; i < 2; i++) {
                    CompletableFuture<Long> up = sends(client, sentUp, half);
                    CompletableFuture<Long> down = sends(server, sentDown, half);
                    CompletableFuture<Long> upEnd = receives(server, receivedUp, half);
                    assertAll(receives(client, receivedDown, half), half);
                    assertAll(upEnd, half);
                    assertAll(up, half);
                    assertAll(down, half);
                }
                assertAll(sends(server, sentDown, 1), 1);
                assertAll(receives(client, receivedDown, 1), 1);
            }
        }
    }

    private static void writeHead(Socket socket, String head) throws IOException {
        socket.getOutputStream().write((head + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    private static String readHead(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = readOne(in, head);
            assertThat(next).as("no head, only: %s", head).isNotNegative();
            head.append((char) next);
        }
        return head.toString();
    }

    private static int readOne(InputStream in, CharSequence soFar) throws IOException {
        try {
            return in.read();
        } catch (SocketTimeoutException e) {
            throw new AssertionError("no head in time, only: " + soFar, e);
        }
    }

    /** Where they are copied, they come with the last of the answer, which then is a bad one and cut off. */
    @Test
    void bytesBehindALargeAnswerEndTheConnectionOfTheBackendAndReachNobody() throws Exception {
        try (TestNode node = TestNode.start(1, Setup.http(endpoint()));
                Socket client = client(node.web())) {
            writeHead(client, "GET / HTTP/1.1\r\nHost: a");
            try (Socket server = backend.accept()) {
                readHead(server.getInputStream());
                writeHead(server, "HTTP/1.1 200 OK\r\nContent-Length: " + MEGABYTE);
                CompletableFuture<Long> sent = sends(server, new MarkedStream(1), MEGABYTE + 1000);
                readHead(client.getInputStream());
                long received = get(receives(client, new MarkedStream(1), MEGABYTE));
                if (TestTransport.inForce() == Transport.EPOLL) {
                    assertThat(received).isEqualTo(MEGABYTE);
                    assertAll(sent, MEGABYTE + 1000);
                } else if (received < MEGABYTE) {
                    assertThat(ended(client)).as("the client cut off").isTrue();
                }
                Await.until("the backend cut off", () -> ended(server));
            }
        }
    }

    /** An end, or a reset, whichever is seen. */
    private static boolean ended(Socket socket) {
        try {
            return socket.getInputStream().read() < 0;
        } catch (IOException reset) {
            return true;
        }
    }

    @Test
    void aBackendThatIsLostWithinALargeAnswerCutsTheClientOff() throws Exception {
        try (TestNode node = TestNode.start(1, Setup.http(endpoint()));
                Socket client = client(node.web())) {
            writeHead(client, "GET / HTTP/1.1\r\nHost: a");
            try (Socket server = backend.accept()) {
                readHead(server.getInputStream());
                writeHead(server, "HTTP/1.1 200 OK\r\nContent-Length: " + 5 * MEGABYTE);
                CompletableFuture<Long> sent = sends(server, new MarkedStream(1), 3 * MEGABYTE);
                readHead(client.getInputStream());
                CompletableFuture<Long> received = receives(client, new MarkedStream(1), Integer.MAX_VALUE);
                assertAll(sent, 3 * MEGABYTE);
                server.shutdownOutput();
                assertThat(get(received)).as("seed %d", seed).isBetween(1L, 3L * MEGABYTE);
            }
        }
    }

    @Test
    @Tag("soak")
    void bulkConnectionsThatAreCutAnywhereCarryNothingStrangeAndLeaveNoDescriptorAndNoPipe() throws Exception {
        try (TestNode node = TestNode.start(Setup.tcp(endpoint()))) {
            SplittableRandom served = random.split();
            threads.execute(() -> serveUntilCut(served));
            for (int i = 0; i < 20; i++) {
                cutOne(node.address("db"), random.split());
            }
            node.requireIdle();
            int before = OpenDescriptors.count();
            List<CompletableFuture<Void>> running = new ArrayList<>();
            for (int lane = 0; lane < 4; lane++) {
                SplittableRandom own = random.split();
                running.add(CompletableFuture.runAsync(
                        () -> {
                            for (int i = 0; i < CUT_CONNECTIONS / 4; i++) {
                                cutOne(node.address("db"), own);
                            }
                        },
                        threads));
            }
            for (CompletableFuture<Void> lane : running) {
                lane.get(40, TimeUnit.SECONDS);
            }
            node.requireIdle();
            Await.until(
                    "descriptors: " + before + ", with pipes kept for use, is " + OpenDescriptors.described(),
                    () -> OpenDescriptors.count() <= before + KEPT_FOR_USE);
        }
    }

    /** Tells its number first, from which the content of both directions follows. */
    private void cutOne(InetSocketAddress address, SplittableRandom random) {
        int number = numbers.incrementAndGet();
        MarkedStream up = new MarkedStream(number);
        MarkedStream down = new MarkedStream(-number);
        try (Socket client = client(address)) {
            new DataOutputStream(client.getOutputStream()).writeInt(number);
            byte[] buffer = new byte[200_000];
            int reads = random.nextInt(8);
            for (int i = 0; i < reads; i++) {
                down.receive(client.getInputStream(), buffer, 1 + random.nextInt(buffer.length));
                if (random.nextInt(4) == 0) {
                    up.send(client.getOutputStream(), random.nextInt(buffer.length));
                }
            }
            if (random.nextBoolean()) {
                client.setSoLinger(true, 0);
            }
        } catch (IOException cut) {
            assertThat(cut).as("seed %d", seed).isNotInstanceOf(SocketTimeoutException.class);
        }
    }

    private void serveUntilCut(SplittableRandom random) {
        while (!backend.isClosed()) {
            try {
                Socket server = backend.accept();
                SplittableRandom own = random.split();
                threads.execute(() -> serve(server, own));
            } catch (IOException closed) {
                return;
            }
        }
    }

    /** Sends more than anybody takes, or a part and then cuts; takes what has come meanwhile. */
    private void serve(Socket server, SplittableRandom random) {
        try (server) {
            InputStream in = server.getInputStream();
            int number = new DataInputStream(in).readInt();
            MarkedStream up = new MarkedStream(number);
            MarkedStream down = new MarkedStream(-number);
            byte[] buffer = new byte[100_000];
            int chunks = 1 + random.nextInt(40);
            for (int i = 0; i < chunks; i++) {
                down.send(server.getOutputStream(), buffer.length);
                if (in.available() > 0) {
                    up.receive(in, buffer, buffer.length);
                }
            }
            if (random.nextBoolean()) {
                server.setSoLinger(true, 0);
            }
        } catch (IOException cut) {
            return;
        } catch (AssertionError e) {
            strange.add(e);
        }
    }
}
