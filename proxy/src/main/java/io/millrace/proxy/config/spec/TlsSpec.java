package io.millrace.proxy.config.spec;

import io.millrace.proxy.config.NamedFiles;
import io.millrace.proxy.config.TlsConfig;
import io.millrace.proxy.config.schema.Extensions;
import io.millrace.proxy.config.schema.FeatureSpec;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.ListType;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.OffOr;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.ShortForm;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.tls.CertificateFiles;
import io.millrace.proxy.config.tls.ClientAuthConfig;
import io.millrace.proxy.config.tls.HstsConfig;
import io.millrace.proxy.config.tls.ManagedNames;
import io.millrace.proxy.config.tls.TicketConfig;
import io.millrace.proxy.config.tls.TlsAlgorithmLists;
import io.millrace.proxy.config.tls.TlsProfile;
import io.millrace.proxy.config.tls.UnknownNames;
import io.millrace.proxy.config.value.FileRef;
import io.millrace.proxy.config.value.FileType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** The keys of {@code tls} of a listener. */
public final class TlsSpec {
    private static final int MAX_CERTIFICATES = 20_000;
    private static final int MAX_PROTOCOLS = 16;

    /** RFC 7301, section 3.1. */
    private static final int MAX_PROTOCOL_LENGTH = 255;

    /** Whether a client must show a certificate. */
    private enum ClientAuthMode {
        OPTIONAL,
        REQUIRED
    }

    static final Key<FileRef> CERTIFICATE = Key.required(
            "certificate", new FileType().unread(), "Certificate and chain, in any order, as PEM or PKCS#12");
    static final Key<FileRef> OCSP =
            Key.optional("ocsp", new FileType().unread(), "none", "OCSP response to staple, as DER");
    private static final Section CERTIFICATE_FILES =
            new Section(List.of(CERTIFICATE, CertificateKeys.KEY, CertificateKeys.PASSWORD_FILE, OCSP)).cached();

