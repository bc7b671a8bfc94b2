package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.core.Mapping;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Translates the options of a bind line into keys of its listener. */
@NullMarked
final class BindOptions {

    private static final String FLAGS = "ssl|accept-proxy|defer-accept|tfo|transparent|v4v6|v6only|strict-sni|alpn"
            + "|allow-0rtt|quic-force-retry|prefer-client-ciphers|tls-tickets|ca-names|(force-)?(sslv3|tlsv1[0-3])";
    private static final String VALUED =
            "crt|default-crt|crt-list|ca-file|ca-verify-file|crl-file|verify|alpn|npn|proto"
                    + "|ciphers|ciphersuites|curves|ecdhe|sigalgs|client-sigalgs|ssl-m(in|ax)-ver|(ca|crt)-ignore-err"
                    + "|tls-ticket-keys|name|id|guid-prefix|backlog|maxconn|mss|nice|process|thread|shards|tcp-ut|mode|user|uid"
                    + "|group|gid|idle-ping|label|quic-(cc-algo|socket)|nbconn";

    /** A line of a crt-list whose options demand no more than the default profile does. */
    private static final String HARMLESS_ENTRY = "[^\\[]*\\[(?:\\s|(?:alpn|npn|ocsp-update)\\s+[^\\s\\]]+|allow-0rtt"
            + "|no-alpn|ssl-min-ver\\s+TLSv1\\.[0-2])*+].*";

    private final Directive line;
    private final HaproxyModel model;
    private final LineOptions options;

    BindOptions(Directive line, List<String> words, HaproxyModel model) {
        this.line = line;
        this.model = model;
        List<String> all = new ArrayList<>();
        model.global().all("ssl-default-bind-options").forEach(defaults -> all.addAll(defaults.args()));
        Directive unix = model.global().last("unix-bind");
        all.addAll(unix == null ? List.of() : unix.args());
        all.addAll(words);
        this.options = LineOptions.parse(all, FLAGS, VALUED);
    }

    boolean isTls() {
        return options.has("ssl");
    }

    boolean verifiesClients() {
        return isTls() && "required".equals(options.get("verify"));
    }

    boolean isIpv6Only() {
        return options.has("v6only");
    }

    /** Reports the options that no listener has read. */
    void finish() {
        WithoutEffect.reportOptions(line, options, model.out());
    }

    boolean acceptsProxy() {
        return options.has("accept-proxy");
    }

    Mapping write(boolean http, boolean unix) {
        Mapping keys = Mapping.of("tls", isTls() ? tls(http) : null);
        String alpn = options.getOrDefault("alpn", options.has("no-alpn") ? "" : "h2");
        if (http && (isTls() ? !alpn.contains("h2") : "h2".equals(options.get("proto")))) {
            keys.child("http2").put("enabled", isTls() ? "off" : "on");
        }
        Mapping socket = Mapping.of("mode", options.get("mode"))
                .put("user", options.either("user", "uid"))
                .put("group", options.either("group", "gid"));
        keys.put("socket", unix && !socket.isEmpty() ? socket : null);
        note("transparent", "the address must be local; see ha.addresses");
        String maxconn = options.get("maxconn");
        return keys.put("max-connections", maxconn == null ? null : Words.limit(maxconn));
    }

