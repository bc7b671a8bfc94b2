package io.millrace.proxy.node;

import static io.millrace.proxy.node.SecretRingTest.ring;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.Config;
import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.control.store.VersionedJson;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(CleanState.class)
final class GeneratedSecretsTest {
    private static final String CONFIG = """
            listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: app } ]
            pools: [ { name: app, endpoints: [ "127.0.0.1:9" ], %s } ]
            """;
    private static final Config PLAIN = TestNode.config(1, CONFIG.formatted(""));
    private static final Config STICKY = TestNode.config(1, CONFIG.formatted("affinity: { cookie: LB }"));

    /** What release 0.5.0 reads. */
    record ReleasedFile(String secret) {}

    private StateDirectory directory;
    private Path file;

    @BeforeEach
    void open(@TempDir Path path) throws IOException {
        file = path.resolve("cookie-secret.json");
        directory = new StateDirectory(path);
        directory.takeOver();
    }

    @AfterEach
    void close() {
        directory.close();
    }

    private GeneratedSecrets afterRestart() {
        return new GeneratedSecrets(new StateDirectory(file.getParent()), SecretRing.EMPTY);
    }

    @Test
    @ExpectedLog("^state file .* damaged")
    void aDamagedSecretIsReplacedOnceAPoolNeedsOne() throws IOException {
        Files.writeString(file, "{\"version\":1,\"secret\":\"07\"}");
        GeneratedSecrets secrets = new GeneratedSecrets(directory, SecretRing.EMPTY);
        secrets.keysFor(PLAIN);
        assertThat(file).doesNotExist();
        assertThat(secrets.ring()).isEqualTo(SecretRing.EMPTY);

        byte[] signing = secrets.keysFor(STICKY).first();
        assertThat(afterRestart().keys().first()).isEqualTo(signing);
    }

    @Test
    void aNodeThatHasThoseOfItsPeersAddsNoSecret() {
        GeneratedSecrets secrets = new GeneratedSecrets(directory, SecretRing.EMPTY);
        secrets.merge(ring(5));
        secrets.keysFor(STICKY);

        assertThat(afterRestart().ring()).isEqualTo(ring(5));
    }

    @Test
    void aFullRingIsStoredSoThatTheLastReleaseFindsTheSecretThatSigns() throws IOException {
        GeneratedSecrets secrets = new GeneratedSecrets(directory, SecretRing.EMPTY);
        secrets.keysFor(STICKY);
        for (int i = 0; i < 2 * SecretRing.MAX_SECRETS; i++) {
            assertThat(secrets.merge(ring(Long.MAX_VALUE - 100 + i))).isTrue();
        }

        assertThat(afterRestart().ring()).isEqualTo(secrets.ring());
        byte[] content = Files.readAllBytes(file);
        assertThat(content).hasSizeLessThanOrEqualTo(4096);
        assertThat(new VersionedJson<>(1, ReleasedFile.class).read(content).secret())
                .isEqualTo(HexFormat.of().formatHex(secrets.keys().first()));
    }

    @Test
    void aSuccessorInheritsAllSecrets() throws IOException {
        SecretRing both = ring(1).merge(ring(2));
        List<TransferMessage> offered = new ArrayList<>();
        new SecretsUpgrade(() -> null, new GeneratedSecrets(null, both)).offer(offered::add);

        assertThat(SecretsUpgrade.cookieSecrets(Inheritance.of(offered))).isEqualTo(both);
        offered.removeIf(message -> !message.kind().name().equals("cookie secret"));
        assertThat(SecretsUpgrade.cookieSecrets(Inheritance.of(offered)).keys().first())
                .as("from the message of release 0.5.0")
                .isEqualTo(both.keys().first());
    }
}
