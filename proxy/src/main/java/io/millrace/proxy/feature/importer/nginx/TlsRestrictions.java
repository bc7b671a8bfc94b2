package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.feature.importer.core.Directive;
import io.millrace.proxy.feature.importer.core.TlsAlgorithms;
import io.millrace.proxy.feature.importer.core.Translation;
import org.jspecify.annotations.NullMarked;

/**
 * Refuses TLS settings that demand more than Millrace's profiles do.
 * Each {@code prefix} is "ssl", "proxy_ssl" or "grpc_ssl".
 */
@NullMarked
final class TlsRestrictions {

    private TlsRestrictions() {}

    static boolean isModern(NginxScope scope, String prefix) {
        Directive protocols = scope.find(prefix + "_protocols");
        return protocols != null
                && protocols.args().stream().anyMatch("TLSv1.3"::equalsIgnoreCase)
                && protocols.args().stream().noneMatch("TLSv1.2"::equalsIgnoreCase);
    }

    static void check(NginxScope scope, String prefix, boolean verifiesPeer, Translation out) {
        Directive ciphers = scope.find(prefix + "_ciphers");
        if (ciphers != null && TlsAlgorithms.ciphersAreStricter(ciphers.arg(0), isModern(scope, prefix))) {
            out.refusedGuard(
                    ciphers,
                    "Millrace always offers AES-128-GCM, AES-256-GCM and ChaCha20; check that your policy allows them");
        }
        Directive curves = scope.find(prefix + "_ecdh_curve");
        if (curves != null && TlsAlgorithms.curvesAreStricter(curves.arg(0))) {
            out.refusedGuard(curves, "Millrace always offers X25519 and P-256; check that your policy allows them");
        }
        Directive depth = scope.find(prefix + "_verify_depth");
        if (depth != null && verifiesPeer) {
            out.refusedGuard(
                    depth, "Millrace does not limit the depth of a chain; check that you trust every CA below yours");
        }
        for (Directive command : scope.all(prefix + "_conf_command")) {
            if (command.arg(0).equalsIgnoreCase("Ciphersuites")
                    ? TlsAlgorithms.suitesAreStricter(command.arg(1))
                    : !String.join(" ", command.args())
                            .matches("(?i)Options (?:,?-?(?:KTLS|PrioritizeChaCha|ServerPreference))++")) {
                out.refusedGuard(
                        command, "Millrace takes no OpenSSL commands; check that tls.profile meets your policy");
            }
        }
    }
}
