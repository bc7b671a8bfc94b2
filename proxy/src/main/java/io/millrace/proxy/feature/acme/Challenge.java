package io.millrace.proxy.feature.acme;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * What a node must answer while the CA validates a name. Nothing in it is secret.
 *
 * @param name the name itself; for DNS-01 the name of the TXT record
 * @param value the key authorization for HTTP-01, else its digest in base64url
 */
@NullMarked
record Challenge(Type type, String name, String token, String value) {
    enum Type {
        HTTP_01,
        TLS_ALPN_01,
        DNS_01;

        /** As ACME writes it. */
        String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** Where the CA looks for the TXT record of a name or a wildcard. */
    static String recordName(String name) {
        return "_acme-challenge." + (name.startsWith("*.") ? name.substring(2) : name);
    }
}
