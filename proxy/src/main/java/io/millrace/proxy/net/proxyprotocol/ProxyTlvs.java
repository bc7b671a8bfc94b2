package io.millrace.proxy.net.proxyprotocol;

import io.millrace.proxy.net.tls.TlsFacts;
import java.nio.charset.StandardCharsets;

/**
 * The extensions of a version 2 header that are passed on: each the bytes of its value, or null.
 *
 * <p>Ownership: the arrays are shared, and not to be changed.
 *
 * @param alpn the protocol that was agreed on in TLS
 * @param authority the host name that the client asked for, as in SNI
 * @param uniqueId what the proxy in front calls this connection
 * @param ssl what is known of TLS, see {@link SslTlv}
 */
public record ProxyTlvs(byte[] alpn, byte[] authority, byte[] uniqueId, byte[] ssl) {

    public static final ProxyTlvs NONE = new ProxyTlvs(null, null, null, null);

    static final int ALPN = 0x01;
    static final int AUTHORITY = 0x02;
    static final int CRC32C = 0x03;
    static final int UNIQUE_ID = 0x05;
    static final int SSL = 0x20;

    static final int TLV_HEAD_BYTES = 3;
    static final int CRC32C_BYTES = 4;
    static final int MAX_UNIQUE_ID_BYTES = 128;

    /** What a handshake with this node has found out. */
    public static ProxyTlvs of(TlsFacts facts) {
        byte[] ssl = SslTlv.of(
                facts.version(), facts.cipher(), facts.verified(), facts.verified(), facts.clientNameOrNull());
        return new ProxyTlvs(utf8OrNull(facts.protocolOrNull()), utf8OrNull(facts.serverNameOrNull()), null, ssl);
    }

    private static byte[] utf8OrNull(String text) {
        return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
    }

    /** The length of all values together. */
    public int heldBytes() {
        return length(alpn) + length(authority) + length(uniqueId) + length(ssl);
    }

    private static int length(byte[] valueOrNull) {
        return valueOrNull == null ? 0 : valueOrNull.length;
    }

    /** Whether the client spoke TLS with the proxy in front. */
    public boolean overTls() {
        return ssl != null && SslTlv.overTls(ssl);
    }

    /** These, but for the protocol: what is spoken behind the header is another one, or a newly begun one. */
    public ProxyTlvs withoutAlpn() {
        return alpn == null ? this : new ProxyTlvs(null, authority, uniqueId, ssl);
    }

    /** These, and of {@code others} what is not said here. */
    public ProxyTlvs or(ProxyTlvs others) {
        return new ProxyTlvs(
                alpn != null ? alpn : others.alpn,
                authority != null ? authority : others.authority,
                uniqueId != null ? uniqueId : others.uniqueId,
                ssl != null ? ssl : others.ssl);
    }
}
