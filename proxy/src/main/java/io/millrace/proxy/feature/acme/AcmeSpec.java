package io.millrace.proxy.feature.acme;

import io.millrace.gtm.zone.DnsNames;
import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.Protocol;
import io.millrace.proxy.config.schema.Key;
import io.millrace.proxy.config.schema.Located;
import io.millrace.proxy.config.schema.Reading;
import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Section;
import io.millrace.proxy.config.schema.Spot;
import io.millrace.proxy.config.schema.Values;
import io.millrace.proxy.config.schema.Variables;
import io.millrace.proxy.config.spec.AlarmSpec;
import io.millrace.proxy.config.spec.ConfigSpec;
import io.millrace.proxy.config.spec.CrossChecks;
import io.millrace.proxy.config.spec.ListenerSpec;
import io.millrace.proxy.config.value.CaFileType;
import io.millrace.proxy.config.value.SecretFileType;
import io.millrace.proxy.feature.gtm.GtmSpec;
import java.net.InetSocketAddress;
import java.net.URI;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The keys of {@code acme}, and its rules across the file. */
@NullMarked
final class AcmeSpec {
    private static final URI LETS_ENCRYPT = URI.create("https://acme-v02.api.letsencrypt.org/directory");
    private static final int HTTP_PORT = 80;
    private static final int TLS_PORT = 443;

    private static final Key<String> EMAIL = Key.optional(
            "email",
            Scalars.text(
                            "an e-mail address such as ops@example.com",
                            254,
                            "[A-Za-z0-9._+=-]+@[A-Za-z0-9.-]+",
                            text -> text)
                    .expanding(Variables.Scope.ANYWHERE),
            "none",
            "Contact address of the account; some CAs require one");
    private static final Key<Boolean> ACCEPT_TERMS = Key.withDefault(
            "accept-terms", Scalars.bool(), "false", "Agree to the CA's terms of service; must be true");
    private static final Key<URI> DIRECTORY = Key.optional(
            "directory",
            AlarmSpec.address("an ACME directory").expanding(Variables.Scope.ANYWHERE),
            "Let's Encrypt",
            "HTTPS URL of the CA's ACME directory");
    private static final Key<List<Certificate>> CA_FILE = Key.optional(
            "ca-file", CaFileType.INSTANCE, "the system's CAs", "PEM file with the CA certificates of that URL");
    private static final Key<String> KEY_ID = Key.required(
            "key-id",
            Scalars.text("a key ID", 255, "[!-~]+", text -> text).expanding(Variables.Scope.ANYWHERE),
            "Key ID that the CA has issued");
    private static final Key<String> HMAC_KEY_FILE = Key.required(
            "hmac-key-file", new SecretFileType<>(AcmeSpec::hmacKey), "File with its HMAC key, in base64 or base64url");
    private static final Key<Values> EXTERNAL_ACCOUNT = Key.optional(
            "external-account",
            new Section(List.of(KEY_ID, HMAC_KEY_FILE)),
            "none",
            "External account binding (EAB), if the CA requires it");
    static final Key<Values> ACME = Key.optional(
            "acme",
            new Section(List.of(EMAIL, ACCEPT_TERMS, DIRECTORY, CA_FILE, EXTERNAL_ACCOUNT)),
            "none",
            "The CA that issues the certificates of listeners with tls.acme");

    private AcmeSpec() {}

    private static String hmacKey(String text) {
        String key = text.strip().replace('+', '-').replace('/', '_').replace("=", "");
        if (!key.matches("[A-Za-z0-9_-]{16,}") || key.length() % 4 == 1) {
            throw new IllegalArgumentException("not an HMAC key (expected: one line of base64 or base64url)");
        }
        return key;
    }

    static @Nullable AcmeConfig build(Values root) {
        Values acme = root.of(ACME);
        if (acme == null) {
            return null;
        }
        Values external = acme.of(EXTERNAL_ACCOUNT);
        List<Challenge.Type> standard = challenges(root, true);
        return new AcmeConfig(
                directory(acme),
                acme.of(EMAIL),
                Objects.requireNonNullElse(acme.of(CA_FILE), List.of()),
                external == null
                        ? null
                        : new AcmeConfig.ExternalAccount(external.of(KEY_ID), external.of(HMAC_KEY_FILE)),
                standard.isEmpty() ? challenges(root, false) : standard);
    }

    private static URI directory(Values acme) {
        return Objects.requireNonNullElse(acme.of(DIRECTORY), LETS_ENCRYPT);
    }

    private static List<Challenge.Type> challenges(Values root, boolean onStandardPort) {
        List<Challenge.Type> types = new ArrayList<>();
        if (binds(root, Protocol.HTTP::equals).anyMatch(bind -> !onStandardPort || bind.getPort() == HTTP_PORT)) {
            types.add(Challenge.Type.HTTP_01);
        }
        if (binds(root, Protocol::endsTls).anyMatch(bind -> !onStandardPort || bind.getPort() == TLS_PORT)) {
            types.add(Challenge.Type.TLS_ALPN_01);
        }
        return types;
    }

    private static Stream<InetSocketAddress> binds(Values root, Predicate<Protocol> protocols) {
        return listeners(root)
                .filter(listener -> listener.of(ListenerSpec.PROTOCOL) != null
                        && protocols.test(listener.of(ListenerSpec.PROTOCOL)))
                .flatMap(listener -> CrossChecks.present(listener.items(ListenerSpec.BIND)).stream())
                .map(Located::value);
    }

    private static Stream<Values> listeners(Values root) {
        return CrossChecks.present(root.items(ConfigSpec.LISTENERS)).stream().map(Located::value);
    }

