package io.millrace.proxy.net.tls;

import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The hosts whose handshakes ask for a client certificate, on a listener without {@code client-auth}. They accept any
 * certificate, or none: the host's routes verify it. Immutable.
 */
@NullMarked
final class CertificateRequests {
    static final CertificateRequests NONE = new CertificateRequests(Map.of());

    /** Clients refuse long handshake messages. Without names, a client may choose any certificate. */
    private static final int MAX_NAME_BYTES = 16 << 10;

    private record AnyCertificate(List<X509Certificate> cas) implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) {
            throw new UnsupportedOperationException();
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            int bytes = cas.stream()
                    .mapToInt(ca -> ca.getSubjectX500Principal().getEncoded().length)
                    .sum();
            return bytes > MAX_NAME_BYTES ? new X509Certificate[0] : cas.toArray(X509Certificate[]::new);
        }
    }

    private final Map<String, List<X509Certificate>> casByHost;
    private final Map<List<X509Certificate>, ListenerContext> contexts = new HashMap<>();

    private CertificateRequests(Map<String, List<X509Certificate>> casByHost) {
        this.casByHost = casByHost;
    }

    /** Hosts with the same CAs share a context, and those of unchanged CAs are reused. */
    CertificateRequests next(Map<String, List<X509Certificate>> wanted, ServerTls.Plan plan) {
        if (wanted.equals(casByHost)) {
            return this;
        }
        CertificateRequests next = new CertificateRequests(wanted);
        for (List<X509Certificate> cas : wanted.values()) {
            if (!cas.isEmpty() && !next.contexts.containsKey(cas)) {
                ListenerContext known = contexts.get(cas);
                next.contexts.put(cas, known != null ? known : ListenerContext.asking(plan, new AnyCertificate(cas)));
            }
        }
        return next;
    }

    /** Null if a client with this SNI name is not asked. */
    @Nullable
    ListenerContext contextFor(@Nullable String name) {
        if (name == null || casByHost.isEmpty()) {
            return null;
        }
        return contexts.get(casByHost.getOrDefault(name, casByHost.get(ManagedContexts.wildcardOf(name))));
    }
}
