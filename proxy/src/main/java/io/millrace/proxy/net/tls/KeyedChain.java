package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.tls.keys.Chain;
import io.millrace.proxy.net.tls.keys.ChainOrder;
import io.millrace.proxy.net.tls.keys.Identity;
import io.millrace.proxy.net.tls.keys.MaterialException;
import io.millrace.proxy.net.tls.keys.Provider;
import io.millrace.proxy.net.tls.keys.UntrustedPem;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.NullMarked;

/**
 * A certificate with its issuers and its private key, held in memory.
 *
 * @param chain the certificate itself first
 */
@NullMarked
public record KeyedChain(List<X509Certificate> chain, PrivateKey key) {
    public KeyedChain {
        chain = List.copyOf(chain);
    }

    /** Reads a pair that handshakes can use. The message of a failure is safe to publish. */
    public static KeyedChain parse(byte[] chainPem, byte[] keyPem) throws MaterialException {
        PrivateKey key = UntrustedPem.key(keyPem);
        return new KeyedChain(UntrustedPem.chain(chainPem, key), key);
    }

    public X509Certificate leaf() {
        return chain.get(0);
    }

    /** Whether the certificate has exactly this name, and the key is its own. */
    public boolean isFor(String name) {
        return Chain.names(leaf()).contains(name)
                && !ChainOrder.chainOf(key, List.of(leaf()), Provider.JDK).isEmpty();
    }

    ServerContext newContext(String name, ListenerContext listener) throws SSLException {
        return new ServerContext(new Identity(chain, key, Set.of(name)), listener);
    }

    @Override
    public String toString() {
        return "certificate " + leaf().getSerialNumber().toString(16);
    }
}
