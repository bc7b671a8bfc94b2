package io.millrace.proxy.lab.acme;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Poll;
import io.millrace.proxy.lab.Programs;
import io.millrace.proxy.testing.RawClient;
import io.millrace.proxy.testing.tls.Certificates;
import io.millrace.proxy.testing.tls.TlsClients;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/**
 * The ACME test CA, with Unbound as its resolver and as the DNS provider of {@code example.test}.
 *
 * <p>Each start has a new root and no accounts. Pebble rejects some valid nonces and reuses some authorizations, at
 * random.
 */
public final class Pebble implements AutoCloseable {
    /** Where the names of the zone point to, and its delegations. */
    static final String SITE = "127.0.0.10";

    static final String RESOLVER = "127.0.0.53:53";
    static final int DAYS_90 = 90 * 86_400;
    static final String KEY_ID = "customer-1";
    static final String HMAC_KEY = "bWlsbHJhY2UtbGFiLWV4dGVybmFsLWFjY291bnQta2V5LTAx";

    private static final String ZONE = """
            $ORIGIN example.test.
            $TTL 60
            @ SOA provider dns 1 60 60 60 60
            @ NS provider
            provider A 127.0.0.53
            * A %1$s
            millrace A %1$s
            gtm NS millrace
            _acme-challenge.delegated NS millrace
            _acme-challenge.alias CNAME _acme-challenge.gtm
            _acme-challenge.other CNAME tokens.gtm
            """.formatted(SITE);

    private static final String UNBOUND = """
            server:
              interface: 127.0.0.53
              username: ""
              chroot: ""
              pidfile: ""
              use-syslog: no
              do-ip6: no
              do-not-query-localhost: no
              module-config: iterator
              local-zone: test. nodefault
            auth-zone:
              name: example.test.
              zonefile: %s
              for-downstream: no
            """;

    private static final String CONFIG = """
            { "pebble": {
                "listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000",
                "certificate": "%s", "privateKey": "%s", "httpPort": 80, "tlsPort": 443,
                "certificateValidityPeriod": %d,
                "externalAccountBindingRequired": %b, "externalAccountMACKeys": { "%s": "%s" } } }
            """;

    private final ChildProcess resolver;
    private final ChildProcess process;
    private final TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");

    public Pebble(Path directory, int validitySeconds, boolean requiresBinding)
            throws IOException, GeneralSecurityException {
        assertThat(NetworkInterface.networkInterfaces())
                .as("a network without a route to a public CA")
                .allMatch(each -> each.getName().equals("lo"));
        assertThat(Files.readString(Path.of(Programs.pebble()), ISO_8859_1).contains("renewalInfo"))
                .as("%s has ARI (expected: Pebble 2.6 or later, which .ci/run provides)", Programs.pebble())
                .isTrue();
        Certificates.writeAuthority(directory, "ca", Certificates.authority());
        Certificates.PemFiles https = Certificates.write(directory, "pebble", Certificates.ecdsa("127.0.0.1"));
        Path zone = Files.writeString(directory.resolve("example.zone"), ZONE);
        Path unbound = Files.writeString(directory.resolve("unbound.conf"), UNBOUND.formatted(zone));
        Path config = Files.writeString(
                directory.resolve("pebble.json"),
                CONFIG.formatted(https.chain(), https.key(), validitySeconds, requiresBinding, KEY_ID, HMAC_KEY));
        resolver = new ChildProcess(Map.of(), Programs.unbound(), "-d", "-c", unbound.toString());
        process = new ChildProcess(
                Map.of("PEBBLE_VA_NOSLEEP", "1"),
                Programs.pebble(),
                "-config",
                config.toString(),
                "-dnsserver",
                RESOLVER);
        resolver.awaitLine(line -> line.contains("start of service"));
        // Pebble logs its addresses before it binds them.
        Poll.until(() -> "Pebble listens: " + process.lines(), () -> accepts(14000) && accepts(15000));
        trustRoot();
    }

    private static boolean accepts(int port) {
        try {
            TlsClients.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), null)
                    .close();
            return true;
        } catch (IOException notYet) {
            return false;
        }
    }

    private void trustRoot() throws IOException, GeneralSecurityException {
        try (RawClient client = RawClient.over(
                TlsClients.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), 15000), null))) {
            byte[] root = client.exchange("GET /roots/0 HTTP/1.1\r\nHost: pebble\r\n\r\n")
                    .body();
            KeyStore roots = KeyStore.getInstance("PKCS12");
            roots.load(null, null);
            roots.setCertificateEntry(
                    "root",
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(root)));
            trust.init(roots);
        }
    }

    /**
     * A full handshake with port 443 of {@code address}, which verifies the name, the dates and the chain to this root.
     */
    SSLSocket connect(String address, String name, KeyManager... clientKeys)
            throws IOException, GeneralSecurityException {
        return connect(address, name, List.of(), clientKeys);
    }

    /** The same, offering {@code protocols} by ALPN. */
    public SSLSocket connect(String address, String name, List<String> protocols, KeyManager... clientKeys)
            throws IOException, GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(clientKeys, trust.getTrustManagers(), null);
        SSLSocket socket =
                (SSLSocket) context.getSocketFactory().createSocket(new Socket(address, 443), name, 443, true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        parameters.setApplicationProtocols(protocols.toArray(String[]::new));
        socket.setSSLParameters(parameters);
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
        socket.startHandshake();
        return socket;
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
        resolver.close();
    }
}
