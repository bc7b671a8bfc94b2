package io.millrace.proxy.feature.importer.haproxy;

import io.millrace.proxy.feature.importer.core.Directive;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The TLS versions and algorithms of a bind or server line. An option that demands more than Millrace's profiles is
 * refused. Their weakest choices are AES-128-GCM with ECDHE, X25519 and P-256.
 */
@NullMarked
final class TlsOptions {

    /** OpenSSL's names for the sets that have an ECDHE suite with AES-128-GCM. */
    private static final String WEAKEST =
            "ALL|DEFAULT|HIGH|PROFILE=SYSTEM|TLSv1\\.2|k?(?:ECDHE|EECDH)|ECDH|aRSA|a?ECDSA"
                    + "|AES(?:128|GCM)?|ECDHE-(?:RSA|ECDSA)-AES128-GCM-SHA256";

    private static final String OFFERED =
            WEAKEST + "|AES256|CHACHA20|ECDHE-(?:RSA|ECDSA)-(?:AES256-GCM-SHA384|CHACHA20-POLY1305)";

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
        List<String> items = List.of(value.split("[:, ]+|(?=@)", -1));
        return switch (option) {
            case "ciphers" -> value.matches(".*@SECLEVEL=[3-9].*") || (!modern && excludesOffered(items));
            case "ciphersuites" -> !items.contains("TLS_AES_128_GCM_SHA256");
            case "curves", "ecdhe" ->
                items.stream().noneMatch(item -> item.matches("(?i)X25519|prime256v1|secp256r1|P-256"));
            default -> true;
        };
    }

    private static boolean excludesOffered(List<String> ciphers) {
        return ciphers.stream().noneMatch(item -> selects(item, WEAKEST))
                || ciphers.stream()
                        .anyMatch(item -> item.matches("[!-](?!ALL$).+") && selects(item.substring(1), OFFERED));
    }

    /** An item such as EECDH+AESGCM is the intersection of its sets. */
    private static boolean selects(String item, String sets) {
        return Stream.of(item.split("\\+", -1)).allMatch(set -> set.matches(sets));
    }
}
