package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.socket.TcpSocket;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import java.util.List;
import javax.net.ssl.SSLEngine;

/** The protocols that are agreed on with the handshake, by their names there. Spec: RFC 7301, RFC 9113 section 3.2. */
public final class Alpn {

    public static final String HTTP1 = "http/1.1";
    public static final String HTTP2 = "h2";

    private Alpn() {}

    /** What a context is to offer, or to choose from. */
    static ApplicationProtocolConfig config(List<String> protocols) {
        return new ApplicationProtocolConfig(
                ApplicationProtocolConfig.Protocol.ALPN,
                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                protocols);
    }

    /** What both ends of a handshake that is done have agreed on; null for nothing. */
    static String agreedOrNull(SSLEngine engine) {
        String agreed = engine.getApplicationProtocol();
        return agreed == null || agreed.isEmpty() ? null : agreed;
    }

    /** Whether both ends of a connection have agreed on HTTP/2; never without TLS. */
    public static boolean choseHttp2(TcpSocket socket) {
        return socket instanceof TlsSocket secured && HTTP2.equals(secured.applicationProtocolOrNull());
    }
}
