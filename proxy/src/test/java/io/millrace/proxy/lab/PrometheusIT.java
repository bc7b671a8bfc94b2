package io.millrace.proxy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.admin.AdminNode;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.Setup;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A Prometheus that runs with the examples asks a node. */
@Tag("admin")
@ExtendWith(CleanState.class)
class PrometheusIT {
    private static final Path EXAMPLES = Path.of("..", "examples");
    private static final String LISTENING = "\"Listening on\" address=";

    @TempDir
    private Path folder;

    @Test
    void readsMetersAndTakesTheRules() throws Exception {
        try (AdminNode node = AdminNode.start(folder, "admin: { bind: 127.0.0.1:0 }\n" + Setup.http("127.0.0.1:9"))) {
            String example = Files.readString(EXAMPLES.resolve("prometheus.yml"));
            String here = "127.0.0.1:" + node.admin().address().getPort();
            Path config = Files.writeString(
                    folder.resolve("prometheus.yml"),
                    example.replace("127.0.0.1:9900", here).replace("15s", "1s"));
            Files.copy(EXAMPLES.resolve("prometheus-alerts.yml"), folder.resolve("prometheus-alerts.yml"));
            try (ChildProcess prometheus = new ChildProcess(
                    Map.of(),
                    Programs.prometheus(),
                    "--config.file=" + config,
                    "--storage.tsdb.path=" + folder.resolve("data"),
                    "--web.listen-address=127.0.0.1:0")) {
                String line = prometheus.awaitLine(said -> said.contains(LISTENING));
                String api = "http://" + line.substring(line.indexOf(LISTENING) + LISTENING.length()) + "/api/v1/";
                prometheus.awaitLine(said -> said.contains("ready to receive web requests"));

                String limit = api + "query?query=millrace_connections_limit";
                Poll.until(
                        () -> "the first scrape",
                        () -> !ask(limit).at("/result").isEmpty());
                JsonNode found = ask(limit).at("/result/0");
                assertThat(found.at("/metric/instance").asString()).isEqualTo(here);
                assertThat(found.at("/value/1").asInt())
                        .isEqualTo(
                                node.json("/status").at("/node/connectionLimit").asInt());
                JsonNode rules = ask(api + "rules").at("/groups/0/rules");
                assertThat(rules).hasSizeGreaterThan(10);
                Poll.until(() -> "all rules were tried", () -> rulesAreWell(api));
            }
        }
    }

    private static boolean rulesAreWell(String api) {
        for (JsonNode rule : ask(api + "rules").at("/groups/0/rules")) {
            if (!rule.at("/health").asString().equals("ok")) {
                return false;
            }
        }
        return true;
    }

    private static JsonNode ask(String url) {
        try (InputStream answer = URI.create(url).toURL().openStream()) {
            return new ObjectMapper().readTree(answer).at("/data");
        } catch (IOException broken) {
            throw new UncheckedIOException(broken);
        }
    }
}
