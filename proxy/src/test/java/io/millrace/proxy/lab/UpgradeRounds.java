package io.millrace.proxy.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tunnel.ChatClient;
import io.millrace.proxy.testing.tunnel.WebSocketEcho;
import io.millrace.proxy.testing.udp.DnsClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Upgrades a node again and again while clients of every kind use it. It needs network and PID namespaces of its own.
 *
 * <p>Errors: exit code 1 if anything was lost, or if a process or a file descriptor was left over.
 */
final class UpgradeRounds {
    private static final Path LAUNCHER = Packages.CHECKOUT.resolve("bin/millrace");
    private static final Duration PAUSE = Duration.ofMillis(5);
    private static final Duration BURST_PAUSE = Duration.ofMillis(200);
    private static final Pattern H2LOAD_TOTALS = Pattern.compile("(\\d+) started, \\d+ done, (\\d+) succeeded");
    private static final int LASTING_CONNECTIONS = 4;

    private static final String CONFIG = """
            node: { workers: 2, warm-up: %s }
            admin: { bind: 127.0.0.1:9900 }
            listeners:
              - { name: web, bind: 127.0.0.1:8080, protocol: http, routes: [ { match: { path: /chat }, pool: chat }, { pool: web } ] }
              - { name: tls, bind: 127.0.0.1:8443, protocol: https, pool: web, tls: { certificates: [ { certificate: "%s", key: "%s" } ] } }
              - { name: db, bind: 127.0.0.1:5432, protocol: tcp, pool: db }
            pools:
              - { name: web, endpoints: [ "%s" ], health-check: { type: tcp } }
              - { name: chat, endpoints: [ "%s" ] }
              - { name: db, endpoints: [ "127.0.0.1:%d" ] }
            gtm:
              bind: 127.0.0.1:5300
              domains: [ { name: gtm.example, name-servers: [ ns.example ] } ]
              address-pools: [ { name: a, addresses: [ 192.0.2.1 ] } ]
              services: [ { name: www.gtm.example, policies: [ { default: [ a ] } ] } ]
            """;

    private final Path directory;
    private final Path file;
    private final Path log;
    private long node;

    private UpgradeRounds(Path directory) {
        this.directory = directory;
        file = directory.resolve("lb.yaml");
        log = directory.resolve("node.log");
    }

    /** The arguments are an empty directory, the number of upgrades and the value of {@code node.warm-up}. */
    public static void main(String[] arguments) throws IOException {
        UpgradeRounds test = new UpgradeRounds(Path.of(arguments[0]));
        try {
            test.run(Integer.parseInt(arguments[1]), arguments[2]);
        } catch (Exception | AssertionError failure) {
            failure.printStackTrace();
            System.out.println(Files.readString(test.log));
            System.exit(1);
        }
        System.exit(0);
    }

    private void run(int rounds, String warmUp) throws Exception {
        Files.createFile(log);
        try (Postgresql database = Postgresql.primary(directory);
                Nginx nginx = new Nginx("a", Files.createDirectory(directory.resolve("nginx")));
                WebSocketEcho echo = new WebSocketEcho()) {
            nginx.put("text", "hello".getBytes(US_ASCII));
            Certificates.PemFiles pem = Certificates.write(directory, "site", Certificates.ecdsa("site.test"));
            Files.writeString(
                    file,
                    CONFIG.formatted(warmUp, pem.chain(), pem.key(), nginx.address(), echo.address(), database.port()));
            startNode();
            try (PsqlProcess psql = new PsqlProcess(5432);
                    ChatClient chat =
                            ChatClient.open(HttpClient.newHttpClient(), URI.create("ws://127.0.0.1:8080/chat"))) {
                // The sequence exists only in this session, and counts each statement that arrives.
                assertThat(psql.query("create temporary sequence seen; select 0"))
                        .isEqualTo("0");
                List<String> before = descriptors();
                upgradeUnderLoad(rounds, psql, chat);

                // This closes the node's pooled connections, of which it had none at the start.
                nginx.stop();
                // The first count includes the health check's spare socket, which a refused check closes.
                nginx.start();
                Await.until(
                        Duration.ofSeconds(30),
                        () -> "as many file descriptors as in " + before + ", but " + descriptors(),
                        () -> descriptors().size() == before.size());
                assertThat(nodeProcesses()).containsExactly(node);
                System.out.println("one process with " + before.size() + " file descriptors, as at the start");
            }
        }
    }

    /** The log goes to a file, because the JDK would close a pipe when the first process exits. */
    private void startNode() throws IOException {
        node = new ProcessBuilder(LAUNCHER.toString(), "run", file.toString())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start()
                .pid();
        Poll.until(() -> "a ready node", () -> {
            try {
                return get(9900, "/ready") == 200;
            } catch (IOException notYet) {
                return false;
            }
        });
    }

