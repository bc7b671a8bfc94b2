package io.millrace.healthcheck.probe;

import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.NullMarked;

/** The SNI name of a connection to a server, the same for traffic and for health checks. */
@NullMarked
public final class ServerNameIndication {
    private ServerNameIndication() {}

    /** Also sends a name of one label, which engines leave out. Sends no address, and no name outside DNS syntax. */
    public static void set(SSLEngine engine, String name) {
        if (TargetName.isAddress(name)) {
            return;
        }
        try {
            SSLParameters parameters = engine.getSSLParameters();
            parameters.setServerNames(List.of(new SNIHostName(name)));
            engine.setSSLParameters(parameters);
        } catch (IllegalArgumentException ignored) {
            // Such as one with an underscore. The server then uses its default certificate.
        }
    }
}
