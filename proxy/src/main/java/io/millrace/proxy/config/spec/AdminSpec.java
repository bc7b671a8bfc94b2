package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.AdminConfig;
import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.config.tls.UnknownNames;
import io.millrace.proxy.config.value.Addresses;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;

/** The keys of {@code admin}. */
public final class AdminSpec {

    /** Few connections come here, and each may cost a handshake. */
    private static final int MAX_HANDSHAKES = 100;

    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

    public static final Key<InetSocketAddress> BIND = Key.withDefault(
            "bind",
            Addresses.bind(),
            "127.0.0.1:9900",
            "Listen address and port. A non-loopback address requires token-file or tls.client-ca");
    private static final Key<FileRef> TOKEN_FILE = Key.optional(
            "token-file",
            new FileType(),
            "none",
            "File of bearer tokens, one on each line after its owner's name. Clients must send one of them."
                    + " Without tokens or mTLS, only root and the node's user may make changes");
    private static final Key<FileRef> READ_TOKEN_FILE = Key.optional(
            "read-token-file",
            new FileType(),
            "none",
            "File of read-only tokens, in the format of token-file. They get 403 for every change, the tap and"
                    + " /config");
    private static final Key<FileRef> CERTIFICATE =
            Key.required("certificate", new FileType(), "Certificate and chain, in any order, as PEM or PKCS#12");
    private static final Key<FileRef> CLIENT_CA = Key.optional(
            "client-ca",
            new FileType(),
            "none",
            "CA certificates (PEM) for mTLS. A valid client certificate replaces a token");
    private static final Key<Values> TLS = Key.optional(
            "tls",
            new OffOr(new Section(List.of(CERTIFICATE, CertificateKeys.KEY, CertificateKeys.PASSWORD_FILE, CLIENT_CA))),
            "off",
            "Serve the admin API over HTTPS");

    static final Section SECTION = new Section(List.of(BIND, TOKEN_FILE, READ_TOKEN_FILE, TLS));

    private AdminSpec() {}

    /** Null when there is none. */
    static AdminConfig buildOrNull(Values admin) {
        return admin == null
                ? null
                : new AdminConfig(
                        admin.of(BIND),
                        admin.of(TOKEN_FILE),
                        admin.of(READ_TOKEN_FILE),
                        tlsOrNull(admin.of(TLS), requiresClientCertificate(admin)));
    }

    private static TlsConfig tlsOrNull(Values tls, boolean requiresCertificate) {
        return tls == null
                ? null
                : new TlsConfig(
                        List.of(certificate(tls)),
                        UnknownNames.DEFAULT,
                        TlsProfile.INTERMEDIATE,
                        List.of(),
                        HANDSHAKE_TIMEOUT,
                        MAX_HANDSHAKES,
                        null,
                        tls.of(CLIENT_CA) == null
                                ? null
                                : new ClientAuthConfig(requiresCertificate, tls.of(CLIENT_CA), null),
                        null);
    }

    private static CertificateFiles certificate(Values tls) {
        return CertificateKeys.files(tls, CERTIFICATE, null);
    }

    /** Its certificate; null where none is named. */
    static CertificateFiles certificateOrNull(Values admin) {
        Values tls = admin == null ? null : admin.of(TLS);
        return tls == null || !CertificateKeys.complete(tls, CERTIFICATE) ? null : certificate(tls);
    }

    /** Whether the TLS handshake fails without a client certificate, even for routes that are open to all. */
    public static boolean requiresClientCertificate(Values admin) {
        Values tls = admin.of(TLS);
        return tls != null && tls.says(CLIENT_CA) && !admin.says(TOKEN_FILE) && !admin.says(READ_TOKEN_FILE);
    }

    /** The rules between the keys. */
    static void check(Located<Values> admin, Reading reading) {
        if (admin == null || admin.value() == null) {
            return;
        }
        Values values = admin.value();
        InetSocketAddress bind = values.of(BIND);
        Values tls = values.of(TLS);
        boolean proof = values.says(TOKEN_FILE) || tls != null && tls.says(CLIENT_CA);
        if (!proof && values.says(READ_TOKEN_FILE)) {
            reading.warn(
                    values.located(READ_TOKEN_FILE).spot(),
                    "nobody can make changes through the admin API, not even root (expected: also token-file or"
                            + " tls.client-ca)");
        } else if (bind != null && !bind.getAddress().isLoopbackAddress() && !proof) {
            reading.refuse(
                    values.located(BIND).spot(),
                    "an address that others reach, for whoever asks (expected: token-file, tls.client-ca, or a loopback address such as 127.0.0.1:9900)");
        }
    }
}