    public static final Key<List<Located<Values>>> CERTIFICATES = Key.optional(
            "certificates",
            ListType.of("certificates", new ShortForm<>(CERTIFICATE_FILES, CERTIFICATE), 1, MAX_CERTIFICATES),
            "required without acme",
            "Server certificates, selected by SNI. The first is the default. A file name alone is a certificate with"
                    + " its key");
    private static final Key<UnknownNames> UNKNOWN_NAMES = Key.withDefault(
            "unknown-names",
            Scalars.oneOf(UnknownNames.class),
            "default",
            "When no certificate matches the SNI name: send the default certificate, or refuse the handshake."
                    + " strict also refuses clients without SNI");
    static final Key<TlsProfile> PROFILE = Key.withDefault(
            "profile",
            Scalars.oneOf(TlsProfile.class),
            "intermediate",
            "TLS versions and ciphers: modern is TLS 1.3 only, and intermediate adds TLS 1.2");
    private static final Key<List<Located<String>>> CIPHERS = algorithmKey(
            "ciphers", TlsAlgorithmLists.ALL.ciphers(), "Ciphers for TLS 1.2. TLS 1.3 always has all three");
    private static final Key<List<Located<String>>> CURVES = algorithmKey(
            "curves", TlsAlgorithmLists.ALL.curves(), "Groups for the key exchange, in order of preference");
    static final ListType<String> PROTOCOLS = new ListType<>(
            "protocols",
            Scalars.text(
                    "the name of a protocol for ALPN such as h2, http/1.1",
                    MAX_PROTOCOL_LENGTH,
                    "[!-~]+",
                    text -> text),
            1,
            MAX_PROTOCOLS,
            true);
    static final Key<List<Located<String>>> ALPN = Key.optional(
            "alpn",
            PROTOCOLS,
            "none",
            "ALPN protocols, in order of preference. Clients that offer only others are rejected (tls only)");
    private static final Key<Duration> HANDSHAKE_TIMEOUT = Key.withDefault(
            "handshake-timeout",
            Scalars.duration("100ms", "10m"),
            "10s",
            "Timeout from accept to the end of the handshake");
    private static final Key<Integer> MAX_HANDSHAKES = Key.withDefault(
            "max-handshakes",
            Scalars.whole(1, 1_000_000),
            "1000",
            "Maximum concurrent handshakes. At the limit, a new connection replaces a silent one or is closed");
    private static final Key<Duration> ROTATION = Key.withDefault(
            "rotation",
            Scalars.duration("1m", "7d"),
            "12h",
            "How long a key issues tickets. It decrypts them for twice as long");
    static final Key<Values> TICKETS = new Key<>(
            "tickets",
            new OffOr(new Section(List.of(ROTATION))),
            false,
            Values.NONE,
            null,
            "Session tickets, for TLS session resumption");
    private static final Key<ClientAuthMode> CLIENT_AUTH_MODE = Key.required(
            "mode",
            Scalars.oneOf(ClientAuthMode.class),
            "Whether clients must present a certificate. An invalid certificate fails the handshake in both modes");
    private static final Key<FileRef> CLIENT_CA = Key.required("ca", new FileType(), "Trusted CA certificates, as PEM");
    private static final Key<FileRef> CLIENT_CRL =
            Key.optional("crl", new FileType(), "none", "Certificate revocation lists, as PEM");
    static final Key<Boolean> FORWARD_CHAIN = Key.withDefault(
            "forward-chain",
            Scalars.bool(),
            "false",
            "Send the client certificate's verified chain to backends in Client-Cert-Chain (https only)");
    static final Key<Values> CLIENT_AUTH = Key.optional(
            "client-auth",
            new OffOr(new Section(List.of(CLIENT_AUTH_MODE, CLIENT_CA, CLIENT_CRL, FORWARD_CHAIN))),
            "off",
            "Client certificate authentication (mTLS)");
    private static final Key<Duration> MAX_AGE = Key.withDefault(
            "max-age", Scalars.duration("0s", "1000d"), "365d", "How long browsers remember the policy; 0s clears it");
    private static final Key<Boolean> INCLUDE_SUBDOMAINS =
            Key.withDefault("include-subdomains", Scalars.bool(), "false", "Apply the policy to subdomains too");
    private static final Key<Boolean> PRELOAD =
            Key.withDefault("preload", Scalars.bool(), "false", "Consent to inclusion in browsers' HSTS preload lists");
    static final Key<Values> HSTS = Key.optional(
            "hsts",
            new OffOr(new Section(List.of(MAX_AGE, INCLUDE_SUBDOMAINS, PRELOAD))),
            "off",
            "Send Strict-Transport-Security, so that browsers use only HTTPS (https only)");

    private static final List<ManagedNames.Source> SOURCES = Extensions.of(ManagedNames.Source.class);

    static final Section SECTION = new Section(Section.join(
            List.of(CERTIFICATES),
            FeatureSpec.Place.TLS,
            List.of(
                    UNKNOWN_NAMES,
                    PROFILE,
                    CIPHERS,
                    CURVES,
                    ALPN,
                    HANDSHAKE_TIMEOUT,
                    MAX_HANDSHAKES,
                    TICKETS,
                    CLIENT_AUTH,
                    HSTS)));

    static final Map<String, Object> HAS_CERTIFICATES = Map.of(
            "anyOf",
            Stream.concat(Stream.of(CERTIFICATES), SOURCES.stream().map(ManagedNames.Source::certificateKey))
                    .map(key -> Map.of("required", List.of(key.name())))
                    .toList());

    private TlsSpec() {}

    private static Key<List<Located<String>>> algorithmKey(String name, List<String> all, String description) {
        var one = Scalars.text("one of " + String.join(", ", all), 32, String.join("|", all), text -> text);
        return Key.optional(name, ListType.of(name, one, 1, all.size()), String.join(", ", all), description);
    }

    private static List<String> algorithms(Values tls, Key<List<Located<String>>> key, List<String> all) {
        return tls.says(key)
                ? tls.items(key).stream().map(Located::value).distinct().toList()
                : all;
    }

