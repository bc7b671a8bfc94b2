package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.SendProxy;
import io.millrace.proxy.config.UpstreamConfig;
import io.millrace.proxy.config.UpstreamHttp2Config;
import io.millrace.proxy.config.UpstreamProtocol;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.tls.BackendTrust;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.PoolTlsConfig;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import io.millrace.proxy.config.value.ProbeTypes;
import java.net.InetSocketAddress;
import java.util.List;

/** The keys of a pool that say how connections to its endpoints are made. */
final class UpstreamSpec {
    private static final Key<Boolean> VERIFY =
            Key.withDefault("verify", Scalars.bool(), "true", "Verify the endpoint's certificate; false accepts any");
    private static final Key<Boolean> VERIFY_NAME = Key.withDefault(
            "verify-name",
            Scalars.bool(),
            "true",
            "Verify the name in the certificate; false accepts any that ca has signed");
    static final Key<FileRef> CA =
            Key.optional("ca", new FileType().unread(), "the JDK's trust store", "Trusted CA certificates, as PEM");
    private static final Key<String> SERVER_NAME = Key.optional(
            "server-name",
            ProbeTypes.hostName(),
            "the endpoint's host name, or its address",
            "Name sent as SNI and verified against the certificate");
    static final Key<FileRef> CERTIFICATE = Key.optional(
            "certificate", new FileType().unread(), "none", "Client certificate for mTLS, as PEM or PKCS#12");
    private static final Key<List<Located<String>>> ALPN = Key.optional(
            "alpn",
            TlsSpec.PROTOCOLS,
            "none",
            "ALPN protocols offered to endpoints when the client negotiated none with this node (tcp and tls only)");
    static final Key<Values> TLS = Key.optional(
            "tls",
            new OffOr(new Section(List.of(
                    VERIFY,
                    VERIFY_NAME,
                    CA,
                    SERVER_NAME,
                    CERTIFICATE,
                    CertificateKeys.KEY,
                    CertificateKeys.PASSWORD_FILE,
                    TlsSpec.PROFILE,
                    ALPN))),
            "off",
            "Use TLS to endpoints; {} enables it with all defaults");

    /** Of {@link #TLS}. No file can set it. */
    static final Key<BackendTrust> TRUST = Key.optional("trust", null, null, null);

    static final Key<UpstreamProtocol> PROTOCOL = Key.withDefault(
            "upstream-protocol",
            Scalars.oneOf(List.of(UpstreamProtocol.AUTO, UpstreamProtocol.H1, UpstreamProtocol.H2)),
            "auto",
            "HTTP version to endpoints; auto negotiates by ALPN with tls, and is HTTP/1.1 without (http only)");
    private static final Key<Integer> MAX_STREAMS = Key.withDefault(
            "max-streams", Scalars.whole(1, 10_000), "100", "Maximum concurrent streams per connection");
    private static final Key<Integer> MAX_CONNECTIONS = Key.withDefault(
            "max-connections",
            Scalars.whole(1, 1000),
            "1000",
            "Maximum connections per worker and endpoint, opened on demand. Requests with large headers have a"
                    + " separate set with the same limit");
    private static final Key<Integer> WINDOW = Key.withDefault(
            "window",
            Scalars.size("16KiB", "16MiB"),
            "256KiB",
            "Initial flow-control window for each response body. It grows to 4MiB, unless it is below the default");
    static final Key<Values> HTTP2 = Key.section(
            "http2",
            new Section(List.of(MAX_STREAMS, MAX_CONNECTIONS, WINDOW)),
            "Settings for HTTP/2 connections to endpoints (http only)");
    static final Key<SendProxy> PROXY_PROTOCOL = Key.withDefault(
            "proxy-protocol",
            Scalars.oneOf(SendProxy.class),
            "off",
            "Send a PROXY protocol header with the client's address. Each such connection serves only one client."
                    + " Over UDP, v2 precedes each datagram");

    private UpstreamSpec() {}

    static UpstreamConfig build(Values pool) {
        Values http2 = pool.of(HTTP2);
        return new UpstreamConfig(
                tlsOrNull(pool.of(TLS)),
                pool.of(PROTOCOL),
                new UpstreamHttp2Config(http2.of(MAX_STREAMS), http2.of(MAX_CONNECTIONS), http2.of(WINDOW)),
                pool.of(PROXY_PROTOCOL),
                pool.of(TransparentSpec.TRANSPARENT));
    }

    private static PoolTlsConfig tlsOrNull(Values tls) {
        return tls == null
                ? null
                : new PoolTlsConfig(
                        tls.of(VERIFY),
                        tls.of(VERIFY_NAME),
                        tls.of(CA),
                        tls.of(SERVER_NAME),
                        certificateOrNull(tls),
                        tls.of(TlsSpec.PROFILE),
                        TlsSpec.protocols(tls.items(ALPN)),
                        tls.of(TRUST));
    }

    /** Null where none is named, or a file name is invalid. */
    static CertificateFiles certificateOrNull(Values tls) {
        return !CertificateKeys.complete(tls, CERTIFICATE) ? null : CertificateKeys.files(tls, CERTIFICATE, null);
    }

    /** The rules between the keys, and between them and the pool's endpoints. */
    static void check(Values pool, List<Located<InetSocketAddress>> endpoints, Reading reading) {
        Values tls = pool.of(TLS);
        if (tls != null) {
            new ExpectedNames(reading).check(tls.located(SERVER_NAME), endpoints);
            refuseWithout(tls, CertificateKeys.KEY, CERTIFICATE, reading);
            refuseWithout(tls, CertificateKeys.PASSWORD_FILE, CERTIFICATE, reading);
            TlsSpec.checkProtocols(tls.items(ALPN), reading);
        }
        boolean never = pool.of(PROTOCOL) == UpstreamProtocol.H1
                || (pool.of(PROTOCOL) == UpstreamProtocol.AUTO && !pool.says(TLS));
        if (never && pool.says(HTTP2)) {
            reading.refuse(
                    pool.located(HTTP2).spot(),
                    "http2 of a pool that never speaks it (expected: upstream-protocol h2, or auto with tls, or the key left out)");
        }
    }

    private static void refuseWithout(Values tls, Key<?> key, Key<?> other, Reading reading) {
        if (tls.says(key) && !tls.says(other)) {
            reading.refuse(
                    tls.located(key).spot(),
                    key.name() + " without " + other.name() + " (expected: both of them, or none)");
        }
    }
}
