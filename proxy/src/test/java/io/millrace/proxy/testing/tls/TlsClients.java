package io.millrace.proxy.testing.tls;

import io.millrace.proxy.testing.RawClient;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509KeyManager;

/**
 * TLS clients of the JDK that trust {@link Certificates#authority()}.
 *
 * <p>Time: reads as those of {@link RawClient}. Threading: any thread makes them.
 */
public final class TlsClients {

    private TlsClients() {}

    /**
     * A connection whose handshake is done, and a whole one: a context of its own remembers no session. Errors: as the JDK tells them,
     * such as an alert.
     */
    public static SSLSocket connect(InetSocketAddress address, String serverNameOrNull, String... protocols)
            throws IOException {
        Socket plain = new Socket();
        try {
            plain.setSoTimeout(RawClient.READ_MILLIS);
            plain.setTcpNoDelay(true);
            plain.connect(address, RawClient.READ_MILLIS);
            return secure(plain, serverNameOrNull, protocols);
        } catch (IOException e) {
            plain.close();
            throw e;
        }
    }

    /** As {@link #connect}, on a connection on which something else was said before. Ownership: of {@code plain}, once it returns. */
    public static SSLSocket secure(Socket plain, String serverNameOrNull, String... protocols) throws IOException {
        return secure(context(), plain, serverNameOrNull, protocols);
    }

    /** The same with a context that may have keys and sessions. */
    public static SSLSocket secure(SSLContext context, Socket plain, String serverNameOrNull, String... protocols)
            throws IOException {
        SSLSocket secured = (SSLSocket) context.getSocketFactory().createSocket(plain, null, true);
        SSLParameters parameters = secured.getSSLParameters();
        List<SNIServerName> names = serverNameOrNull == null ? List.of() : List.of(new SNIHostName(serverNameOrNull));
        parameters.setServerNames(names);
        parameters.setApplicationProtocols(protocols);
        secured.setSSLParameters(parameters);
        secured.setUseClientMode(true);
        secured.startHandshake();
        return secured;
    }

    /** Connects as a client that sends this certificate and its intermediates whichever CAs the server names; null for none. */
    public static SSLSocket connectAs(X509Bundle clientOrNull, InetSocketAddress address, String serverNameOrNull)
            throws IOException {
        Socket plain = new Socket(address.getAddress(), address.getPort());
        plain.setSoTimeout(RawClient.READ_MILLIS);
        plain.setTcpNoDelay(true);
        return secure(clientOrNull == null ? context() : context(new FixedKey(clientOrNull)), plain, serverNameOrNull);
    }

    private record FixedKey(X509Bundle bundle) implements X509KeyManager {
        @Override
        public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
            return "client";
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return bundle.getCertificatePath();
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return bundle.getKeyPair().getPrivate();
        }

        @Override
        public String[] getClientAliases(String keyType, Principal[] issuers) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String[] getServerAliases(String keyType, Principal[] issuers) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
            throw new UnsupportedOperationException();
        }
    }

    /** A context with what both sides need where no client shows a certificate. */
    public static SSLContext context(KeyManager... keys) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            TrustManager trust = Certificates.authority().toTrustManager();
            context.init(keys, new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("TLS for tests cannot be made", e);
        }
    }
}
