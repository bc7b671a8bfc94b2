package io.millrace.proxy.net.tls.hello;

import java.util.List;
import java.util.Set;

/**
 * What a client says before anything is encrypted, as far as somebody decides by it.
 *
 * @param serverNameOrNull the name of the server it wants, in lower case; null where it says none
 * @param sessionId that it goes on with, or made up; each byte of it one character, empty for none
 * @param protocols of ALPN, in its order; empty where it says none
 * @param ecdsa the curves of certificates with ECDSA keys by which a handshake can succeed
 */
public record ClientHello(String serverNameOrNull, String sessionId, List<String> protocols, Set<EcCurve> ecdsa)
        implements HelloOutcome {
    public ClientHello {
        protocols = List.copyOf(protocols);
        ecdsa = Set.copyOf(ecdsa);
    }
}
