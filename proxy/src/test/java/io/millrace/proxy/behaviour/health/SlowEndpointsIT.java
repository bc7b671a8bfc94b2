package io.millrace.proxy.behaviour.health;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.millrace.healthcheck.Ejection;
import io.millrace.healthcheck.Health;
import io.millrace.healthcheck.event.Transition.Kind;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.Pace;
import io.millrace.proxy.testing.Setup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Slow and busy endpoints in pools with {@code overload}, in real time. */
@Tag("lab")
@ExtendWith(CleanState.class)
@ExpectedLog({"ENDPOINT_EJECTED", "ENDPOINT_DOWN", "FAILOVER", "PANIC_ENTERED", "POOL_EMPTY"})
class SlowEndpointsIT {

    private static final String CHECK = "health-check: { type: http, path: /health }";
    private static final Duration BOUND = Duration.ofSeconds(40);
    private static final Pattern COOKIE = Pattern.compile("(?i)set-cookie: ([^;\r]+)");

    @AutoClose
    private final Server a = new Server("a");

    @AutoClose
    private final Server b = new Server("b");

    @AutoClose
    private final Server c = new Server("c");

    SlowEndpointsIT() throws IOException {}

    private static Watched start(String protocol, List<String> poolLines, String... zones) throws Exception {
        return Watched.start(Setup.listener("web", protocol, List.of()) + Setup.pool(poolLines, zones));
    }

    @Test
    void aZoneThatRespondsToNobodyFailsOver() throws Exception {
        failOver((watched, user) -> user.awaitResponses("b", 5));
    }

    @Test
    @Tag("overload")
    void aZoneThatIsQuickAgainGetsItsTrafficBack() throws Exception {
        failOver((watched, user) -> {
            a.holds = "";
            watched.awaitShares(100, 0);
            user.awaitResponses("a", 5);
        });
    }

    private void failOver(BiConsumer<Watched, User> then) throws Exception {
        a.holds = "/page";
        List<String> lines =
                List.of("overload: on", CHECK, "failover: { slow-start: 0s, hold-down: 0s, ramp-step: 100% }");
        try (Watched watched = start(
                        "http",
                        lines,
                        Setup.zone("a", "primary", a.address()),
                        Setup.zone("b", "backup", b.address()));
                User user = new User(watched, 30)) {
            watched.awaitEjected(0, Ejection.ENDPOINT);
            assertThat(watched.member(0).health()).isEqualTo(Health.UP);
            assertThat(watched.member(0).ejectedBecause()).startsWith("slow: ");
            assertThat(watched.shares()).containsExactly(0, 100);
            then.accept(watched, user);
        }
    }

    @Test
    @Tag("overload")
    void stickyClientsLeaveOneSlowEndpointAndTrialsDoNotMoveThemBack() throws Exception {
        List<String> lines =
                List.of("overload: on", CHECK, "balance: round-robin", "affinity: { cookie: { name: LB } }");
        try (Watched watched = start("http", lines, Setup.zone("a", "primary", a.address(), b.address(), c.address()));
                User onA = new User(watched, 3, "a");
                User onB = new User(watched, 3, "b")) {
            onA.awaitResponses("a", 3);
            String before = onA.cookie;
            a.holds = "/page";
            Await.until(BOUND, () -> "another cookie", () -> !onA.cookie.equals(before));
            assertThat(watched.member(0).ejectedBecause()).startsWith("slow: ");

            a.holds = "";
            try (User visitors = new User(watched, 10)) {
                visitors.awaitResponses("a", 1);
                Await.until(
                        BOUND,
                        () -> "the return",
                        () -> !watched.of(Kind.ENDPOINT_RETURNED).isEmpty());
            }
            assertThat(onA.cookie).isNotEqualTo(before);
            assertThat(onB.cookiesSet).hasValue(0);
            assertThat(watched.of(Kind.ENDPOINT_EJECTED)).hasSize(1);
        }
    }

