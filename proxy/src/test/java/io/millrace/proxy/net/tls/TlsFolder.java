package io.millrace.proxy.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.schema.Origin;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.tls.TicketConfig;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.config.tls.UnknownNames;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.net.tls.hello.EcCurve;
import io.millrace.proxy.net.tls.keys.Loading;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.testing.tls.Certificates;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.pkitesting.X509Bundle;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/** A folder with the files of certificates, and what is made from them; {@link #close} releases the clients. */
final class TlsFolder implements AutoCloseable {

    static final List<String> PROTOCOLS = List.of("h2", "http/1.1");

    private static final Origin HERE = new Origin("lb.yaml", 1, 1, "");

    private final Path folder;
    private final List<SslContext> clients = new ArrayList<>();

    TlsFolder(Path folder) {
        this.folder = folder;
    }

    static FileRef ref(Path file) {
        return new FileRef(file, HERE);
    }

    CertificateFiles write(String name, X509Bundle bundle) {
        Certificates.PemFiles files = Certificates.write(folder, name, bundle);
        return new CertificateFiles(ref(files.chain()), ref(files.key()), null, null);
    }

    /** Writes {@code name.ocsp}, an authority's answer, and the certificate with that of its authority behind it. */
    CertificateFiles writeStapled(String name, X509Bundle bundle, byte[] answer) {
        CertificateFiles files = write(name, bundle);
        try {
            Files.writeString(
                    files.chain().path(),
                    bundle.getCertificatePEM() + Certificates.authority().getCertificatePEM());
            Path ocsp = Files.write(folder.resolve(name + ".ocsp"), answer);
            return new CertificateFiles(files.chain(), files.key(), null, ref(ocsp));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    FileRef writeAuthority(X509Bundle authority) {
        return ref(Certificates.writeAuthority(folder, "ca", authority));
    }

    static TlsConfig config(ClientAuthConfig clientAuth, CertificateFiles... certificates) {
        return config(
                UnknownNames.DEFAULT,
                TlsProfile.INTERMEDIATE,
                new TicketConfig(Duration.ofHours(1)),
                clientAuth,
                certificates);
    }

    static TlsConfig config(
            UnknownNames unknown,
            TlsProfile profile,
            TicketConfig tickets,
            ClientAuthConfig clientAuth,
            CertificateFiles... certificates) {
        return new TlsConfig(
                List.of(certificates),
                unknown,
                profile,
                List.of(),
                Duration.ofSeconds(10),
                1000,
                tickets,
                clientAuth,
                null);
    }

    static ServerTls load(TlsConfig config) {
        return load(config, Provider.BORINGSSL, null);
    }

    static ServerTls load(TlsConfig config, Provider provider) {
        return load(config, provider, null);
    }

    /** @param before the same listener's as of the configuration before; null for none */
    static ServerTls load(TlsConfig config, Provider provider, ServerTls before) {
        Loading loading = new Loading();
        ServerTls.Plan plan = new ServerTls.Plan(config, PROTOCOLS, provider);
        ServerTls tls = ServerTls.loadOrNull(plan, before, 0, loading);
        assertThat(loading.problems()).isEmpty();
        return tls;
    }

    /** What a client that trusts the authority of the tests is built from. */
    static SslContextBuilder trusting() {
        return SslContextBuilder.forClient()
                .sslProvider(SslProvider.OPENSSL_REFCNT)
                .trustManager(Certificates.authority().getCertificate());
    }

    /** A client that takes tickets. Ownership: this folder's. */
    SslContext client(SslContextBuilder builder) throws SSLException {
        SslContext context = builder.build();
        ((OpenSslSessionContext) context.sessionContext()).setTicketKeys();
        clients.add(context);
        return context;
    }

    SslContext showing(X509Bundle identity) throws SSLException {
        return client(trusting().keyManager(identity.getKeyPair().getPrivate(), identity.getCertificatePath()));
    }

    /** A client that asks for a name, or for none, and the listener's answer, before their handshake. */
    static EnginePair pair(ServerTls tls, SslContext client, String name) {
        SSLEngine server = tls.newEngineOrNull(ByteBufAllocator.DEFAULT, name, EcCurve.ALL);
        return new EnginePair(
                client.newEngine(ByteBufAllocator.DEFAULT, name == null ? "127.0.0.1" : name, 443), server);
    }

    /** Whether a client comes back by a ticket to the server {@code a.test}; it has one afterwards. */
    static boolean resumes(ServerTls tls, SslContext client) throws SSLException {
        try (EnginePair pair = pair(tls, client, "a.test").connected()) {
            return pair.resumed();
        }
    }

    @Override
    public void close() {
        clients.forEach(ReferenceCountUtil::release);
    }
}