    private Mapping tls(boolean http) {
        List<Object> certificates = new ArrayList<>();
        for (int i = 1; i < line.args().size(); i++) {
            if (line.arg(i).equals("crt") || line.arg(i).equals("default-crt")) {
                addCertificates(line.arg(++i), certificates);
            } else if (line.arg(i).equals("crt-list")) {
                for (String entry : model.entries(line, line.arg(++i))) {
                    if (entry.matches(".*\\[.*(verify|ca-file).*")) {
                        throw new Untranslatable("client-auth applies to a whole listener; give those names their own");
                    } else if (entry.contains("[") && !entry.matches(HARMLESS_ENTRY)) {
                        throw new Untranslatable(
                                "TLS options apply to a whole listener; move them from the crt-list to this line");
                    } else if (options.has("strict-sni")
                            && entry.replaceFirst("\\s*\\[.*]", "").matches(".*\\s.*")) {
                        throw new Untranslatable(
                                "all names of a certificate are served; remove the filters, and deny the other hosts");
                    } else if (entry.matches(".*\\s.*")) {
                        model.out()
                                .differs(
                                        line, "certificates are chosen by their own names, without options or filters");
                    }
                    addCertificates(entry.split("\\s", 2)[0], certificates);
                }
            }
        }
        if (!options.hasAny("crt|default-crt|crt-list") || certificates.isEmpty()) {
            throw new Untranslatable("it names no certificate; add crt");
        }

        Directive lifetime = model.global().last("tune.ssl.lifetime");
        if (lifetime != null) {
            model.out().differs(lifetime, "TLS sessions are not resumed; see tls.tickets");
        }
        Mapping tls = Mapping.of("certificates", Mapping.oneOrList(new LinkedHashSet<>(certificates)))
                .putAll(TlsOptions.check(options, "bind", line, model))
                .put("profile", TlsOptions.isModern(options) ? "modern" : null)
                .put("unknown-names", options.has("strict-sni") ? "strict" : null)
                .put("tickets", options.has("no-tls-tickets") || lifetime != null ? "off" : null);
        String alpn = options.get("alpn");
        tls.put("alpn", http || alpn == null ? null : List.of(alpn.split(",", -1)));
        String verify = options.getOrDefault("verify", "none");
        if (!verify.equals("none")) {
            String ca = options.either("ca-verify-file", "ca-file");
            if (ca == null || !verify.matches("optional|required")) {
                throw new Untranslatable("verify needs optional or required, and a ca-file; correct it");
            }
            String base = model.global().value("ca-base");
            String crl = options.get("crl-file");
            tls.child("client-auth")
                    .put("mode", verify)
                    .put("ca", LineOptions.file(ca, base))
                    .put("crl", crl == null ? null : LineOptions.file(crl, base));
        }
        note("(ca|crt)-ignore-err", "an invalid client certificate always fails the handshake");
        note(
                "ciphers|ciphersuites|curves|ecdhe|ssl-max-ver|force-(sslv3|tlsv1[0-2])|no-tlsv13",
                "TLS is 1.2 or 1.3, with forward secrecy and AEAD ciphers");
        if (options.getOrDefault("ssl-min-ver", "").matches("SSLv3|TLSv1\\.[01]")) {
            note("ssl-min-ver", "clients need TLS 1.2 or later");
        }
        return tls;
    }

    private void addCertificates(String name, List<Object> certificates) {
        String file = LineOptions.file(name, model.global().value("crt-base"));
        Path path = HaproxyModel.locate(line, file);
        if (Files.isDirectory(path) || file.endsWith("/")) {
            List<String> names = model.directory(path).stream()
                    .filter(entry -> !entry.matches(".*\\.(key|issuer|ocsp|sctl)"))
                    .toList();
            model.out()
                    .needsAction(
                            line,
                            names.isEmpty()
                                    ? "no certificate was found in its directory; list the files in place of site.pem"
                                    : "the directory's certificates are listed; add new ones to the list");
            (names.isEmpty() ? List.of("site.pem") : names)
                    .forEach(entry -> certificates.add(certificate(file.replaceFirst("/*$", "/") + entry)));
        } else {
            certificates.add(certificate(file));
        }
    }

    /** HAProxy finds a key and an OCSP response beside the certificate. */
    private Object certificate(String file) {
        Mapping certificate = Mapping.of("certificate", file);
        String stem = model.global().has("ssl-load-extra-del-ext") ? file.replaceFirst("\\.crt$", "") : file;
        for (String kind : List.of("key", "ocsp")) {
            certificate.put(
                    kind, Files.isRegularFile(HaproxyModel.locate(line, stem + "." + kind)) ? stem + "." + kind : null);
        }
        return certificate.entries().size() == 1 ? file : certificate;
    }

    private void note(String names, String difference) {
        if (options.hasAny(names)) {
            model.out().differs(line, difference);
        }
    }
}
