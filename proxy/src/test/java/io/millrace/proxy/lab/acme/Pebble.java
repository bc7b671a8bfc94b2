package io.millrace.proxy.lab.acme;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Map;

/**
 * The ACME test CA.
 *
 * <p>Each start has a new root and no accounts. Pebble rejects some valid nonces and reuses some authorizations, at
 * random.
 */
public final class Pebble extends LabCa {
    static final int DAYS_90 = 90 * 86_400;
    static final String KEY_ID = "customer-1";
    static final String HMAC_KEY = "bWlsbHJhY2UtbGFiLWV4dGVybmFsLWFjY291bnQta2V5LTAx";

    private static final String CONFIG = """
            { "pebble": {
                "listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000",
                "certificate": "%s", "privateKey": "%s", "httpPort": 80, "tlsPort": 443,
                "certificateValidityPeriod": %d,
                "externalAccountBindingRequired": %b, "externalAccountMACKeys": { "%s": "%s" } } }
            """;

    private final ChildProcess process;

    public Pebble(Path directory, int validitySeconds, boolean requiresBinding)
            throws IOException, GeneralSecurityException {
        super(directory);
        assertThat(Files.readString(Path.of(Programs.pebble()), ISO_8859_1).contains("renewalInfo"))
                .as("%s has ARI (expected: Pebble 2.6 or later, which .ci/run provides)", Programs.pebble())
                .isTrue();
        Path config = Files.writeString(
                directory.resolve("pebble.json"),
                CONFIG.formatted(https.chain(), https.key(), validitySeconds, requiresBinding, KEY_ID, HMAC_KEY));
        process = new ChildProcess(
                Map.of("PEBBLE_VA_NOSLEEP", "1"),
                Programs.pebble(),
                "-config",
                config.toString(),
                "-dnsserver",
                RESOLVER);
        // Pebble logs its addresses before it binds them.
        Poll.until(() -> "Pebble listens: " + process.lines(), () -> accepts(14000) && accepts(15000));
        trustRoot();
    }

    private void trustRoot() throws IOException, GeneralSecurityException {
        try (RawClient client = RawClient.over(
                TlsClients.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), 15000), null))) {
            byte[] root = client.exchange("GET /roots/0 HTTP/1.1\r\nHost: pebble\r\n\r\n")
                    .body();
            trust(root);
        }
    }

    /** Leaves requests waiting until {@link #thaw}. */
    void freeze() throws IOException, InterruptedException {
        process.signal("STOP");
    }

    void thaw() throws IOException, InterruptedException {
        process.signal("CONT");
    }

    void awaitValidation() {
        process.awaitCount("Starting 3 validations", 1);
    }

    long orders() {
        return process.count("Added order");
    }

    long issued() {
        return process.count("Issued certificate");
    }

    @Override
    public void close() {
        process.close();
        super.close();
    }
}
