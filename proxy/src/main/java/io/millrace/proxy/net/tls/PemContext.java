package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.tls.keys.Chain;
import io.millrace.proxy.net.tls.keys.ChainOrder;
import io.millrace.proxy.net.tls.keys.MaterialException;
import io.millrace.proxy.net.tls.keys.PrivateKeys;
import io.millrace.proxy.net.tls.keys.Provider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** TLS of the JDK for a client that is told its PEM files on a command line. */
public final class PemContext {

    private PemContext() {}

    /**
     * What trusts the authorities in {@code caOrNull}, null for those of the system, and shows a certificate where one is named.
     *
     * <p>Errors: IOException with what is wrong with a file.
     */
    public static SSLContext of(Path caOrNull, Path certificateOrNull, Path keyOrNull) throws IOException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keysOrNull(certificateOrNull, keyOrNull), trustOrNull(caOrNull), null);
            return context;
        } catch (MaterialException | GeneralSecurityException unusable) {
            throw new IOException(
                    "the certificate, key or authority cannot be used: " + unusable.getMessage(), unusable);
        }
    }

    private static KeyManager[] keysOrNull(Path certificateOrNull, Path keyOrNull)
            throws IOException, MaterialException, GeneralSecurityException {
        if (certificateOrNull == null) {
            return null;
        }
        PrivateKey key = PrivateKeys.read(Files.readAllBytes(keyOrNull == null ? certificateOrNull : keyOrNull), null);
        List<X509Certificate> chain =
                ChainOrder.chainOf(key, Chain.certificates(Files.readAllBytes(certificateOrNull)), Provider.JDK);
        if (chain.isEmpty()) {
            throw new MaterialException("the private key matches no certificate in " + certificateOrNull);
        }
        return ClusterTls.keys(key, chain).getKeyManagers();
    }

    private static TrustManager[] trustOrNull(Path caOrNull)
            throws IOException, MaterialException, GeneralSecurityException {
        if (caOrNull == null) {
            return null;
        }
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (X509Certificate authority : Chain.certificates(Files.readAllBytes(caOrNull))) {
            store.setCertificateEntry("authority " + store.size(), authority);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }
}