    /** Null where TLS does not end. */
    static TlsConfig buildOrNull(Values tls, Values listener) {
        return tls == null
                ? null
                : new TlsConfig(
                        tls.items(CERTIFICATES).stream()
                                .map(files -> certificate(files.value()))
                                .toList(),
                        tls.of(UNKNOWN_NAMES),
                        tls.of(PROFILE),
                        protocols(tls.items(ALPN)),
                        tls.of(HANDSHAKE_TIMEOUT),
                        tls.of(MAX_HANDSHAKES),
                        ticketsOrNull(tls.of(TICKETS)),
                        clientAuthOrNull(tls.of(CLIENT_AUTH)),
                        hstsOrNull(tls.of(HSTS)),
                        source(tls).map(source -> source.managedNames(listener)).orElse(ManagedNames.NONE),
                        new TlsAlgorithmLists(
                                algorithms(tls, CIPHERS, TlsAlgorithmLists.ALL.ciphers()),
                                algorithms(tls, CURVES, TlsAlgorithmLists.ALL.curves())));
    }

    /** The feature that supplies a listener's certificates. */
    static Optional<ManagedNames.Source> source(Values tls) {
        return SOURCES.stream()
                .filter(source -> tls.of(source.certificateKey()) != null)
                .findFirst();
    }

    /** What {@code alpn} says, here or of a pool. */
    static List<String> protocols(List<Located<String>> alpn) {
        return alpn.stream().map(Located::value).toList();
    }

    static void checkProtocols(List<Located<String>> alpn, Reading reading) {
        CrossChecks.refuseRepeated("protocol", CrossChecks.present(alpn), Function.identity(), reading);
    }

    /** Those of which both files are named. */
    static List<CertificateFiles> certificates(Values tls) {
        return CrossChecks.present(tls.items(CERTIFICATES)).stream()
                .map(Located::value)
                .filter(files -> CertificateKeys.complete(files, CERTIFICATE))
                .map(TlsSpec::certificate)
                .toList();
    }

    /** Whose clients are believed; null where none are named. */
    static NamedFiles.Authorities authoritiesOrNull(Values tls) {
        Values auth = tls.of(CLIENT_AUTH);
        return auth == null || auth.of(CLIENT_CA) == null
                ? null
                : new NamedFiles.Authorities(auth.of(CLIENT_CA), auth.of(CLIENT_CRL));
    }

    private static CertificateFiles certificate(Values files) {
        return files.built(
                CertificateFiles.class,
                CERTIFICATE.name(),
                () -> CertificateKeys.files(files, CERTIFICATE, files.of(OCSP)));
    }

    private static TicketConfig ticketsOrNull(Values tickets) {
        return tickets == null ? null : new TicketConfig(tickets.of(ROTATION));
    }

    private static ClientAuthConfig clientAuthOrNull(Values auth) {
        return auth == null
                ? null
                : new ClientAuthConfig(
                        auth.of(CLIENT_AUTH_MODE) == ClientAuthMode.REQUIRED,
                        auth.of(CLIENT_CA),
                        auth.of(CLIENT_CRL),
                        auth.of(FORWARD_CHAIN));
    }

    private static HstsConfig hstsOrNull(Values hsts) {
        return hsts == null ? null : new HstsConfig(hsts.of(MAX_AGE), hsts.of(INCLUDE_SUBDOMAINS), hsts.of(PRELOAD));
    }

    public static NamedFiles namedFiles(Values root) {
        List<CertificateFiles> certificates = new ArrayList<>();
        List<NamedFiles.Authorities> authorities = new ArrayList<>();
        for (Located<Values> listener : CrossChecks.present(root.items(ConfigSpec.LISTENERS))) {
            Values tls = listener.value().of(ListenerSpec.TLS);
            if (tls != null) {
                certificates.addAll(certificates(tls));
                authorities.add(authoritiesOrNull(tls));
            }
        }
        for (Located<Values> pool : CrossChecks.present(root.items(ConfigSpec.POOLS))) {
            Values tls = pool.value().of(UpstreamSpec.TLS);
            if (tls != null) {
                certificates.add(UpstreamSpec.certificateOrNull(tls));
                authorities.add(
                        tls.of(UpstreamSpec.CA) == null
                                ? null
                                : new NamedFiles.Authorities(tls.of(UpstreamSpec.CA), null));
            }
        }
        certificates.add(AdminSpec.certificateOrNull(root.of(ConfigSpec.ADMIN)));
        certificates.removeIf(Objects::isNull);
        authorities.removeIf(Objects::isNull);
        return new NamedFiles(certificates, authorities);
    }
}
