package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.tls.keys.Chain;
import io.millrace.proxy.net.tls.keys.ClientCertificate;
import io.millrace.proxy.net.tls.keys.Trust;
import java.nio.charset.StandardCharsets;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.Locale;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * What a handshake with a client has found out.
 *
 * <p>Threading: the connection's worker. Ownership: the array is not to be changed.
 *
 * @param version as {@code TLSv1.3}
 * @param cipher by its name in the standard
 * @param serverNameOrNull what the client asked for, in lower case
 * @param protocolOrNull what was agreed on by ALPN
 * @param clientNameOrNull the common name of a verified certificate of the client
 * @param certificateLines lines for the heads of requests that tell of the client's certificate, each with its CRLF; empty where clients are
 *     asked for none
 * @param verified whether the client has shown a certificate, which then is trusted
 * @param chainOrNull the certificates of a verified client
 * @param presentedOrNull null unless its host, and not the listener, has asked for a certificate
 * @param tls what made the handshake
 */
public record TlsFacts(
        String version,
        String cipher,
        String serverNameOrNull,
        String protocolOrNull,
        String clientNameOrNull,
        byte[] certificateLines,
        boolean verified,
        ClientChain chainOrNull,
        PresentedCertificates presentedOrNull,
        ServerTls tls) {

    private static final byte[] NO_LINES = new byte[0];

    /**
     * The facts of a handshake that is done.
     *
     * @param trustOrNull {@link ServerTls#clientTrustOrNull}, from before the engine was made
     * @param serverNameOrNull what the client asked for, in lower case
     * @throws SSLException when the client's certificate is past its time, or no list tells any more whether it was revoked: it may
     *     come back by a ticket, of which nobody judges the certificate again
     */
    public static TlsFacts of(ServerTls tls, Trust trustOrNull, SSLEngine engine, String serverNameOrNull, Instant now)
            throws SSLException {
        SSLSession session = engine.getSession();
        X509Certificate client = tls.asksForCertificates() ? clientOrNull(tls, session, now) : null;
        return new TlsFacts(
                session.getProtocol(),
                session.getCipherSuite(),
                serverNameOrNull,
                Alpn.agreedOrNull(engine),
                client == null ? null : Chain.commonNameOrNull(client),
                lines(tls, session, client, now),
                client != null,
                client == null ? null : new ClientChain(session.getPeerCertificates(), trustOrNull),
                !tls.asksForCertificates() && engine.getWantClientAuth() ? PresentedCertificates.of(session) : null,
                tls);
    }

    private static byte[] lines(ServerTls tls, SSLSession session, X509Certificate client, Instant now)
            throws SSLException {
        if (!tls.asksForCertificates()) {
            return NO_LINES;
        }
        return client == null
                ? ClientCertificate.notShown()
                : ClientCertificate.lines(client, tls.forwardedChain(session.getPeerCertificates(), now));
    }

    private static X509Certificate clientOrNull(ServerTls tls, SSLSession session, Instant now) throws SSLException {
        try {
            Certificate[] chain = session.getPeerCertificates();
            X509Certificate certificate = (X509Certificate) chain[0];
            if (certificate.getNotAfter().before(Date.from(now))) {
                throw new SSLException("the client's certificate has expired");
            }
            if (!tls.listsTellOf(chain, now)) {
                throw new SSLException("the list of revoked certificates of the client's authority is out of date");
            }
            return certificate;
        } catch (SSLPeerUnverifiedException ignored) {
            // None was shown.
            return null;
        }
    }

    /**
     * Whether a request for a host may come on this connection; it is answered with 421 if not. See {@link ServerTls#covers}.
     *
     * @param bytes with the host without port from {@code from} to {@code to}, in any case
     */
    public boolean covers(byte[] bytes, int from, int to) {
        if (!tls.bindsToName()) {
            return true;
        }
        return tls.covers(serverNameOrNull, host(bytes, from, to));
    }

    /** What the client has sent when its host or the listener asked for a certificate; null if neither did. */
    public PresentedCertificates certificatesOrNull() {
        if (!tls.asksForCertificates()) {
            return presentedOrNull;
        }
        return chainOrNull == null ? PresentedCertificates.NONE : chainOrNull.presented();
    }

    /** Whether the client has sent this host, given as for {@link #covers}, as its SNI name. */
    public boolean hasServerName(byte[] bytes, int from, int to) {
        return host(bytes, from, to).equals(serverNameOrNull);
    }

    private static String host(byte[] bytes, int from, int to) {
        int end = to > from && bytes[to - 1] == '.' ? to - 1 : to;
        return new String(bytes, from, end - from, StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
    }
}
