package io.millrace.proxy.traffic.wire;

import org.jspecify.annotations.NullMarked;

/**
 * Recognises the authentication schemes that log in a connection instead of a request.
 *
 * <p>Spec: RFC 9110 section 11, RFC 4559 section 6.
 */
@NullMarked
final class AuthSchemes {

    /** Prefixes, so that variants such as {@code Nego2} match. A false match costs only connection reuse. */
    private static final byte[][] CONNECTION_BASED = {
        Octets.ascii("ntlm"), Octets.ascii("nego"), Octets.ascii("kerberos"), Octets.ascii("credssp")
    };

    private AuthSchemes() {}

    /** Whether credentials, or any challenge in a comma-separated list, use a connection-based scheme. */
    static boolean connectionBased(byte[] b, int from, int to) {
        int p = from;
        while (p < to) {
            p = Octets.skipSpace(b, p, to);
            for (byte[] scheme : CONNECTION_BASED) {
                if (Octets.startsAnyCase(scheme, b, p, to)) {
                    return true;
                }
            }
            if (!Octets.hasComma(b, p, to)) {
                // The usual case is one long token, which is not worth reading byte by byte.
                return false;
            }
            p = Octets.indexOfUnquoted(',', b, p, to) + 1;
        }
        return false;
    }
}
