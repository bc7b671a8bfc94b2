package io.millrace.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Background;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.Setup;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which backend requests and connections of a running node go to, by the algorithm of their pool. */
@ExtendWith(CleanState.class)
class BalancingIT {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    private final List<RecordingBackend> backends = new ArrayList<>();

    @AutoClose
    private final Background background = new Background();

    @AfterEach
    void stop() throws IOException {
        for (RecordingBackend each : backends) {
            each.close();
        }
    }

    private String backend(BackendScript script) throws IOException {
        backends.add(RecordingBackend.start(script));
        return backends.get(backends.size() - 1).address();
    }

    private String[] backends(int count, BackendScript script) throws IOException {
        String[] addresses = new String[count];
        for (int i = 0; i < count; i++) {
            addresses[i] = backend(script);
        }
        return addresses;
    }

    @Test
    void aBackendThatHoldsItsRequestGetsNoSecondOne() throws Exception {
        CountDownLatch held = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        BackendScript holding = BackendScript.http(request -> {
            held.countDown();
            Await.passed(release);
            return Answers.ok("held");
        });
        String[] endpoints = {backend(holding), backend(BackendScript.ok("ok")), backend(BackendScript.ok("ok"))};
        List<Future<String>> stuck = new ArrayList<>();
        try (TestNode node = TestNode.start(Setup.http(endpoints))) {
            while (held.getCount() > 0) {
                stuck.add(background.start(() -> node.exchange(GET).text()));
                Future<String> last = stuck.get(stuck.size() - 1);
                Await.until("an answer, or a request that is held", () -> last.isDone() || held.getCount() == 0);
            }
            for (int i = 0; i < 60; i++) {
                assertThat(node.exchange(GET).text()).isEqualTo("ok");
            }
            release.countDown();
            assertThat(Background.result(stuck.get(stuck.size() - 1))).isEqualTo("held");
        }
    }

    @Test
    void aSlowBackendGetsFewRequestsByPeakEwmaEvenOneAtATime() throws Exception {
        AtomicInteger slow = new AtomicInteger();
        BackendScript slowly = BackendScript.http(request -> {
            slow.incrementAndGet();
            LockSupport.parkNanos(SLOW_NANOS);
            return Answers.ok("slow");
        });
        String[] endpoints = {backend(slowly), backend(BackendScript.ok("ok")), backend(BackendScript.ok("ok"))};
        String text = Setup.http(List.of(), List.of("balance: peak-ewma"), endpoints);
        try (TestNode node = TestNode.start(1, text)) {
            for (int i = 0; i < 60; i++) {
                assertThat(node.exchange(GET).status()).isEqualTo(200);
            }
        }
        assertThat(slow.get()).as("of 60, where 20 would be its share").isBetween(1, 10);
    }

    private String hashed(String balance, String on, List<String> endpoints) {
        return Setup.http(
                List.of(),
                List.of("balance: " + balance, "hash: { on: " + on + " }"),
                endpoints.toArray(String[]::new));
    }

    private static String by(String user) {
        return "GET /?user=" + user + " HTTP/1.1\r\nHost: a\r\nX-User: " + user + "\r\nCookie: user=" + user
                + "\r\n\r\n";
    }

    private static Map<String, String> served(TestNode node) throws IOException {
        Map<String, String> served = new HashMap<>();
        for (int user = 0; user < 40; user++) {
            served.put("user-" + user, node.exchange(by("user-" + user)).text());
        }
        return served;
    }

