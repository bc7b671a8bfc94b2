package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.config.tls.TlsAlgorithmLists;
import io.millrace.proxy.feature.importer.core.Mapping;
import io.millrace.proxy.feature.importer.core.TlsAlgorithms;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The TLS versions and algorithms of a bind or server line. An option that demands more than Millrace's profiles is
 * translated for a listener if it has a key, and otherwise refused.
 */
@NullMarked
final class TlsOptions {

    private static final String WHAT_TO_DO = "here Millrace offers AES-128-GCM, ChaCha20, X25519, P-256 and the usual"
            + " signatures; check that your policy allows them";

    private TlsOptions() {}

    static boolean isModern(LineOptions options) {
        return "TLSv1.3".equals(options.get("ssl-min-ver")) || options.hasAny("force-tlsv13|no-tlsv12");
    }

    /** {@code side} is "bind" or "server", as in the names of the global defaults. Returns keys for {@code tls}. */
    static Mapping check(LineOptions options, String side, Directive line, HaproxyModel model) {
        Mapping keys = new Mapping();
        for (String name : List.of("ciphers", "ciphersuites", "curves", "ecdhe", "sigalgs", "client-sigalgs")) {
            Directive source = options.has(name) ? line : model.global().last("ssl-default-" + side + "-" + name);
            if (source != null && isStricter(name, options.getOrDefault(name, source.arg(0)), isModern(options))) {
                List<String> left =
                        side.equals("bind") ? allowed(name, options.getOrDefault(name, source.arg(0))) : List.of();
                if (left.isEmpty()) {
                    model.out().refusedGuard(source, WHAT_TO_DO);
                } else {
                    keys.put(name.equals("ciphers") ? name : "curves", left);
                }
            }
        }
        Directive level = model.global().last("ssl-security-level");
        if (level != null && !level.arg(0).matches("[0-2]")) {
            model.out().refusedGuard(level, WHAT_TO_DO);
        }
        return keys;
    }

    /** What a stricter list leaves of a listener's ciphers or curves. */
    private static List<String> allowed(String option, String value) {
        if (option.equals("ciphers") && !value.matches(".*@SECLEVEL=[3-9].*")) {
            return TlsAlgorithmLists.ALL.ciphers().stream()
                    .filter(cipher -> TlsAlgorithms.allows(value, cipher))
                    .toList();
        }
        return option.matches("curves|ecdhe") && value.matches(".*(secp384r1|P-384).*") ? List.of("P-384") : List.of();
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
