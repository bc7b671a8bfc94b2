package io.millrace.proxy.backend.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.FromFiles.Owner;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProbeTrustTest {

    /** Probes go on with what they know, and not without any trust. */
    @Test
    void aFileIsForgottenOnceItCanBeReadAnew(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("ca.pem");
        List<Path> forgotten = new ArrayList<>();
        FileRef ca = new FileRef(file, new Origin("lb.yaml", 7, 3, "pools[0].health-check.ca-file"));
        ProbeTrust trust = new ProbeTrust(Owner.pool("p"), ca, forgotten::add);

        Files.writeString(file, "nonsense");
        Loading broken = new Loading();
        trust.reread(0, broken);
        assertThat(forgotten).isEmpty();
        assertThat(broken.problems())
                .singleElement()
                .asString()
                .startsWith("lb.yaml:7:3: pools[0].health-check.ca-file: " + file + " is no file of PEM certificates");

        Certificates.writeAuthority(folder, "ca", Certificates.authority());
        Loading good = new Loading();
        trust.reread(0, good);
        assertThat(good.problems()).isEmpty();
        assertThat(forgotten).containsExactly(file);
    }
}
