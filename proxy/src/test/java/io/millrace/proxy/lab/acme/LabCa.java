package io.millrace.proxy.lab.acme;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.ChildProcess;
import io.millrace.proxy.lab.Programs;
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

/** A real CA on port 14000, with Unbound as its resolver and as the DNS provider of {@code example.test}. */
abstract class LabCa implements AutoCloseable {
    /** Where the names of the zone point to, and its delegations. */
    static final String SITE = "127.0.0.10";

    static final String RESOLVER = "127.0.0.53:53";

    private static final String ZONE = """
            $ORIGIN example.test.
            $TTL 60
            @ SOA provider dns 1 60 60 60 60
            @ NS provider
            provider A 127.0.0.53
            * A %1$s
            closed A 127.0.0.11
            silent A 127.0.0.12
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

    private final ChildProcess resolver;
    private final TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");

    /** For the API of the CA, on 127.0.0.1. Its issuer is in {@code ca.pem}. */
    final Certificates.PemFiles https;

    LabCa(Path directory) throws IOException, GeneralSecurityException {
        assertThat(NetworkInterface.networkInterfaces())
                .as("a network without a route to a public CA")
                .allMatch(each -> each.getName().equals("lo"));
        Certificates.writeAuthority(directory, "ca", Certificates.authority());
        https = Certificates.write(directory, "api", Certificates.ecdsa("127.0.0.1"));
        Path zone = Files.writeString(directory.resolve("example.zone"), ZONE);
        Path unbound = Files.writeString(directory.resolve("unbound.conf"), UNBOUND.formatted(zone));
        resolver = new ChildProcess(Map.of(), Programs.unbound(), "-d", "-c", unbound.toString());
        resolver.awaitLine(line -> line.contains("start of service"));
    }

    static boolean accepts(int port) {
        try {
            TlsClients.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), null)
                    .close();
            return true;
        } catch (IOException notYet) {
            return false;
        }
    }

    void trust(byte[] root) throws IOException, GeneralSecurityException {
        KeyStore roots = KeyStore.getInstance("PKCS12");
        roots.load(null, null);
        roots.setCertificateEntry(
                "root", CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(root)));
        trust.init(roots);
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

    @Override
    public void close() {
        resolver.close();
    }
}
