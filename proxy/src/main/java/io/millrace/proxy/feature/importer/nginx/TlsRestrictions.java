package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.tls.TlsAlgorithmLists;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.TlsAlgorithms;
import io.millrace.proxy.feature.importer.core.Translation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Translates or refuses TLS settings that demand more than Millrace's profiles do.
 * Each {@code prefix} is "ssl", "proxy_ssl" or "grpc_ssl".
 */
@NullMarked
final class TlsRestrictions {

    private TlsRestrictions() {}

    static boolean isModern(NginxScope scope, String prefix) {
        Directive protocols = scope.find(prefix + "_protocols");
        return protocols != null
                && protocols.readAll().stream().anyMatch("TLSv1.3"::equalsIgnoreCase)
                && protocols.args().stream().noneMatch("TLSv1.2"::equalsIgnoreCase);
    }

    /** Writes the ciphers and curves that all servers of a listener allow. */
    static void narrow(List<NginxScope> servers, Mapping tls, Translation out) {
        List<String> ciphers = new ArrayList<>(TlsAlgorithmLists.ALL.ciphers());
        List<String> curves = new ArrayList<>(TlsAlgorithmLists.ALL.curves());
        for (NginxScope server : servers) {
            Directive list = server.find("ssl_ciphers");
            if (list != null && TlsAlgorithms.ciphersAreStricter(list.arg(0), isModern(server, "ssl"))) {
                ciphers.removeIf(cipher -> !TlsAlgorithms.allows(list.arg(0), cipher));
                put(tls, "ciphers", ciphers, list, out);
            }
            Directive groups = server.find("ssl_ecdh_curve");
            if (groups != null && TlsAlgorithms.curvesAreStricter(groups.arg(0))) {
                curves.retainAll(
                        List.of(groups.arg(0).replace("secp384r1", "P-384").split(":", -1)));
                put(tls, "curves", curves, groups, out);
            }
        }
    }

    private static void put(Mapping tls, String key, List<String> allowed, Directive directive, Translation out) {
        if (allowed.isEmpty()) {
            out.refusedGuard(directive, "it allows none of Millrace's " + key + "; choose tls." + key);
        } else {
            tls.put(key, List.copyOf(allowed));
            out.covered(directive);
        }
    }

    static void check(NginxScope scope, String prefix, boolean verifiesPeer, Translation out) {
        Directive ciphers = scope.find(prefix + "_ciphers");
        if (ciphers != null
                && !(prefix.equals("ssl") && !ciphers.arg(0).matches(".*@SECLEVEL=[3-9].*"))
                && TlsAlgorithms.ciphersAreStricter(ciphers.arg(0), isModern(scope, prefix))) {
            out.refusedGuard(
                    ciphers,
                    "Millrace always offers AES-128-GCM, AES-256-GCM and ChaCha20; check that your policy allows them");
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
