package io.millrace.proxy.lab.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.MarkedStream;
import io.millrace.proxy.testing.OpenDescriptors;
import io.millrace.proxy.testing.TestNode;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Thousands of connections of both kinds of listener, from several addresses, which both of their ends cut in any phase, with
 * bodies under way. Each has a number, which its client tells first, and all that it carries either way follows from that.
 *
 * <p>Limits: {@value #LANES} connections at once. Chance: {@code -Dmillrace.cut.seed}, printed; what the peers do follows from it.
 */
@Timeout(300)
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_EJECTED", "ZONE_MARKED", "FAILOVER", "PANIC_ENTERED", "POOL_EMPTY", "answer not passed on"})
final class CutAnywhereIT {

    private static final int LANES = 32;
    private static final int ADDRESSES = 8;
    private static final int LARGEST_BODY_BYTES = 1 << 20;
    private static final int LARGEST_PIECE_BYTES = 100_000;

    /** The head of a request: its number and the length of its body. */
    private static final Pattern REQUEST = Pattern.compile("(?is)[A-Z]+ /(\\d+) .*\r\ncontent-length: (\\d+)\r\n.*");

    private static final int PATIENCE_MILLIS = 20_000;

    /** Much shorter, so that a client that waits for a backend that waits for the client is released by it. */
    private static final int BACKEND_PATIENCE_MILLIS = 200;

    private static final long SEED = Long.getLong("millrace.cut.seed", System.nanoTime());

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicInteger begun = new AtomicInteger();

    /** What backends received and should not have. */
    private final Queue<AssertionError> strange = new ConcurrentLinkedQueue<>();

    private final long ownPipes = pipes();
    private ServerSocket http;
    private ServerSocket tcp;

    @BeforeEach
    void listen() throws IOException {
        System.out.println("cut anywhere: seed " + SEED);
        SplittableRandom random = new SplittableRandom(SEED);
        http = new ServerSocket(0, 512, InetAddress.getLoopbackAddress());
        tcp = new ServerSocket(0, 512, InetAddress.getLoopbackAddress());
        SplittableRandom ofHttp = random.split();
        SplittableRandom ofTcp = random.split();
        threads.execute(() -> accept(http, ofHttp, CutAnywhereIT::answer));
        threads.execute(() -> accept(tcp, ofTcp, CutAnywhereIT::exchangeBytes));
    }

    @AfterEach
    void stop() throws Exception {
        http.close();
        tcp.close();
        threads.shutdown();
        assertThat(threads.awaitTermination(30, TimeUnit.SECONDS)).isTrue();
        assertThat(strange).as("seed %d", SEED).isEmpty();
    }

    /** Short times, so that a client that waits for what nobody owes it is let go. */
    private String config() {
        return """
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    pool: web
                    timeouts: { request-head: 500ms, request-body: 500ms, client-idle: 500ms }
                  - { name: db, bind: 127.0.0.1:0, protocol: tcp, pool: db }
                pools:
                  - { name: web, idle-connections: { age: 500ms }, zones: [ { name: a, role: primary, endpoints: [ "127.0.0.1:%d" ] } ] }
                  - { name: db, zones: [ { name: a, role: primary, endpoints: [ "127.0.0.1:%d" ] } ] }
                """.formatted(http.getLocalPort(), tcp.getLocalPort());
    }

    @Test
    @Tag("traffic")
    void carriesNothingStrangeAndLeavesNoDescriptorAndNoPipe() throws Exception {
        cut(1_000);
    }

    @Test
    @Tag("soak")
    void tenThousandConnectionsCarryNothingStrangeAndLeaveNothing() throws Exception {
        cut(10_000);
    }

    private void cut(int connections) throws Exception {
        try (TestNode node = TestNode.start(config())) {
            SplittableRandom random = new SplittableRandom(~SEED);
            lanes(node, random, LANES * 4);
            requireRest(node);
            int before = OpenDescriptors.count();
            lanes(node, random, connections);
            requireRest(node);
            Await.until(
                    Duration.ofSeconds(20),
                    () -> "descriptors: " + before + " (seed " + SEED + "), but " + byKind(),
                    () -> OpenDescriptors.count() <= before);
        }
    }

    private void lanes(TestNode node, SplittableRandom random, int connections) throws Exception {
        begun.set(0);
        List<Future<?>> running = new ArrayList<>();
        for (int lane = 0; lane < LANES; lane++) {
            SplittableRandom own = random.split();
            running.add(threads.submit(() -> {
                for (int number = begun.incrementAndGet(); number <= connections; number = begun.incrementAndGet()) {
                    boolean web = own.nextBoolean();
                    cutOne(node.address(web ? "web" : "db"), web, number, own);
                }
                return null;
            }));
        }
        for (Future<?> lane : running) {
            lane.get(240, TimeUnit.SECONDS);
        }
    }

    /** No connection, no busy loop, and no pipe but those that the process was born with. */
    private void requireRest(TestNode node) {
        Await.until(
                Duration.ofSeconds(20),
                () -> "no connection open, seed " + SEED + ":\n" + node.meters(),
                () -> node.meter("millrace.connections.open") == 0);
        node.requireIdle();
        Await.until(
                Duration.ofSeconds(20),
                () -> "pipes: " + ownPipes + ", seed " + SEED + ", but " + byKind(),
                () -> pipes() <= ownPipes);
    }

    private static long pipes() {
        return OpenDescriptors.now().stream()
                .filter(open -> open.contains("pipe:"))
                .count();
    }

    private static String byKind() {
        return OpenDescriptors.now().stream()
                .map(open -> open.replaceAll("^\\d+ |:.*", ""))
                .collect(Collectors.groupingBy(kind -> kind, Collectors.counting()))
                .toString();
    }

    // ---- clients --------------------------------------------------------------------------------------------------

    private static void cutOne(InetSocketAddress address, boolean web, int number, SplittableRandom random) {
        try (Socket client = new Socket()) {
            client.bind(new InetSocketAddress("127.0.0." + (2 + random.nextInt(ADDRESSES)), 0));
            client.setSoTimeout(PATIENCE_MILLIS);
            client.connect(address);
            Answer answer = new Answer(client.getInputStream(), web, answerTo(number));
            if (random.nextInt(10) > 0) {
                speak(client.getOutputStream(), web, number, answer, random);
            }
            end(client, answer, random);
        } catch (IOException cut) {
            assertThat(cut).as("seed %d", SEED).isNotInstanceOf(SocketTimeoutException.class);
        }
    }

    private static MarkedStream requestOf(int number) {
        return new MarkedStream(number);
    }

    private static MarkedStream answerTo(int number) {
        return new MarkedStream(-number);
    }

    private static void speak(OutputStream out, boolean web, int number, Answer answer, SplittableRandom random)
            throws IOException {
        int bodyBytes = random.nextInt(3) == 0 ? 1 + random.nextInt(LARGEST_BODY_BYTES) : 0;
        byte[] head = web
                ? requestHead(number, bodyBytes)
                : ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
        if (random.nextInt(10) == 0) {
            out.write(head, 0, random.nextInt(head.length + 1));
            return;
        }
        out.write(head);
        sendPart(out, requestOf(number), bodyBytes, random);
        answer.readSome(random);
    }

    private static byte[] requestHead(int number, int bodyBytes) {
        String start = bodyBytes == 0 ? "GET /" : "POST /";
        return ascii(start + number + " HTTP/1.1\r\nHost: a\r\nContent-Length: " + bodyBytes + "\r\n\r\n");
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** All of it, or any part. */
    private static void sendPart(OutputStream out, MarkedStream content, int bytes, SplittableRandom random)
            throws IOException {
        int left = random.nextBoolean() ? bytes : random.nextInt(bytes + 1);
        while (left > 0) {
            int length = Math.min(left, 1 + random.nextInt(LARGEST_PIECE_BYTES));
            content.send(out, length);
            left -= length;
        }
    }

    private static void readSome(InputStream in, MarkedStream content, SplittableRandom random) throws IOException {
        byte[] piece = new byte[LARGEST_PIECE_BYTES];
        int reads = random.nextInt(6);
        for (int i = 0; i < reads; i++) {
            if (in.available() == 0 && random.nextBoolean()
                    || content.receive(in, piece, 1 + random.nextInt(piece.length)) < 0) {
                return;
            }
        }
    }

    /** What comes back to a client: the bytes of its own connection, over HTTP behind a head. The node's own answers are not read on. */
    private static final class Answer {
        private final InputStream in;
        private final boolean web;
        private final MarkedStream content;
        private String head = "";

        Answer(InputStream in, boolean web, MarkedStream content) {
            this.in = in;
            this.web = web;
            this.content = content;
        }

        void readSome(SplittableRandom random) throws IOException {
            if (web && head.isEmpty() && (in.available() > 0 || random.nextBoolean())) {
                head = readHead(in);
            }
            if (!web || head.startsWith("HTTP/1.1 200 ")) {
                CutAnywhereIT.readSome(in, content, random);
            }
        }
    }

    /** With a reset, with FIN, or with FIN and a last look. */
    private static void end(Socket client, Answer answer, SplittableRandom random) throws IOException {
        switch (random.nextInt(3)) {
            case 0 -> client.setSoLinger(true, 0);
            case 1 -> client.shutdownOutput();
            default -> answer.readSome(random);
        }
    }

    // ---- backends -------------------------------------------------------------------------------------------------

    @FunctionalInterface
    private interface Script {
        void serve(Socket server, SplittableRandom random) throws IOException;
    }

    private void accept(ServerSocket listening, SplittableRandom random, Script script) {
        while (!listening.isClosed()) {
            try {
                Socket server = listening.accept();
                SplittableRandom own = random.split();
                threads.execute(() -> serve(server, own, script));
            } catch (IOException closed) {
                return;
            }
        }
    }

    private void serve(Socket server, SplittableRandom random, Script script) {
        try (server) {
            server.setSoTimeout(BACKEND_PATIENCE_MILLIS);
            script.serve(server, random);
            if (random.nextInt(3) == 0) {
                server.setSoLinger(true, 0);
            }
        } catch (IOException cut) {
            return;
        } catch (AssertionError e) {
            strange.add(e);
        }
    }

    private static void exchangeBytes(Socket server, SplittableRandom random) throws IOException {
        byte[] head = server.getInputStream().readNBytes(Integer.BYTES);
        if (head.length < Integer.BYTES || random.nextInt(10) == 0) {
            return;
        }
        int number = ByteBuffer.wrap(head).getInt();
        sendPart(server.getOutputStream(), answerTo(number), random.nextInt(2 * LARGEST_BODY_BYTES), random);
        readSome(server.getInputStream(), requestOf(number), random);
    }

    /** Answers, early or late, whole or in part, and now and then on a kept connection. */
    private static void answer(Socket server, SplittableRandom random) throws IOException {
        do {
            Matcher head = REQUEST.matcher(readHead(server.getInputStream()));
            if (!head.matches() || random.nextInt(10) == 0) {
                return;
            }
            int number = Integer.parseInt(head.group(1));
            boolean wholeRequest = random.nextInt(4) > 0;
            if (wholeRequest) {
                readAll(server.getInputStream(), requestOf(number), Integer.parseInt(head.group(2)));
            }
            int answerBytes = random.nextInt(random.nextBoolean() ? 2_000 : 2 * LARGEST_BODY_BYTES);
            boolean wholeAnswer = random.nextInt(3) > 0;
            server.getOutputStream().write(ascii("HTTP/1.1 200 OK\r\nContent-Length: " + answerBytes + "\r\n\r\n"));
            if (!wholeAnswer) {
                sendPart(server.getOutputStream(), answerTo(number), answerBytes, random);
                return;
            }
            answerTo(number).send(server.getOutputStream(), answerBytes);
            if (!wholeRequest) {
                return;
            }
        } while (random.nextInt(4) > 0);
    }

    private static void readAll(InputStream in, MarkedStream content, int bytes) throws IOException {
        byte[] piece = new byte[LARGEST_PIECE_BYTES];
        while (content.position() < bytes) {
            if (content.receive(in, piece, (int) Math.min(piece.length, bytes - content.position())) < 0) {
                throw new EOFException("the body is cut");
            }
        }
    }

    /** With the empty line at its end, or nothing when the connection ends before. */
    private static String readHead(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = in.read();
            if (next < 0) {
                return "";
            }
            head.append((char) next);
        }
        return head.toString();
    }
}
