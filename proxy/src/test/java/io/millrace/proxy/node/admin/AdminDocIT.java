package io.millrace.proxy.node.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.control.admin.Route;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.ReservedPort;
import io.netty.handler.codec.http.HttpMethod;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** {@code docs/operate/ADMIN.md} shows every path, in lines that can be copied; so are those of {@code docs/operate/OPERATIONS.md}. */
@ExtendWith(CleanState.class)
@ExpectedLog({"POOL_EMPTY", "FAILOVER", "drill test"})
@Tag("lab")
class AdminDocIT {

    private static final Pattern COMMAND = Pattern.compile("`((?:curl|bin/millrace ctl) .*?)`");
    private static final Pattern SHELL = Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL);

    private static final String NODE = """
            node: { name: lb-1, workers: 1 }
            admin: { bind: 127.0.0.1:0 }
            listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: web } ]
            links: [ { name: line-1, source: [ 127.0.0.1 ] } ]
            pools:
              - name: web
                affinity: { table: { on: source } }
                zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8080 ] } ]
            gtm:
              bind: "127.0.0.1:0"
              domains: [ { name: gtm.example.com, name-servers: [ ns1.example.com ] } ]
              address-pools: [ { name: singapore, addresses: [ 192.0.2.1 ] }, { name: hangzhou, addresses: [ 198.51.100.1 ] } ]
              services: [ { name: www.gtm.example.com, policies: [ { default: singapore, backup: hangzhou } ] } ]
            """;

    /** In place of what curl prints: what became of the request. */
    private static final String CURL = """
            curl() {
              if [[ $1 == -N ]]; then
                # An event stream never ends: report its status line and stop curl.
                read -r _ status _ < <(exec curl -s -m 30 -D - -o /dev/null "$@")
                kill $!
                echo "$status ${*: -1}"
              else
                command curl -s -m 30 -o /dev/null -w '%{http_code} %{url_effective}\\n' "$@"
              fi
            }
            """;

    /** Runs each line that comes, and repeats those that fail. */
    private static final String FAILING = """
            curl() { command curl -sS --fail -m 30 "$@"; }
            bin/millrace() { "$JAVA" -XX:TieredStopAtLevel=1 -cp "$CLASSES" io.millrace.proxy.cli.Main "$@" --address $node; }
            set -o pipefail
            while IFS= read -r command; do eval "$command" > /dev/null 2>&1 < /dev/null || echo "$command"; done
            """;

    @TempDir
    private Path folder;

    private static String commands(String document) throws IOException {
        return SHELL.matcher(read(document))
                .results()
                .map((MatchResult block) -> block.group(1))
                .collect(Collectors.joining());
    }

    private static String read(String document) throws IOException {
        return Files.readString(Path.of("..", "docs", "operate", document));
    }

    @Test
    void showsEveryPath() throws IOException {
        String commands = commands("ADMIN.md");
        for (Route route : new Service(null, null).routes()) {
            String path = "/" + String.join("/", route.path()).replaceAll("\\{[a-z]+}", "[^/ ]+");
            String shown = route.method().equals(HttpMethod.GET) ? "\\$node" + path : "order " + path.substring(1);
            assertThat(commands).containsPattern(shown + "[ ?\"\\n]");
        }
    }

    @Test
    @Tag("manual")
    void itsCommandsWork() throws Exception {
        assumeThat(Path.of("/usr/bin/curl")).exists();
        try (AdminNode node = AdminNode.start(folder, NODE)) {
            String port = Integer.toString(node.admin().address().getPort());
            Process shell =
                    new ProcessBuilder("bash", "-c", CURL + commands("ADMIN.md").replace("9900", port)).start();
            String text = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            List<String> failed =
                    text.lines().filter(line -> !line.startsWith("200 ")).toList();
            assertThat(text.lines()).hasSizeGreaterThan(20);
            assertThat(failed)
                    .satisfiesExactly(
                            alone -> assertThat(alone).startsWith("404").endsWith("/cluster"),
                            calm -> assertThat(calm).startsWith("409").endsWith("/failback"),
                            noAcme -> assertThat(noAcme).startsWith("404").endsWith("/certificates/renew"),
                            unchanged -> assertThat(unchanged).startsWith("409").endsWith("/rollback"),
                            noReport -> assertThat(noReport).startsWith("404").endsWith("/drills/reports/latest"));
        }
    }

    @Test
    @Tag("manual")
    void theQuestionsOfAnIncidentAreAnswered() throws Exception {
        assumeThat(Path.of("/usr/bin/curl")).exists();
        List<String> commands = COMMAND.matcher(read("OPERATIONS.md"))
                .results()
                .map((MatchResult command) -> command.group(1).replace("\\|", "|"))
                .toList();
        String cluster = "cluster: { bind: 127.0.0.1:" + ReservedPort.next() + ", peers: [ 127.0.0.1:9 ] }\n";
        try (AdminNode node = AdminNode.start(folder, NODE + cluster)) {
            String port = Integer.toString(node.admin().address().getPort());
            ProcessBuilder shell =
                    new ProcessBuilder("bash", "-c", commands("OPERATIONS.md").replace("9900", port) + FAILING);
            shell.environment()
                    .put(
                            "JAVA",
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString());
            shell.environment().put("CLASSES", System.getProperty("java.class.path"));
            Process running = shell.start();
            try (Writer lines = running.outputWriter()) {
                lines.write(String.join("\n", commands) + "\n");
            }
            assertThat(commands).hasSizeGreaterThan(12);
            assertThat(new String(running.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .as("only a pool that waits for its traffic can be told to take it back")
                    .isEqualTo("bin/millrace ctl failback web\n");
        }
    }
}
