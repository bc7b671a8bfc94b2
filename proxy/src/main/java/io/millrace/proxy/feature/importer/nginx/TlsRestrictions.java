package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.feature.importer.core.Directive;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Refuses TLS settings that demand more than Millrace's profiles do. The weakest choices of those are AES-128-GCM with
 * ECDHE, X25519 and P-256. Each {@code prefix} is "ssl", "proxy_ssl" or "grpc_ssl".
 */
@NullMarked
final class TlsRestrictions {

    /** OpenSSL's names for the sets that have an ECDHE suite with AES-128-GCM. */
    private static final String WEAKEST =
            "ALL|DEFAULT|HIGH|PROFILE=SYSTEM|TLSv1\\.2|k?(?:ECDHE|EECDH)|ECDH|aRSA|a?ECDSA"
                    + "|AES(?:128|GCM)?|ECDHE-(?:RSA|ECDSA)-AES128-GCM-SHA256";

    private static final String OFFERED =
            WEAKEST + "|AES256|CHACHA20|ECDHE-(?:RSA|ECDSA)-(?:AES256-GCM-SHA384|CHACHA20-POLY1305)";

    private TlsRestrictions() {}

    static boolean isModern(NginxScope scope, String prefix) {
        Directive protocols = scope.find(prefix + "_protocols");
        return protocols != null
                && protocols.args().stream().anyMatch("TLSv1.3"::equalsIgnoreCase)
                && protocols.args().stream().noneMatch("TLSv1.2"::equalsIgnoreCase);
    }

    static void check(NginxScope scope, String prefix, boolean verifiesPeer, Translation out) {
        Directive ciphers = scope.find(prefix + "_ciphers");
        if (ciphers != null
                && (ciphers.arg(0).matches(".*@SECLEVEL=[3-9].*")
                        || (!isModern(scope, prefix) && isStricter(ciphers.arg(0))))) {
            out.refusedGuard(
                    ciphers,
                    "Millrace always offers AES-128-GCM, AES-256-GCM and ChaCha20; check that your policy allows them");
        }
        Directive curves = scope.find(prefix + "_ecdh_curve");
        if (curves != null
                && !curves.arg(0).matches("(?i)(?:.*:)?(?:auto|X25519|prime256v1|secp256r1|P-256)(?::.*)?")) {
            out.refusedGuard(curves, "Millrace always offers X25519 and P-256; check that your policy allows them");
        }
        Directive depth = scope.find(prefix + "_verify_depth");
        if (depth != null && verifiesPeer) {
            out.refusedGuard(
                    depth, "Millrace does not limit the depth of a chain; check that you trust every CA below yours");
        }
        for (Directive command : scope.all(prefix + "_conf_command")) {
            if (!String.join(" ", command.args())
                    .matches("(?i)Options (?:,?-?(?:KTLS|PrioritizeChaCha|ServerPreference))++")) {
                out.refusedGuard(
                        command, "Millrace takes no OpenSSL commands; check that tls.profile meets your policy");
            }
        }
    }

    private static boolean isStricter(String ciphers) {
        List<String> items = List.of(ciphers.split("[:, ]+|(?=@)", -1));
        return items.stream().noneMatch(item -> selects(item, WEAKEST))
                || items.stream()
                        .anyMatch(item -> item.matches("[!-](?!ALL$).+") && selects(item.substring(1), OFFERED));
    }

    /** An item such as EECDH+AESGCM is the intersection of its sets. */
    private static boolean selects(String item, String sets) {
        return Stream.of(item.split("\\+", -1)).allMatch(set -> set.matches(sets));
    }
}
