package io.millrace.proxy.lab.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/** A node with two standby pools and the default state directory. Only timers differ from the defaults. */
@NullMarked
final class StandbyNode extends NodeProcess {
    private static final String MAIN = """
            node: { name: $NAME }
            admin: { bind: "$ADDRESS:9900" }
            dns: { servers: [ "$DNS" ], search: [], negative-ttl: 100ms }
            listeners:
              - { name: api, bind: "$ADDRESS:80", protocol: http, pool: $API }
              - { name: db, bind: "$ADDRESS:5432", protocol: tcp, pool: $DB }
            pools:
            """;

    private static final String POOL = """
              - name: %s
                health-check: { type: http, path: /health, interval: 500ms, longest-interval: 1s }
                ejection: { base-time: 2s, longest-time: 2s }
                failover: { overprovisioning: off, failback: manual, hold-down: 1s }
                zones:
                  - { name: main, endpoints: [ "%s:%d" ] }
                  - { name: standby, role: backup, endpoints: [ "%s:%d" ] }
            """;

    private static final String CLUSTER = """
            cluster:
              bind: "$ADDRESS:7946"
              peers: [ "127.0.0.10:7946", "127.0.0.11:7946" ]
            """;

    private final StandbyPlan plan;
    private final String nameServer;
    private int renames;

    StandbyNode(Path directory, String name, StandbyPlan plan, String nameServer) throws IOException {
        super(
                directory,
                name,
                "127.0.0.1" + Site.NODES.indexOf(name),
                Shell.HOST.through("env", "-u", "MILLRACE_STATE_DIR", "XDG_STATE_HOME=" + directory.resolve(name)),
                "-Xmx256m");
        this.plan = plan;
        this.nameServer = nameServer;
        write(Kind.GOOD_RELOAD);
    }

    /** Writes the file that a reload of this kind brings. */
    void write(Kind reload) throws IOException {
        if (reload == Kind.RENAME) {
            renames++;
        }
        String suffix = reload == Kind.UNDONE_RENAME ? "-undone" : "";
        String primary = plan.host(StandbySite.PRIMARY);
        String standby = plan.host(StandbySite.STANDBY);
        if (reload == Kind.WRONG_STANDBY) {
            standby = standby.replace("standby.", "stanby.").replace("127.0.1.", "127.0.2.");
        }
        StringBuilder text = new StringBuilder(MAIN);
        for (String pool : StandbySite.POOLS) {
            int port = StandbySite.port(pool);
            text.append(POOL.formatted(nameOf(pool) + suffix, primary, port, standby, port));
        }
        text.append(plan.nodes().size() > 1 ? CLUSTER : "");
        Files.writeString(
                file,
                text.toString()
                        .replace("$NAME", name)
                        .replace("$ADDRESS", address)
                        .replace("$DNS", nameServer)
                        .replace("$API", nameOf(StandbySite.HTTP_POOL) + suffix)
                        .replace("$DB", nameOf(StandbySite.TCP_POOL) + suffix));
    }

    String nameOf(String pool) {
        return pool + "-" + renames;
    }

    /** What the manual asks an operator to check before a failback. */
    boolean seesHealthyServers(String pool) throws IOException {
        JsonNode report = get("/pools/" + nameOf(pool));
        return report.findValuesAsString("health").stream()
                        .filter("up"::equalsIgnoreCase)
                        .count()
                == StandbySite.SERVERS.size();
    }

    void loseStoredAddresses() throws IOException {
        Path state = Path.of(file.resolveSibling(name) + "/millrace/run" + file);
        assertThat(state).as("the default state directory").isDirectory();
        Files.deleteIfExists(state.resolve("host-names.json"));
    }
}
