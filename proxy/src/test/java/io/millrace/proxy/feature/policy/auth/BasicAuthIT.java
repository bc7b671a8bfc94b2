package io.millrace.proxy.feature.policy.auth;

import static io.millrace.proxy.testing.EachVersion.HTTP_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import at.favre.lib.crypto.bcrypt.BCrypt;
import io.millrace.proxy.testing.Answers;
import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.EachVersion;
import io.millrace.proxy.testing.EachVersion.Reply;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.RecordingBackend;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class BasicAuthIT {
    private static final String AUTHORIZATION = "authorization";

    @TempDir
    private Path directory;

    private RecordingBackend app;
    private TestNode node;

    @BeforeEach
    void start() throws Exception {
        writeUser("ann", "sé:cret");
        app = RecordingBackend.start(
                BackendScript.http(request -> Answers.ok(request.fields().all("X-User") + request.text())));
        node = TestNode.start("""
                listeners:
                  - name: web
                    bind: 127.0.0.1:0
                    protocol: http
                    http2: { enabled: on }
                    auth: { basic: { users-file: "%s", realm: Staff only } }
                    routes:
                      - { match: { path: /open }, pool: app, auth: off }
                      - { pool: app, request-headers: { set: { X-User: "%%{user}" } } }
                pools: [ { name: app, endpoints: [ "%s" ] } ]
                """.formatted(directory.resolve("htpasswd"), app.address()));
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
        app.close();
    }

    private void writeUser(String name, String password) throws IOException {
        String hash = BCrypt.withDefaults().hashToString(4, password.toCharArray());
        Files.writeString(directory.resolve("htpasswd"), name + ":" + hash + "\n");
    }

    private static String basic(String credentials) {
        return "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8));
    }

    @ParameterizedTest
    @EnumSource(EachVersion.class)
    void admitsOnlyAKnownUserWithTheRightPassword(EachVersion http) throws Exception {
        String valid = basic("ann:sé:cret");
        assertThat(http.get(node, "/", AUTHORIZATION, valid, "x-user", "root").body())
                .isEqualTo("[ann]");

        Reply challenge = http.get(node, "/");
        assertThat(challenge.status()).isEqualTo(401);
        assertThat(challenge.headers().get("www-authenticate")).startsWith("Basic realm=\"Staff only\"");
        for (String wrong : List.of(basic("ann:x"), basic("bob:sé:cret"), basic("ann"), "Basic !", "Bearer x")) {
            assertThat(http.get(node, "/", AUTHORIZATION, wrong).status())
                    .as(wrong)
                    .isEqualTo(401);
        }
        assertThat(http.get(node, "/", AUTHORIZATION, valid, AUTHORIZATION, basic("root:x"))
                        .status())
                .isEqualTo(401);
        assertThat(http.get(node, "/open").status()).isEqualTo(200);
        assertThat(http.get(node, "/open/..;/x").status()).isEqualTo(400);
        assertThat(node.meter("millrace.policy.actions", "policy", "auth", "outcome", "denied"))
                .isEqualTo(7);
    }

    @Test
    void theBodyAndPipelinedRequestsWaitForTheCheck() throws Exception {
        try (RawClient client = node.connect()) {
            String post = "POST / HTTP/1.1\r\nHost: a\r\nAuthorization: %s\r\nContent-Length: 2\r\n\r\nhi";
            client.send(post.replace("%s", basic("ann:wrong")) + post.replace("%s", basic("ann:sé:cret")));

            assertThat(client.response().status()).isEqualTo(401);
            assertThat(client.response().text()).isEqualTo("[ann]hi");
        }
    }

    @Test
    void aChangedFileTakesEffectWithoutAReload() throws Exception {
        assertThat(status("ann:sé:cret")).isEqualTo(200);
        writeUser("annette", "new");

        Await.until("the new user", () -> status("annette:new") == 200);
        assertThat(status("ann:sé:cret")).isEqualTo(401);
    }

    private int status(String credentials) {
        try {
            return HTTP_1.get(node, "/", AUTHORIZATION, basic(credentials)).status();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A rollback and a change of endpoints both compile a configuration that was read earlier. */
    @Test
    void anEarlierConfigurationDoesNotBringBackARemovedUser() throws Exception {
        writeUser("bob", "other");
        node.node().reload(node.node().inForce().config());

        assertThat(EachVersion.HTTP_1
                        .get(node, "/", AUTHORIZATION, basic("ann:sé:cret"))
                        .status())
                .isEqualTo(401);
    }
}
