package io.millrace.proxy.backend.upstream;

import io.millrace.proxy.net.tls.ClientTls;
import java.util.List;

/**
 * What a connection to an endpoint begins with, before the protocol that it is for.
 *
 * @param proxyHeaderOrNull its first bytes, in clear text; null for none
 * @param tlsOrNull what it is encrypted with from there on; null for clear text
 * @param offer the protocols to agree on one of with TLS
 */
public record Prelude(byte[] proxyHeaderOrNull, ClientTls tlsOrNull, List<String> offer) {

    /** For HTTP/1.1, which needs no agreement. */
    public static Prelude ofHttp1(byte[] proxyHeaderOrNull, ClientTls tlsOrNull) {
        return new Prelude(proxyHeaderOrNull, tlsOrNull, ClientTls.NO_OFFER);
    }

    /** For HTTP of the version that the endpoint chooses. */
    public static Prelude ofHttp(byte[] proxyHeaderOrNull, ClientTls tlsOrNull) {
        return new Prelude(
                proxyHeaderOrNull, tlsOrNull, tlsOrNull == null ? ClientTls.NO_OFFER : tlsOrNull.offerOfHttp());
    }

    /**
     * For the bytes of a client.
     *
     * @param agreedOrNull the protocol that it has agreed on with this node; null for none
     */
    public static Prelude ofBytes(byte[] proxyHeaderOrNull, ClientTls tlsOrNull, String agreedOrNull) {
        return new Prelude(
                proxyHeaderOrNull,
                tlsOrNull,
                tlsOrNull == null ? ClientTls.NO_OFFER : tlsOrNull.offerOfBytes(agreedOrNull));
    }
}
