package io.millrace.bench.compare.forwarding;

import io.millrace.bench.cluster.Authority;
import io.millrace.bench.cluster.Lan;
import io.millrace.bench.compare.fixture.Template;
import io.millrace.bench.compare.host.CannotCompare;
import io.millrace.bench.compare.host.Commands;
import io.millrace.bench.compare.host.Proc;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Model.CommandSpec;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** The hosts of a study and their programs, on one segment with no route out. Closing it removes them. */
@NullMarked
final class Testbed implements AutoCloseable {
    static final int CLIENT = 1;
    static final int PORT = 7000;
    static final int HEALTH_PORT = 7001;

    /** Where HAProxy and nginx listen with their settings for bulk. */
    static final int BULK_PORT = 7002;

    private static final int TIMEOUT_SECONDS = 120;
    private static final int ARCHIVE_SECONDS = 300;
    private static final ObjectMapper JSON = new ObjectMapper();

    /** Without TIME_WAIT, no ports run out, and no timer fires in another contender's turn. */
    private static final String SETTINGS = """
            cd /proc/sys/net/ipv4
            echo reno >tcp_congestion_control; echo 0 >tcp_slow_start_after_idle
            echo 0 >tcp_max_tw_buckets; echo 120 >tcp_fin_timeout
            echo 1 >ip_forward; echo 1 >conf/all/arp_ignore; echo 2 >conf/all/arp_announce
            echo 0 | tee conf/*/rp_filter conf/*/send_redirects
            """;

    final Lan lan;
    final int proxyCore;
    final int loadCore;
    private final Path tree;
    private final Path work;
    private final Authority authority = new Authority();
    private final Map<Integer, Process> programs = new HashMap<>();

    /** {@code compare} is the parent command, which has the options for the tree and the cores. */
    Testbed(CommandSpec compare, int hosts) throws IOException {
        String obstacle = Lan.obstacleOrNull();
        if (obstacle != null) {
            throw new CannotCompare(obstacle);
        }
        tree = compare.findOption("--tree").getValue();
        proxyCore = compare.findOption("--proxy-core").getValue();
        loadCore = compare.findOption("--load-core").getValue();
        String archive = "MILLRACE_ARCHIVE=" + System.getenv().getOrDefault("MILLRACE_ARCHIVE", "now");
        Commands.output(ARCHIVE_SECONDS, List.of("env", archive, tree + "/bin/millrace", "version"));
        lan = Lan.withoutBridge(hosts);
        IntStream.rangeClosed(1, hosts).forEach(host -> shell(host, SETTINGS));
        work = Files.createTempDirectory("millrace-compare-");
    }

    String shell(int host, String script) {
        return Commands.output(TIMEOUT_SECONDS, command(host, "sh", "-ec", script))
                .trim();
    }

    private List<String> command(int host, String... words) {
        return Stream.concat(lan.on(host).stream(), Stream.of(words)).toList();
    }

    <T> T on(int host, Callable<T> task) throws Exception {
        try {
            return Linux.start(lan.namespace(host), task).get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof Exception cause ? cause : e;
        }
    }

    void addAddress(int host, String address) {
        shell(host, "ip address add " + address + " dev lo");
    }

    void addRoute(int host, String address, int via) {
        shell(host, "ip route add " + address + " via " + lan.address(via));
    }

    /** Fills a template of {@code bench/peers}, and returns the path of the result. */
    String configure(int host, String template, Map<String, String> own) {
        Map<String, String> values = new HashMap<>(own);
        values.put("FILE", file(host, "").toString());
        values.put("HOST", Integer.toString(host));
        values.put("ADDRESS", lan.address(host));
        return Template.fill(
                        tree.resolve("bench/peers/forwarding-" + template), values, List.of(), file(host, template))
                .toString();
    }

    /** Starts Millrace in a cluster with {@code peer}, or alone as a relay. {@code pool} has YAML keys. */
    void startNode(int host, int core, int peer, String mode, String vip, String pool) throws IOException {
        addAddress(host, vip);
        authority.write("lb-" + host, file(host, ".pem"), file(host, ".key"), file(host, ".ca"));
        String cluster = Template.onlyIf(!mode.equals("relay"));
        var values = Map.of("MODE", mode, "VIP", vip, "POOL", pool, "PEER", lan.address(peer), "IF_CLUSTER", cluster);
        start(host, core, tree + "/bin/millrace", "run", configure(host, "millrace.yaml", values));
    }

    void start(int host, int core, String... words) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(Commands.pinned(core, command(host, words)));
        programs.put(
                host,
                builder.redirectErrorStream(true)
                        .redirectOutput(file(host, ".log").toFile())
                        .start());
    }

    /** The program of a host, if it has one, and then its children. */
    List<Long> pids(int host) {
        return Stream.ofNullable(programs.get(host))
                .flatMap(program -> Stream.concat(Stream.of(program.toHandle()), program.descendants()))
                .map(ProcessHandle::pid)
                .toList();
    }

    /** Calls a node's admin API: GET without a body, otherwise POST. */
    JsonNode admin(int host, String path, String body) throws Exception {
        return on(host, () -> {
            var http = (HttpURLConnection)
                    URI.create("http://127.0.0.1:9900" + path).toURL().openConnection(Proxy.NO_PROXY);
            // All nodes have this address, so a cached connection could lead to another.
            http.setRequestProperty("Connection", "close");
            http.setReadTimeout(TIMEOUT_SECONDS * 1000);
            if (!body.isEmpty()) {
                http.setRequestProperty("Content-Type", "application/json");
                http.setDoOutput(true);
                http.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
            }
            try (InputStream response = http.getInputStream()) {
                return JSON.readTree(response);
            } finally {
                http.disconnect();
            }
        });
    }

    void awaitReady(int host) throws Exception {
        await(host, "readiness", () -> admin(host, "/ready", "").isObject());
    }

    void awaitCopies(int host, int flows) throws Exception {
        await(
                host,
                flows + " copies",
                () -> admin(host, "/status", "")
                                .at("/forwarding/services/0/copies")
                                .asInt(0)
                        == flows);
    }

    /** Repeats a check of a host's program until it neither fails nor returns false. */
    void await(int host, String what, Callable<Boolean> check) throws Exception {
        Instant end = Instant.now().plusSeconds(TIMEOUT_SECONDS);
        Process program = programs.get(host);
        String failure = "";
        while (program != null && program.isAlive() && Instant.now().isBefore(end)) {
            try {
                if (check.call()) {
                    return;
                }
            } catch (IOException e) {
                failure = e + "\n";
            }
            // The polling interval. The program is another process, and sends no event.
            Thread.sleep(100);
        }
        throw new CannotCompare("host " + host + " did not reach " + what + ":\n" + failure + log(host));
    }

    String log(int host) {
        return Proc.read(file(host, ".log").toString());
    }

    /** A full table or a lack of ports drops SYNs, which clients repeat without an error. */
    void requireNoLostSyn() {
        String counter = shell(CLIENT, "nstat -asz TcpExtTCPSynRetrans");
        if (!counter.matches("(?s).*SynRetrans +0 .*")) {
            throw new CannotCompare("connections were dropped; check nf_conntrack_max:\n" + counter);
        }
    }

    private Path file(int host, String suffix) {
        return work.resolve(host + suffix);
    }

    @Override
    public void close() throws IOException {
        lan.close();
        try (Stream<Path> files = Files.walk(work)) {
            files.sorted(Comparator.reverseOrder())
                    .forEach(file -> file.toFile().delete());
        }
    }
}
