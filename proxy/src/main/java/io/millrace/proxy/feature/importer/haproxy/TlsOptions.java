package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Directive;
import io.millrace.proxy.feature.importer.core.TlsAlgorithms;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The TLS versions and algorithms of a bind or server line. An option that demands more than Millrace's profiles is
 * refused.
 */
@NullMarked
final class TlsOptions {

    private static final String WHAT_TO_DO = "Millrace always offers AES-128-GCM, ChaCha20, X25519, P-256 and the usual"
            + " signatures; check that your policy allows them";

    private TlsOptions() {}

    static boolean isModern(Map<String, String> options) {
        return "TLSv1.3".equals(options.get("ssl-min-ver"))
                || options.containsKey("force-tlsv13")
                || options.containsKey("no-tlsv12");
    }

    /** {@code side} is "bind" or "server", as in the names of the global defaults. */
    static void check(Map<String, String> options, String side, Directive line, HaproxyModel model) {
        for (String name : List.of("ciphers", "ciphersuites", "curves", "ecdhe", "sigalgs", "client-sigalgs")) {
            Directive source =
                    options.containsKey(name) ? line : model.global().last("ssl-default-" + side + "-" + name);
            if (source != null && isStricter(name, options.getOrDefault(name, source.arg(0)), isModern(options))) {
                model.out().refusedGuard(source, WHAT_TO_DO);
            }
        }
        Directive level = model.global().last("ssl-security-level");
        if (level != null && !level.arg(0).matches("[0-2]")) {
            model.out().refusedGuard(level, WHAT_TO_DO);
        }
    }

    private static boolean isStricter(String option, String value, boolean modern) {
        return switch (option) {
            case "ciphers" -> TlsAlgorithms.ciphersAreStricter(value, modern);
            case "ciphersuites" -> TlsAlgorithms.suitesAreStricter(value);
            case "curves", "ecdhe" -> TlsAlgorithms.curvesAreStricter(value);
            default -> true;
        };
    }
}
