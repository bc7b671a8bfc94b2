package io.millrace.proxy.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.tls.Certificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.util.Base64;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The YAML examples on these pages are complete, valid configurations without warnings. */
class ManualExamplesTest {

    private static final Pattern YAML = Pattern.compile("```yaml\n(.*?)```", Pattern.DOTALL);

    @TempDir
    private static Path directory;

    @BeforeAll
    static void createWhatTheExamplesName() throws IOException, GeneralSecurityException {
        byte[] key =
                KeyPairGenerator.getInstance("EC").generateKeyPair().getPublic().getEncoded();
        Files.writeString(
                directory.resolve("issuer.pem"),
                "-----BEGIN PUBLIC KEY-----\n" + Base64.getMimeEncoder().encodeToString(key)
                        + "\n-----END PUBLIC KEY-----\n");
        Files.writeString(directory.resolve("shop.yaml"), "endpoints: [ 10.0.0.1:3000 ]\n");
        Files.writeString(directory.resolve("token"), "secret\n");
        Certificates.writeAuthority(directory, "ca", Certificates.authority());
        Files.createDirectory(directory.resolve("dist"));
        Files.writeString(directory.resolve("dist/index.html"), "");
        Files.writeString(
                directory.resolve("htpasswd"), "alice:$2y$04$7xa/2bWfFRatCbcZhKE8.eCufCeIyIa8Cd26I3y.IEjv7.5ufR1S2\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "../README.md",
                "operate/SECURITY.md",
                "recovery/FAILOVER.md",
                "recovery/HEALTH.md",
                "reference/CONFIGURATION.md",
                "start/MIGRATING.md",
                "start/PATTERNS.md",
                "traffic/ACME.md",
                "traffic/AFFINITY.md",
                "traffic/AUTHENTICATION.md",
                "traffic/BALANCING.md",
                "traffic/BANDWIDTH.md",
                "traffic/CACHE.md",
                "traffic/CLIENT-ADDRESSES.md",
                "traffic/CLOSING.md",
                "traffic/COMPRESSION.md",
                "traffic/CONNECTIONS.md",
                "traffic/DISCOVERY.md",
                "traffic/HOST-NAMES.md",
                "traffic/HTTP.md",
                "traffic/HTTP3.md",
                "traffic/JWT.md",
                "traffic/POLICIES.md",
                "traffic/RATE-LIMITS.md",
                "traffic/REWRITES.md",
                "traffic/ROUTES.md",
                "traffic/STATIC-FILES.md",
                "traffic/TLS.md",
                "traffic/UDP.md"
            })
    void examplesAreValid(String page) throws IOException {
        String text = Files.readString(Path.of("..", "docs", page));
        String file = directory.resolve("millrace.yaml").toString();
        assertThat(YAML.matcher(text).results().map(example -> example.group(1)))
                .isNotEmpty()
                .allSatisfy(example -> assertThat(ConfigReader.read(file, example))
                        .isInstanceOfSatisfying(
                                ConfigReader.Valid.class,
                                valid -> assertThat(valid.warnings()).isEmpty()));
    }
}