    @ParameterizedTest
    @CsvSource({"maglev, header: X-User, 4", "maglev, cookie: user, 4", "rendezvous, query: user, 0"})
    void aClientKeepsItsBackendOverAReloadAndTheLossOfAnother(String balance, String on, int strays) throws Exception {
        List<String> endpoints = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            String name = "backend " + i;
            endpoints.add(backend(BackendScript.ok(name)));
        }
        String key = "{ " + on + " }";
        try (TestNode node = TestNode.start(hashed(balance, key, endpoints))) {
            Map<String, String> before = served(node);
            assertThat(served(node)).isEqualTo(before);
            Collections.reverse(endpoints);
            node.reload(hashed(balance, key, endpoints));
            assertThat(served(node)).as("in another order").isEqualTo(before);
            endpoints.remove(0);
            node.reload(hashed(balance, key, endpoints));
            Map<String, String> after = served(node);
            assertThat(after).doesNotContainValue("backend 4");
            long moved = before.keySet().stream()
                    .filter(user -> !before.get(user).equals("backend 4"))
                    .filter(user -> !before.get(user).equals(after.get(user)))
                    .count();
            assertThat(moved).as("users of others that moved").isLessThanOrEqualTo(strays);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"source", "{ header: X-Other }"})
    void oneClientGoesToOneBackendWhateverItAsksFor(String on) throws Exception {
        List<String> endpoints = List.of(backends(4, BackendScript.ok("ok")));
        try (TestNode node = TestNode.start(hashed("maglev", on, endpoints))) {
            served(node);
        }
        assertThat(backends.stream().filter(backend -> !backend.connections().isEmpty()))
                .hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"maglev", "rendezvous"})
    void concurrentRequestsOfOneClientReachOneBackend(String balance) throws Exception {
        assertThat(backendsOfSixConcurrentRequests(balance, "source")).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"maglev", "rendezvous"})
    void aLoadBoundSpreadsAHotKey(String balance) throws Exception {
        assertThat(backendsOfSixConcurrentRequests(balance, "source, bounded-load: 1.25"))
                .isGreaterThan(1);
    }

    private long backendsOfSixConcurrentRequests(String balance, String on) throws Exception {
        CountDownLatch arrived = new CountDownLatch(6);
        BackendScript holding = BackendScript.http(request -> {
            arrived.countDown();
            Await.passed(arrived);
            return Answers.ok("ok");
        });
        try (TestNode node = TestNode.start(1, hashed(balance, on, List.of(backends(3, holding))))) {
            List<Future<String>> responses = new ArrayList<>();
            for (int i = 0; i < 6; i++) {
                responses.add(background.start(() -> node.exchange(GET).text()));
            }
            for (Future<String> response : responses) {
                assertThat(Background.result(response)).isEqualTo("ok");
            }
        }
        return backends.stream()
                .filter(backend -> !backend.connections().isEmpty())
                .count();
    }

    @Test
    @ExpectedLog("ENDPOINT_EJECTED")
    void anUnreachableBackendsClientsAreSharedByTheOthersAndComeBack() throws Exception {
        List<String> endpoints = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            String name = "backend " + i;
            endpoints.add(backend(connection -> {
                connection.requestOrNull();
                connection.send("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 9\r\n\r\n" + name);
            }));
        }
        String warm = "failover: { slow-start: 0s }";
        String text = Setup.http(
                List.of(),
                List.of("balance: rendezvous", "hash: { on: { header: X-User } }", warm),
                endpoints.toArray(String[]::new));
        try (TestNode node = TestNode.start(text)) {
            Map<String, String> before = served(node);
            backends.get(2).refuse();
            Map<String, String> without = served(node);
            assertThat(without).doesNotContainValue("backend 2");
            before.forEach((user, name) -> assertThat(without.get(user))
                    .as(user)
                    .isIn(name.equals("backend 2") ? List.of("backend 0", "backend 1", "backend 3") : List.of(name)));
            backends.get(2).comeBack();
            Await.until("everybody at home again", () -> servedAs(node, before));
        }
    }

    private static boolean servedAs(TestNode node, Map<String, String> expected) {
        try {
            return served(node).equals(expected);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void connectionsThatLastAreEvenAndThoseThatEndMakeRoomForTheNext() throws Exception {
        String[] endpoints = backends(3, BackendScript.echo());
        List<RawClient> clients = new ArrayList<>();
        try (TestNode node = TestNode.start(Setup.tcp(endpoints))) {
            connect(node, clients, 30);
            assertThat(backends)
                    .allSatisfy(backend -> assertThat(backend.connections()).hasSize(10));
            int first = leave(clients, backends.get(0));
            assertThat(first).isEqualTo(10);
            Await.until("10 that have left", () -> node.meter("millrace.endpoint.in.flight") == 20);
            connect(node, clients, 10);
            assertThat(backends.get(0).connections()).hasSize(20);
            assertThat(backends.get(1).connections()).hasSize(10);
        } finally {
            for (RawClient client : clients) {
                client.close();
            }
        }
    }

    private static void connect(TestNode node, List<RawClient> clients, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            RawClient client = RawClient.connect(node.address("db"));
            clients.add(client);
            client.send("x");
            client.readExactly(1);
        }
    }

    /** Ends the connections that {@code backend} has, and returns how many those were. */
    private int leave(List<RawClient> clients, RecordingBackend backend) throws IOException {
        int left = 0;
        for (RawClient client : List.copyOf(clients)) {
            long before = backend.receivedBytes();
            client.send("y");
            client.readExactly(1);
            if (backend.receivedBytes() > before) {
                client.close();
                clients.remove(client);
                left++;
            }
        }
        return left;
    }
}
