package io.millrace.sessionsync.engine;

import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jgroups.util.DefaultSocketFactory;

/**
 * The sockets between nodes: TLS 1.3 with a certificate of both ends, or plain ones on loopback.
 *
 * <p>Threading: any. Time: a connection on which nothing comes for a time in which members always say something is closed.
 * <br>Limits: names in certificates are not compared with addresses: whoever has a certificate of the cluster's own authority is a
 * member. So that authority must sign nothing else.
 */
final class PeerSockets extends DefaultSocketFactory {

    static final String[] PROTOCOLS = {"TLSv1.3"};

    private final int silenceMillis;
    private final Consumer<Socket> tuning;
    private final PlainSockets plain;
    private final EngineCounters counters;
    private volatile SSLContext tlsOrNull;

    PeerSockets(EngineSettings settings, int silenceMillis, EngineCounters counters) {
        this.tlsOrNull = settings.tlsOrNull();
        this.plain = new PlainSockets(settings.plainPeers(), counters);
        this.silenceMillis = silenceMillis;
        this.tuning = settings.tuning();
        this.counters = counters;
    }

    /** Other certificates, for connections to come. */
    void renew(SSLContext tls) {
        tlsOrNull = tls;
    }

    @Override
    public Socket createSocket(String service) throws IOException {
        SSLContext tls = tlsOrNull;
        Socket socket = tls == null ? plain.client() : tls.getSocketFactory().createSocket();
        if (socket instanceof SSLSocket secure) {
            secure.setEnabledProtocols(PROTOCOLS);
            tuning.accept(secure);
        }
        socket.setSoTimeout(silenceMillis);
        return socket;
    }

    @Override
    public ServerSocket createServerSocket(String service) throws IOException {
        return tlsOrNull == null
                ? plain.server()
                : new GuardedServerSocket(() -> tlsOrNull, silenceMillis, tuning, counters);
    }
}