    static void check(Values root, Reading reading) {
        Values acme = root.of(ACME);
        if (!root.says(ACME)) {
            listeners(root)
                    .map(AcmeNamesType::setting)
                    .filter(Objects::nonNull)
                    .forEach(setting -> reading.refuse(
                            setting.spot(),
                            "no CA is set (expected: a top-level acme section with accept-terms: true)"));
        }
        if (acme == null) {
            return;
        }
        checkSection(root, acme, reading);
        listeners(root).forEach(listener -> checkNames(root, acme, listener, reading));
        List<String> names = listeners(root)
                .flatMap(listener -> AcmeNamesType.names(listener).stream())
                .map(Located::value)
                .distinct()
                .toList();
        if (directory(acme).equals(LETS_ENCRYPT)) {
            WeeklyLimit.warnings(names)
                    .forEach(warning -> reading.warn(root.located(ACME).spot(), warning));
        }
        if (names.size() > AcmeNamesType.MAX_NAMES) {
            reading.refuse(
                    root.located(ACME).spot(),
                    names.size() + " names (expected: at most " + AcmeNamesType.MAX_NAMES
                            + " in all listeners; use wildcards)");
        }
    }

    private static void checkSection(Values root, Values acme, Reading reading) {
        Spot spot = root.located(ACME).spot();
        if (Boolean.FALSE.equals(acme.of(ACCEPT_TERMS))) {
            reading.refuse(
                    spot,
                    "the CA's terms of service are not accepted (expected: accept-terms: true, once you have read them)");
        }
        URI directory = directory(acme);
        if (!"https".equalsIgnoreCase(directory.getScheme()) || directory.getRawUserInfo() != null) {
            reading.refuse(
                    acme.located(DIRECTORY).spot(),
                    "not an ACME directory (expected: an https:// URL without a user name)");
        }
        if (ConfigSpec.stateDirOff(root)) {
            reading.refuse(
                    spot,
                    "no state directory for the certificates (expected: node.state-dir, such as /var/lib/millrace)");
        }
        if (ConfigSpec.hasPlainCluster(root)) {
            reading.refuse(spot, "private keys cannot be shared in a cluster without mTLS (expected: cluster.tls)");
        }
    }

    private static void checkNames(Values root, Values acme, Values listener, Reading reading) {
        Located<List<Located<String>>> setting = AcmeNamesType.setting(listener);
        if (setting == null) {
            return;
        }
        List<Located<String>> names = AcmeNamesType.names(listener);
        if (names.isEmpty() && AcmeNamesType.isOn(setting.value())) {
            reading.refuse(
                    setting.spot(),
                    "no route has a host name (expected: match.host in a route, or a list of names here)");
        }
        CrossChecks.refuseRepeated("name", CrossChecks.present(setting.value()), name -> name, reading);
        GtmSpec.Parsed gtm = root.of(GtmSpec.GTM);
        List<String> domains = gtm == null ? List.of() : gtm.domainNames();
        boolean needsListener = false;
        for (Located<String> name : names) {
            if (!name.value().contains(".") && directory(acme).equals(LETS_ENCRYPT)) {
                reading.refuse(
                        name.spot(), new Refused("not a public name", "a name such as example.com"), name.value());
            }
            String record = Challenge.recordName(name.value());
            if (domains.stream().anyMatch(domain -> DnsNames.isWithin(record, domain))) {
                continue;
            }
            if (name.value().startsWith("*.")) {
                checkWildcard(name, domains, AcmeNamesType.mayBeInFiles(listener), reading);
            } else {
                needsListener = true;
            }
        }
        if (needsListener) {
            checkReachable(root, setting.spot(), directory(acme).equals(LETS_ENCRYPT) && domains.isEmpty(), reading);
        }
    }

    private static void checkWildcard(
            Located<String> name, List<String> domains, boolean mayBeInFiles, Reading reading) {
        String problem = "the wildcard " + name.value() + " needs DNS-01";
        if (!domains.isEmpty()) {
            reading.warn(
                    name.spot(),
                    problem + " (expected: a CNAME from " + Challenge.recordName(name.value()) + " to "
                            + Challenge.recordName(domains.get(0)) + ")");
        } else if (mayBeInFiles) {
            reading.warn(
                    name.spot(),
                    problem + ", unless a certificate file covers it (expected: such a file, or a gtm section)");
        } else {
            reading.refuse(
                    name.spot(),
                    problem + ", and this node has no DNS server (expected: a gtm section that serves "
                            + Challenge.recordName(name.value()) + " or the target of its CNAME)");
        }
    }

    /** A router may forward the standard ports to others, and a private CA may be on this machine. */
    private static void checkReachable(Values root, Spot spot, boolean needsPublicAddress, Reading reading) {
        List<InetSocketAddress> outward = binds(root, protocol -> protocol != Protocol.UDP)
                .filter(bind -> !UnixAddress.isUnix(bind)
                        && !(needsPublicAddress && bind.getAddress().isLoopbackAddress()))
                .toList();
        String expected = " (expected: an http listener on port 80, or an https or tls listener on port 443";
        if (outward.isEmpty() && needsPublicAddress) {
            reading.refuse(
                    spot, "the CA can reach no listener, because all are on loopback or Unix sockets" + expected + ")");
        } else if (challenges(root, true).isEmpty()
                || outward.stream().noneMatch(bind -> bind.getPort() == HTTP_PORT || bind.getPort() == TLS_PORT)) {
            reading.warn(
                    spot,
                    "the CA can reach no listener directly" + expected
                            + ", or one of these ports forwarded to such a listener)");
        }
    }
}
