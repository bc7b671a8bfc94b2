package io.millrace.proxy.config;

import io.millrace.proxy.config.value.FileRef;
import java.net.InetSocketAddress;

/**
 * Where a node is looked at and steered.
 *
 * @param bind resolved; port 0 lets the system choose
 * @param tokenFile names and tokens of those who may; null for none
 * @param readTokenFile the same for those who may only read; null for none
 * @param tls null for clear text
 */
public record AdminConfig(InetSocketAddress bind, FileRef tokenFile, FileRef readTokenFile, TlsConfig tls) {

    /** Whether whoever asks has to show who he is. */
    public boolean asksForProof() {
        return tokenFile != null || readTokenFile != null || tls != null && tls.clientAuth() != null;
    }
}
