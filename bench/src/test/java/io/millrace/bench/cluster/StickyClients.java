package io.millrace.bench.cluster;

import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A process with HTTP, UDP and database clients that keep sending to one address and remember their backends.
 *
 * <p>Arguments: the virtual address and the number of {@link DatabasePools}. For each line of input, an instant of
 * {@link System#nanoTime}, it waits until every client has been served after that instant, and prints a {@link Report}
 * of the time since the last.
 */
final class StickyClients {
    private static final int BUSY_HTTP = 24;
    /** These leave their keep-alive connections idle for longer than a move takes. */
    private static final int SLOW_HTTP = 8;

    private static final int UDP = 32;
    private static final int FIRST_DATABASE = BUSY_HTTP + SLOW_HTTP + UDP;
    private static final int DATABASE_MILLIS = 100;
    private static final int SLOW_MILLIS = 2000;
    static final int TIMEOUT_MILLIS = 1000;

    /**
     * What the clients saw.
     *
     * @param moved HTTP and UDP responses from another backend than the client's previous one
     * @param lost TCP connections that broke during a request, or could not be made
     * @param lostLate those of them whose request began after the given instant; timeouts count only as silence
     * @param silenceMillis the longest time without a reply for any UDP client; each sends every 20 ms
     * @param httpSilenceMillis the same for any HTTP client that sends every 50 ms
     * @param mostLost the most requests that one client lost
     * @param mostBroken the same without timeouts
     */
    record Report(
            long served,
            long moved,
            long lost,
            long lostLate,
            long silenceMillis,
            long httpSilenceMillis,
            long backends,
            long mostLost,
            long mostBroken,
            long fromLeaders,
            long fromStandbys) {
        static Report parse(String line) {
            long[] n = Arrays.stream(line.split(" ", -1))
                    .mapToLong(Long::parseLong)
                    .toArray();
            return new Report(n[0], n[1], n[2], n[3], n[4], n[5], n[6], n[7], n[8], n[9], n[10]);
        }
    }

    private final InetAddress address;
    private final int count;
    private final Map<Integer, String> backends = new HashMap<>();
    private final Map<Integer, Long> servedNanos = new HashMap<>();
    private final Map<Integer, Long> heardNanos = new HashMap<>();
    private final List<Long> breaksBegunNanos = new ArrayList<>();
    private final int[] lost;
    private final int[] broken;
    private long fromLeaders;
    private long fromStandbys;
    private long served;
    private long moved;
    private long silenceNanos;
    private long httpSilenceNanos;

    private StickyClients(InetAddress address, int databases) {
        this.address = address;
        count = FIRST_DATABASE + databases;
        lost = new int[count];
        broken = new int[count];
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A client that dies is never served, which the test notices.
    public static void main(String[] args) throws Exception {
        StickyClients clients = new StickyClients(InetAddress.getByName(args[0]), Integer.parseInt(args[1]));
        ScheduledExecutorService threads = Executors.newScheduledThreadPool(clients.count + 1);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        String line = input.readLine();
        for (int i = 0; i < BUSY_HTTP + SLOW_HTTP; i++) {
            long pause = i < BUSY_HTTP ? 50 : SLOW_MILLIS;
            threads.scheduleWithFixedDelay(
                    clients.new HttpClient(i)::request, i * pause / SLOW_HTTP % pause, pause, TimeUnit.MILLISECONDS);
        }
        for (int i = 0; i < UDP; i++) {
            UdpClient client = clients.new UdpClient(BUSY_HTTP + SLOW_HTTP + i);
            threads.execute(client::receive);
            threads.scheduleAtFixedRate(client::send, 0, 20, TimeUnit.MILLISECONDS);
        }
        for (int i = FIRST_DATABASE; i < clients.count; i++) {
            threads.scheduleWithFixedDelay(
                    clients.new HttpClient(i)::request, i, DATABASE_MILLIS, TimeUnit.MILLISECONDS);
        }
        for (; line != null; line = input.readLine()) {
            System.out.println(clients.report(Long.parseLong(line)));
        }
        System.exit(0);
    }

    private synchronized String report(long afterNanos) throws InterruptedException {
        while (servedNanos.size() < count || servedNanos.values().stream().anyMatch(at -> at - afterNanos < 0)) {
            wait();
        }
        long late = breaksBegunNanos.stream().filter(at -> at - afterNanos >= 0).count();
        String report = LongStream.of(
                        served,
                        moved,
                        IntStream.of(lost).sum(),
                        late,
                        silenceNanos / 1_000_000,
                        httpSilenceNanos / 1_000_000,
                        new HashSet<>(backends.values()).size(),
                        IntStream.of(lost).max().orElseThrow(),
                        IntStream.of(broken).max().orElseThrow(),
                        fromLeaders,
                        fromStandbys)
                .mapToObj(Long::toString)
                .collect(Collectors.joining(" "));
        served = 0;
        moved = 0;
        silenceNanos = 0;
        httpSilenceNanos = 0;
        fromLeaders = 0;
        fromStandbys = 0;
        Arrays.fill(lost, 0);
        Arrays.fill(broken, 0);
        breaksBegunNanos.clear();
        return report;
    }

    private synchronized void onResponse(int client, long begunNanos, String backend) {
        served++;
        if (client < FIRST_DATABASE) {
            onStickyResponse(client, backend);
        } else if (Integer.parseInt(backend) == DatabasePools.LEADER_PORT) {
            fromLeaders++;
        } else {
            fromStandbys++;
        }
        servedNanos.put(client, begunNanos);
        notifyAll();
    }

    private void onStickyResponse(int client, String backend) {
        long now = System.nanoTime();
        long silentNanos = now - heardNanos.getOrDefault(client, now);
        heardNanos.put(client, now);
        if (client < BUSY_HTTP) {
            httpSilenceNanos = Math.max(httpSilenceNanos, silentNanos);
        } else if (client >= BUSY_HTTP + SLOW_HTTP) {
            silenceNanos = Math.max(silenceNanos, silentNanos);
        }
        String before = backends.put(client, backend);
        if (before != null && !before.equals(backend)) {
            System.err.println(Instant.now() + " client " + client + " moved from " + before + " to " + backend);
            moved++;
        }
    }

    private synchronized void onFailure(int client, long begunNanos, IOException cause) {
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos);
        System.err.println(Instant.now() + " client " + client + " failed after " + millis + " ms: " + cause);
        lost[client]++;
        if (!(cause instanceof SocketTimeoutException)) {
            broken[client]++;
            breaksBegunNanos.add(begunNanos);
        }
    }

    /**
     * Reuses its connection until the server ends it, and never retries. The client of a database connects for each
     * request, so that it sees every decision of its pool.
     */
    private final class HttpClient {
        private final int number;
        private @Nullable Socket socket;

        HttpClient(int number) {
            this.number = number;
        }

        void request() {
            long begunNanos = System.nanoTime();
            try {
                onResponse(number, begunNanos, exchange(connection()));
            } catch (IOException e) {
                onFailure(number, begunNanos, e);
                close();
            }
        }

        private Socket connection() throws IOException {
            if (socket != null && closedByServer(socket)) {
                close();
            }
            if (socket == null) {
                socket = new Socket();
                int port = number < FIRST_DATABASE
                        ? Population.Web.PORT
                        : DatabasePools.FIRST_LISTENER_PORT + number - FIRST_DATABASE;
                socket.connect(new InetSocketAddress(address, port), TIMEOUT_MILLIS);
            }
            socket.setSoTimeout(TIMEOUT_MILLIS);
            return socket;
        }

        private boolean closedByServer(Socket idle) throws IOException {
            idle.setSoTimeout(1);
            try {
                return idle.getInputStream().read() < 0;
            } catch (SocketTimeoutException stillOpen) {
                return false;
            }
        }

        private String exchange(Socket connection) throws IOException {
            String request =
                    "GET / HTTP/1.1\r\nHost: shop\r\nCookie: session=" + SessionKeys.cookie(number) + "\r\n\r\n";
            connection.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            InputStream in = new BufferedInputStream(connection.getInputStream());
            String status = Population.Web.line(in);
            if (!status.startsWith("HTTP/1.1 200")) {
                throw new IOException(status);
            }
            boolean last = number >= FIRST_DATABASE;
            for (String line = status; !line.isEmpty(); line = Population.Web.line(in)) {
                last |= line.equalsIgnoreCase("connection: close");
            }
            byte[] port = in.readNBytes(4);
            if (port.length < 4) {
                throw new IOException("the body is cut short");
            }
            if (last) {
                close();
            }
            return new String(port, StandardCharsets.US_ASCII);
        }

        private void close() {
            try {
                if (socket != null) {
                    socket.close();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            socket = null;
        }
    }

    /** One flow. It accepts replies from the virtual address only. */
    private final class UdpClient {
        private final int number;
        private final DatagramSocket socket = new DatagramSocket();

        UdpClient(int number) throws IOException {
            this.number = number;
        }

        void send() {
            try {
                socket.send(new DatagramPacket(new byte[1], 1, address, Population.Game.PORT));
            } catch (IOException e) {
                System.err.println("client " + number + ": " + e);
            }
        }

        void receive() {
            DatagramPacket reply = new DatagramPacket(new byte[64], 64);
            try {
                while (true) {
                    socket.receive(reply);
                    if (reply.getAddress().equals(address)) {
                        onResponse(
                                number,
                                System.nanoTime(),
                                new String(reply.getData(), 0, reply.getLength(), StandardCharsets.US_ASCII));
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
