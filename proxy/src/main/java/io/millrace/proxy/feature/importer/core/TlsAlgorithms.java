package io.millrace.proxy.feature.importer.core;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the OpenSSL lists that demand more than Millrace's TLS profiles. The weakest choices of those are AES-128-GCM
 * with ECDHE, X25519 and P-256.
 */
@NullMarked
public final class TlsAlgorithms {

    /** OpenSSL's names for the sets that have an ECDHE suite with AES-128-GCM. */
    private static final String WEAKEST =
            "ALL|DEFAULT|HIGH|PROFILE=SYSTEM|TLSv1\\.2|k?(?:ECDHE|EECDH)|ECDH|aRSA|a?ECDSA"
                    + "|AES(?:128|GCM)?|ECDHE-(?:RSA|ECDSA)-AES128-GCM-SHA256";

    private static final String OFFERED =
            WEAKEST + "|AES256|CHACHA20|ECDHE-(?:RSA|ECDSA)-(?:AES256-GCM-SHA384|CHACHA20-POLY1305)";

    private TlsAlgorithms() {}

    /** With {@code onlyTls13}, only the list's security level has an effect. */
    public static boolean ciphersAreStricter(String ciphers, boolean onlyTls13) {
        return ciphers.matches(".*@SECLEVEL=[3-9].*") || (!onlyTls13 && excludesOffered(items(ciphers)));
    }

    /** For the cipher suites of TLS 1.3. */
    public static boolean suitesAreStricter(String suites) {
        return !items(suites).contains("TLS_AES_128_GCM_SHA256");
    }

    public static boolean curvesAreStricter(String curves) {
        return items(curves).stream().noneMatch(item -> item.matches("(?i)auto|X25519|prime256v1|secp256r1|P-256"));
    }

    /** Whether an OpenSSL list has an ECDHE suite with this cipher, and excludes none. */
    public static boolean allows(String list, String cipher) {
        String bits = cipher.replaceAll("\\D", "");
        String set = "(?:ALL|DEFAULT|HIGH|TLSv1\\.2|k?(?:ECDHE|EECDH)|ECDH|aRSA|a?ECDSA|"
                + (cipher.startsWith("AES")
                        ? "AES(?:GCM|" + bits + ")?|ECDHE-\\w+-AES" + bits + "-GCM-SHA(?:256|384))"
                        : "CHACHA20|ECDHE-\\w+-CHACHA20-POLY1305)");
        String selects = set + "(?:\\+" + set + "){0,8}";
        List<String> items = items(list);
        return items.stream().anyMatch(item -> item.matches(selects))
                && items.stream().noneMatch(item -> item.matches("[!-](?!ALL$)" + selects));
    }

    /** Without !ECDSA, because the certificate decides the type of the signature. */
    private static List<String> items(String list) {
        return Stream.of(list.split("[:, ]+|(?=@)", -1))
                .filter(item -> !item.matches("!a?ECDSA"))
                .toList();
    }

    private static boolean excludesOffered(List<String> items) {
        return items.stream().noneMatch(item -> selects(item, WEAKEST))
                || items.stream()
                        .anyMatch(item -> item.matches("[!-](?!ALL$).+") && selects(item.substring(1), OFFERED));
    }

    /** An item such as EECDH+AESGCM is the intersection of its sets. */
    private static boolean selects(String item, String sets) {
        return Stream.of(item.split("\\+", -1)).allMatch(set -> set.matches(sets));
    }
}