    @Tag("overload")
    @ParameterizedTest
    @ValueSource(strings = {"http", "tcp"})
    void aCheckThatTimesOutCountsOnlyOnceNobodyIsServed(String protocol) throws Exception {
        try (Watched watched =
                        start(protocol, List.of("overload: on", CHECK), Setup.zone("a", "primary", a.address()));
                User user = new User(watched, 20)) {
            user.awaitResponses("a", 3);
            a.holds = "/health";
            Await.until(BOUND, () -> "checks that time out", () -> a.held.get() >= 8);
            assertThat(watched.of(Kind.ENDPOINT_DOWN)).isEmpty();
            a.holds = "/";
            watched.await(Kind.ENDPOINT_DOWN);
        }
    }

    @Test
    @Tag("overload")
    void timeoutsEjectNoEndpointThatServesOthers() throws Exception {
        a.holds = "/report";
        List<String> lines = List.of("overload: on", "timeouts: { response-head: 1s }");
        try (Watched watched = start("http", lines, Setup.zone("a", "primary", a.address()));
                User user = new User(watched, 20)) {
            user.awaitResponses("a", 3);
            assertThat(watched.node()
                            .exchange("GET /report HTTP/1.1\r\nHost: a\r\n\r\n")
                            .status())
                    .isEqualTo(504);
            assertThat(watched.member(0).plan().traffic().gatewayFailures()).isZero();
        }
    }

    /** Responds with its name, except to the paths that it holds. */
    private static final class Server implements AutoCloseable {
        final AtomicInteger held = new AtomicInteger();
        volatile String holds = "";
        private final HttpServer http =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

        Server(String name) throws IOException {
            http.createContext("/", exchange -> {
                if (!holds.isEmpty() && exchange.getRequestURI().getPath().startsWith(holds)) {
                    held.incrementAndGet();
                    return;
                }
                exchange.sendResponseHeaders(200, name.length());
                exchange.getResponseBody().write(name.getBytes(StandardCharsets.US_ASCII));
                exchange.close();
            });
            http.start();
        }

        String address() {
            return "127.0.0.1:" + http.getAddress().getPort();
        }

        @Override
        public void close() {
            http.stop(0);
        }
    }

    /** Sends requests at a fixed rate, keeps its cookie if it has a home, and leaves after 2 s. */
    private static final class User implements AutoCloseable {
        final AtomicInteger cookiesSet = new AtomicInteger();
        volatile String cookie = "";
        private final Queue<String> responders = new ConcurrentLinkedQueue<>();
        private final ExecutorService threads = Executors.newCachedThreadPool();
        private final InetSocketAddress address;
        private final Thread pacer;
        private final boolean sticky;
        private volatile boolean closed;

        User(Watched watched, int perSecond) {
            this(watched, perSecond, "");
        }

        User(Watched watched, int perSecond, String home) {
            sticky = !home.isEmpty();
            address = watched.node().web();
            Await.until("a session at " + home, () -> {
                cookie = "";
                return home.isEmpty() || request().endsWith(home);
            });
            cookiesSet.set(0);
            pacer = new Thread(() -> {
                while (!closed) {
                    threads.execute(this::request);
                    Pace.pause(Duration.ofMillis(1000 / perSecond));
                }
            });
            pacer.start();
        }

        private String request() {
            try (Socket socket = new Socket(address.getAddress(), address.getPort())) {
                socket.setSoTimeout(2_000);
                socket.setSoLinger(true, 0);
                String head = "GET /page HTTP/1.1\r\nHost: a\r\nConnection: close\r\n"
                        + (sticky ? "Cookie: " + cookie + "\r\n" : "") + "\r\n";
                socket.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
                String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
                Matcher set = COOKIE.matcher(response);
                if (set.find()) {
                    cookie = set.group(1);
                    cookiesSet.incrementAndGet();
                }
                if (response.startsWith("HTTP/1.1 200")) {
                    responders.add(response.substring(response.length() - 1));
                }
                return response;
            } catch (IOException unserved) {
                return "";
            }
        }

        /** Waits for so many more responses in a row from one server. */
        void awaitResponses(String server, int count) {
            responders.clear();
            Await.until(
                    BOUND,
                    () -> server + " in " + responders,
                    () -> String.join("", responders).contains(server.repeat(count)));
        }

        @Override
        public void close() {
            closed = true;
            Await.until("the last request", () -> !pacer.isAlive());
            threads.shutdown();
            Await.until("the last response", threads::isTerminated);
        }
    }
}