    private void upgradeUnderLoad(int rounds, PsqlProcess psql, ChatClient chat) throws Exception {
        DnsClient dns = new DnsClient(new InetSocketAddress(InetAddress.getLoopbackAddress(), 5300));
        dns.await("www.gtm.example", "192.0.2.1");
        // Paced, because on a saturated machine the stalls would measure the scheduler.
        Path pace = Files.writeString(directory.resolve("pace.lua"), "function delay() return 5 end");
        try (ChildProcess wrk = Shell.HOST.start(
                        "exec \"$1\" -t1 -c16 -d900s --timeout 60s -s \"$2\" http://127.0.0.1:8080/text",
                        Programs.wrk(),
                        pace);
                RepeatingClient statements = new RepeatingClient(
                        "psql",
                        PAUSE,
                        number ->
                                assertThat(psql.query("select nextval('seen')")).isEqualTo(Long.toString(number)));
                RepeatingClient messages = new RepeatingClient(
                        "WebSocket",
                        PAUSE,
                        number -> assertThat(
                                        chat.text("m" + number, true).next().text())
                                .isEqualTo("m" + number));
                RepeatingClient queries = new RepeatingClient(
                        "DNS",
                        PAUSE,
                        number -> assertThat(dns.resolve("www.gtm.example")).containsExactly("192.0.2.1"));
                RepeatingClient connections = new RepeatingClient("new connections", PAUSE, number -> {
                    assertThat(get(8080, "/text")).isEqualTo(200);
                    assertThat(get(9900, "/ready")).isEqualTo(200);
                });
                RepeatingClient bursts = new RepeatingClient("h2load", BURST_PAUSE, number -> sendHttp2Burst())) {
            List<RepeatingClient> clients = List.of(statements, messages, queries, connections, bursts);
            clients.forEach(RepeatingClient::awaitProgress);
            List<Long> stalls = new ArrayList<>();
            for (int round = 1; round <= rounds; round++) {
                try (ChildProcess lasting = startLastingHttp2()) {
                    clients.forEach(RepeatingClient::takeLongestMillis);
                    upgrade();
                    clients.forEach(RepeatingClient::awaitProgress);
                    assertDrained(lasting);
                }
                long sql = statements.takeLongestMillis();
                long webSocket = messages.takeLongestMillis();
                stalls.add(Math.max(sql, webSocket));
                System.out.printf(
                        "upgrade %d: longest round trip of psql %d ms, WebSocket %d ms, DNS %d ms%n",
                        round, sql, webSocket, queries.takeLongestMillis());
            }
            Collections.sort(stalls);
            System.out.printf(
                    "longest stall of a moved connection: %d ms (median of the upgrades: %d ms)%n",
                    stalls.get(rounds - 1), stalls.get(rounds / 2));
            assertNothingFailed(wrk);
        }
    }

    private void upgrade() throws Exception {
        node = UpgradeOutput.successorOf(node, Shell.HOST.run("\"$1\" upgrade \"$2\" --drain 10m", LAUNCHER, file));
        // Long before the deadline, so no connection was cut to get here.
        Poll.until(
                () -> "only process " + node + " of " + nodeProcesses(),
                () -> nodeProcesses().equals(List.of(node)));
    }

    /** Each connection sends all its requests at once, since h2load does not reconnect after a GOAWAY. */
    private static void sendHttp2Burst() throws Exception {
        assertThat(Shell.HOST.run("\"$1\" -c4 -m50 -n200 https://127.0.0.1:8443/text", Programs.h2load()))
                .contains("Application protocol: h2", " 200 succeeded", " 200 2xx");
    }

    /** HTTP/2 connections that are busy until the old process ends them. */
    private static ChildProcess startLastingHttp2() throws IOException {
        ChildProcess h2load = Shell.HOST.start(
                "exec \"$1\" -c\"$2\" -n100000000 --rps 100 https://127.0.0.1:8443/text",
                Programs.h2load(),
                LASTING_CONNECTIONS);
        h2load.awaitLine(line -> line.contains("Application protocol: h2"));
        return h2load;
    }

    private static void assertDrained(ChildProcess h2load) throws InterruptedException {
        h2load.awaitExit();
        String report = String.join("\n", h2load.lines());
        Matcher totals = H2LOAD_TOTALS.matcher(report);
        assertThat(totals.find()).as(report).isTrue();
        assertThat(report).contains(" 0 4xx, 0 5xx");
        // h2load counts a request as started when it queues it, and drops it unsent if a GOAWAY comes first.
        long started = Long.parseLong(totals.group(1));
        assertThat(Long.parseLong(totals.group(2)))
                .as(report)
                .isPositive()
                .isGreaterThanOrEqualTo(started - LASTING_CONNECTIONS);
    }

    private static void assertNothingFailed(ChildProcess wrk) throws Exception {
        wrk.signal("INT");
        assertThat(wrk.awaitExit()).isZero();
        String report = String.join("\n", wrk.lines());
        System.out.println(report);
        assertThat(report).containsPattern("[1-9]\\d* requests in").doesNotContain("Socket errors", "Non-2xx");
    }

    private static int get(int port, String path) throws IOException {
        try (RawClient client = RawClient.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
            int status = client.exchange("GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
                    .status();
            client.ending();
            return status;
        }
    }

    private static List<Long> nodeProcesses() {
        return ProcessHandle.allProcesses()
                .filter(process -> process.info().commandLine().orElse("").contains("cli.Main run"))
                .map(ProcessHandle::pid)
                .toList();
    }

    /** The fewest in several readings, so that a health check or a file that is being read does not count. */
    private List<String> descriptors() {
        return Stream.generate(this::readDescriptors)
                .limit(50)
                .min(Comparator.comparingInt(List::size))
                .orElseThrow();
    }

    private List<String> readDescriptors() {
        List<String> open = new ArrayList<>();
        try (DirectoryStream<Path> links = Files.newDirectoryStream(Path.of("/proc/" + node + "/fd"))) {
            for (Path link : links) {
                open.add(Files.readSymbolicLink(link).toString());
            }
            return open;
        } catch (NoSuchFileException closedMeanwhile) {
            assertThat(ProcessHandle.of(node)).as("the node").isPresent();
            return readDescriptors();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
