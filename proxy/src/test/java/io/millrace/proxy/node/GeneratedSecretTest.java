package io.millrace.proxy.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.store.StateDirectory;
import io.millrace.proxy.testing.CleanState;
import io.millrace.proxy.testing.ExpectedLog;
import io.millrace.proxy.testing.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

@ExtendWith(CleanState.class)
final class GeneratedSecretTest {
    private static final String CONFIG = """
            listeners: [ { name: web, bind: "127.0.0.1:0", protocol: http, pool: app } ]
            pools: [ { name: app, endpoints: [ "127.0.0.1:9" ], %s } ]
            """;

    @Test
    @ExpectedLog("^state file .* wrong length")
    void aDamagedSecretIsReplacedOnceAPoolNeedsOne(@TempDir Path path) throws IOException {
        Path file = Files.writeString(path.resolve("cookie-secret.json"), "{\"version\":1,\"secret\":\"07\"}");
        StateDirectory directory = new StateDirectory(path);
        directory.takeOver();
        try {
            GeneratedSecret generated = new GeneratedSecret(directory, null);
            generated.storeIfUsed(TestNode.config(1, CONFIG.formatted("")));
            assertThat(file).doesNotExist();
            generated.storeIfUsed(TestNode.config(1, CONFIG.formatted("affinity: { cookie: LB }")));
            assertThat(new GeneratedSecret(new StateDirectory(path), null)
                            .secret()
                            .first())
                    .isEqualTo(generated.secret().first());
        } finally {
            directory.close();
        }
    }
}
