package io.millrace.proxy.net.tls.keys;

import io.millrace.proxy.config.tls.BackendTrust;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.NullMarked;

/** A trust manager for servers that also requires one of some subject alternative names. Threading: any. */
@NullMarked
final class AltNameTrust extends X509ExtendedTrustManager {

    /** The tags of a GeneralName in RFC 5280. */
    private static final Integer DNS_NAME = 2;

    private static final Integer URI = 6;

    private final X509ExtendedTrustManager chains;
    private final BackendTrust expected;

    AltNameTrust(X509ExtendedTrustManager chains, BackendTrust expected) {
        this.chains = chains;
        this.expected = expected;
    }

    private void checkNames(X509Certificate certificate) throws CertificateException {
        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        if (names == null || names.stream().noneMatch(this::isExpected)) {
            throw new CertificateException("none of the certificate's subject alternative names is expected");
        }
    }

    private boolean isExpected(List<?> entry) {
        String name = String.valueOf(entry.get(1));
        return URI.equals(entry.get(0))
                ? expected.uris().contains(name)
                : DNS_NAME.equals(entry.get(0))
                        && expected.dnsNames().stream()
                                .anyMatch(wanted -> matches(wanted, name.toLowerCase(Locale.ROOT)));
    }

    /** A wildcard stands for one label in a certificate (RFC 9525), and for one or more in the wanted name. */
    private static boolean matches(String wanted, String name) {
        return wanted.startsWith("*.")
                ? name.endsWith(wanted.substring(1))
                : name.equals(wanted)
                        || (wanted.contains(".") && name.equals("*" + wanted.substring(wanted.indexOf('.'))));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        chains.checkServerTrusted(chain, authType, engine);
        checkNames(chain[0]);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkServerTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        chains.checkServerTrusted(chain, authType);
        checkNames(chain[0]);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw new CertificateException("no client is trusted");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return chains.getAcceptedIssuers();
    }
}
