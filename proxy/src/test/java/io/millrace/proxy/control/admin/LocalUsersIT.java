package io.millrace.proxy.control.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.proxy.Millrace;
import io.millrace.proxy.lab.Shell;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.TestNode;
import io.millrace.proxy.testing.WireResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** What other local users may do with an admin API that has no tokens. */
@Tag("lab")
final class LocalUsersIT {

    private static final Shell NOBODY =
            Shell.HOST.through("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups");
    private static final String TOKEN = "0123456789abcdef0123456789abcdef";
    private static final String MAINTENANCE = "{\"state\": \"maintenance\"}";
    private static final String SITE = """
            listeners: [ { name: web, bind: 127.0.0.1:0, protocol: http, pool: app } ]
            pools: [ { name: app, zones: [ { name: a, endpoints: [ 127.0.0.1:9 ] } ] } ]
            """;

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "[::1]"})
    void anotherUserMayReadButNotSteer(String host) throws Exception {
        try (AdminNode node = AdminNode.start(directory, "admin: { bind: \"" + host + ":0\" }\n" + SITE)) {
            String url = "http://" + host + ":" + node.admin().address().getPort();

            assertThat(post(url + "/zones/a", MAINTENANCE))
                    .contains("permission denied for uid 65534", "sudo", "admin.token-file")
                    .endsWith("403");
            assertThat(node.json("/overrides").get("overrides")).isEmpty();
            assertThat(asNobody(url + "/config", "")).endsWith("403");
            assertThat(asNobody(url + "/config", "--head")).endsWith("403");
            for (String path : List.of("/", "/health", "/ready", "/metrics", "/status", "/pools", "/events")) {
                assertThat(asNobody(url + path, "-o /dev/null")).as(path).isEqualTo("200");
            }

            node.change("/zones/a", MAINTENANCE);
            assertThat(node.json("/config").get("overrides")).hasSize(1);
        }
    }

    @Test
    void everyPostIsRefused() throws Exception {
        try (AdminNode node = AdminNode.start(directory, "admin: { bind: 127.0.0.1:0 }\n" + SITE)) {
            List<String> paths = node.json("/openapi.json").get("paths").properties().stream()
                    .filter(path -> path.getValue().has("post"))
                    .map(Map.Entry<String, JsonNode>::getKey)
                    .toList();
            assertThat(paths).contains("/tap", "/reload/preview");
            for (String path : paths) {
                String url = "http://127.0.0.1:" + node.admin().address().getPort() + path.replaceAll("[{}]", "");
                assertThat(post(url, "{}")).as(path).endsWith("403");
            }
        }
    }

    @Test
    void aTokenWorksForAnyUser() throws Exception {
        Path tokens = Files.writeString(directory.resolve("tokens"), "ann " + TOKEN);
        Files.setPosixFilePermissions(tokens, PosixFilePermissions.fromString("rw-------"));
        try (AdminNode node = AdminNode.start(directory, "admin: { bind: 127.0.0.1:0, token-file: tokens }\n" + SITE)) {
            String url = "http://127.0.0.1:" + node.admin().address().getPort() + "/config";
            assertThat(asNobody(url, "--oauth2-bearer " + TOKEN)).endsWith("200");
        }
    }

    @Test
    void anEmbeddedNodeHasTheSameRule() throws Exception {
        try (Millrace node = Millrace.builder()
                        .yaml("admin: { bind: 127.0.0.1:0 }\n" + SITE)
                        .start();
                RawClient own = RawClient.connect(node.adminAddress())) {
            assertThat(post("http://127.0.0.1:" + node.adminAddress().getPort() + "/zones/a", MAINTENANCE))
                    .contains("uid 65534");
            assertThat(own.exchange(AdminNode.postOf("/zones/a", MAINTENANCE)).status())
                    .isEqualTo(200);
        }
    }

    @Test
    void theClientOfAProxyDoesNotGetTheRightsOfItsUser() throws Exception {
        try (AdminNode node = AdminNode.start(directory, "admin: { bind: 127.0.0.1:0 }\n" + SITE);
                TestNode proxy = TestNode.start(
                        SITE.replace(":9 ", ":" + node.admin().address().getPort() + " "))) {
            WireResponse refused = proxy.exchange(AdminNode.postOf("/zones/a", MAINTENANCE));

            assertThat(refused.status()).isEqualTo(403);
            assertThat(refused.text()).contains("through a proxy", "admin.token-file");
            assertThat(proxy.exchange("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
                            .status())
                    .isEqualTo(200);
        }
    }

    private String post(String url, String json) throws IOException, InterruptedException {
        return asNobody(url, "-H Content-Type:application/json -d " + json.replace(" ", ""));
    }

    /** The body, followed by the status. */
    private String asNobody(String url, String options) throws IOException, InterruptedException {
        assumeThat(Files.getAttribute(directory, "unix:uid"))
                .as("another user needs root")
                .isEqualTo(0);
        return NOBODY.run("curl -q -gs --noproxy '*' -w '%{http_code}' $2 \"$1\"", url, options);
    }
}
