package io.millrace.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Two nodes that forward to two backends, each with PostgreSQL and with nginx serving a slow download. */
final class ForwardingSite extends LabSite {
    static final List<Integer> NODES = List.of(1, 2);

    /** The backend of all lasting connections. */
    static final int OLD = 3;

    /** The backend that the hash chooses after the pool change. It resets a connection that was not copied. */
    static final int NEW = 4;

    static final int CLIENTS = 5;
    static final int ROUTER = 6;

    private static final String LISTENERS = """
              - { name: db-%1$d, bind: "%2$s:5432", protocol: tcp, pool: db%3$s }
              - { name: files-%1$d, bind: "%2$s:80", protocol: tcp, pool: files%3$s }
            """;

    /*
     * The backend that gets no new connections is drained in one pool, and absent from the other.
     */
    private static final String POOLS = """
            pools:
              - name: db
                close-on-down: true
                health-check: { type: tcp }
                endpoints: [ %2$s, %3$s ]
              - name: files
                health-check: { type: tcp }
                endpoints: [ "%1$s:80" ]
            """;

    private static final String POSTGRESQL = """
            PATH=$(ls -dv /usr/lib/postgresql/*/bin | tail -n 1):$PATH
            export LC_ALL=C
            cd "$1"
            initdb -D . -U postgres -A trust --no-sync --no-locale > /dev/null
            echo 'host all all all trust' > pg_hba.conf
            # After SIGKILL, it would leave files in /dev/shm.
            exec postgres -D . -h '*' -k '' -c fsync=off -c shared_buffers=16MB -c dynamic_shared_memory_type=mmap
            """;

    /* With a small send buffer, a download stalls soon when its ACKs do not arrive. */
    private static final String NGINX = """
            daemon off;
            master_process off;
            pid nginx-%d.pid;
            error_log stderr;
            events {}
            http {
                access_log off;
                server { listen 80 sndbuf=8k; root .; limit_rate 100k; location = /host { return 200 %1$d; } }
            }
            """;

    /** A virtual address, and the {@code forwarding} of its listeners. */
    record Front(String address, String mode) {}

    private final Map<Integer, Long> successors = new HashMap<>();

    ForwardingSite() {
        super(ROUTER, NODES);
    }

    /** Lets a backend of {@code direct} accept packets for the address, without claiming it in ARP. */
    static void acceptDirect(LabSite site, int host, String address) {
        site.shell(host, "sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2");
        site.shell(host, "ip address add " + address + "/32 dev lo");
    }

    void startServers(List<Front> fronts) throws IOException {
        shell(OLD, "cd '" + file("") + "'; chmod 711 .; head -c 120M /dev/urandom > download");
        for (int host : List.of(OLD, NEW)) {
            fronts.stream()
                    .filter(front -> front.mode().equals("direct"))
                    .forEach(front -> acceptDirect(this, host, front.address()));
            String data = file("data-" + host).toString();
            output(host, List.of("install", "-d", "-o", "nobody", data));
            List<String> command = new ArrayList<>(
                    List.of("unshare --ipc setpriv --reuid=nobody --regid=nogroup --clear-groups".split(" ")));
            command.addAll(List.of("sh", "-ec", POSTGRESQL, "sh", data));
            start(host, "postgresql", command);
            Path nginx = Files.writeString(file("nginx-" + host + ".conf"), NGINX.formatted(host));
            start(host, "nginx", List.of("nginx", "-p", file("").toString(), "-c", nginx.toString()));
        }
        List.of(OLD, NEW).forEach(host -> awaitLog(host, "postgresql", "ready to accept connections"));
    }

    /** Writes a node's file, in which new connections go to {@code backend}. Earlier releases can read it if all fronts relay. */
    void configure(int host, List<Front> fronts, int backend, String ha) throws IOException {
        StringBuilder text = new StringBuilder("ha: " + ha + "\nlisteners:\n");
        for (Front front : fronts) {
            String key = front.mode().equals("relay") ? "" : ", forwarding: " + front.mode();
            text.append(LISTENERS.formatted(fronts.indexOf(front), front.address(), key));
        }
        configure(
                host, "lan", text + POOLS.formatted(address(backend), database(OLD, backend), database(NEW, backend)));
    }

    private String database(int host, int backend) {
        return "{ address: \"%s:5432\", state: %s }".formatted(address(host), host == backend ? "ready" : "draining");
    }

    void awaitNewConnectionsAt(int backend, List<Front> fronts) {
        for (Front front : fronts) {
            String script = "curl -s --noproxy '*' -m 2 http://" + front.address() + "/host || true";
            await(
                    front + " leads to host " + backend,
                    () -> shell(CLIENTS, script).equals(Integer.toString(backend)));
        }
    }

    void upgrade(int host) {
        upgrade(host, ProgramLab.HOME);
    }

    void upgrade(int host, Path installation) {
        String output = output(host, millraceOf(installation, "upgrade", config(host)));
        successors.put(
                host, new UpgradeResult(0, output).successor().orElseThrow().pid());
    }

    @Override
    void startNode(int host) {
        successors.remove(host);
        super.startNode(host);
    }

    /** Signals a node or its successor, and waits for its end. */
    void stop(int host, String signal) {
        long pid = successors.getOrDefault(host, node(host).pid());
        shell(host, "kill -" + signal + " " + pid);
        // A successor is an orphan, which a container may never reap.
        await("node " + host + " has stopped", () -> !Files.exists(Path.of("/proc/" + pid + "/cwd")));
    }

    List<Integer> holders(String address) {
        return NODES.stream()
                .filter(host -> shell(host, "ip address show eth0").contains(address + "/24"))
                .toList();
    }

    /** The sum of a field over the forwarded services in a node's status. */
    int count(int host, String field) {
        int sum = 0;
        for (JsonNode service : get(host, "/status").required("forwarding").required("services")) {
            sum += service.required(field).asInt();
        }
        return sum;
    }

    void assertNoErrorsLogged() {
        NODES.forEach(host -> assertThat(log(host, "node").lines())
                .as("the log of node %d", host)
                .noneMatch(line -> line.matches(".*(ERROR|WARN.* forwarding[ :]).*|\tat .*")));
    }
}
