package io.millrace.proxy.testing;

import io.millrace.proxy.net.proxyprotocol.ProxyHeader;
import io.millrace.proxy.net.proxyprotocol.ProxyHeaderReader;
import io.millrace.proxy.net.proxyprotocol.ProxyOutcome;
import io.netty.buffer.Unpooled;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.SSLContext;

/** What a backend is told in the PROXY protocol. */
public final class ProxyHeaders {
    private ProxyHeaders() {}

    /** Reads a header, then goes on with {@code script}; without a header it complains. */
    public static BackendScript behind(BackendScript script) {
        return connection -> {
            if (read(connection.stream()) instanceof ProxyHeader) {
                script.serve(connection);
            } else {
                throw new MalformedMessage("no PROXY header, but " + connection.received());
            }
        };
    }

    /** Reads a header, then one request within TLS, whose first bytes may have come with the header. */
    public static BackendScript beforeTls(SSLContext tls, String answer) {
        return behind(connection -> {
            Socket within = tls.getSocketFactory().createSocket(connection.socket(), connection.stream(), true);
            new StrictReader(within.getInputStream()).requestOrNull();
            within.getOutputStream().write(Answers.ok(answer).getBytes(StandardCharsets.US_ASCII));
            within.getInputStream().read();
        });
    }

    private static ProxyOutcome read(InputStream in) throws IOException {
        ProxyHeaderReader reader = new ProxyHeaderReader();
        ProxyOutcome outcome = null;
        while (outcome == null) {
            int octet = in.read();
            if (octet < 0) {
                throw new EOFException("the peer ended before the end of its PROXY header");
            }
            outcome = reader.readOrNull(Unpooled.wrappedBuffer(new byte[] {(byte) octet}));
        }
        return outcome;
    }

    /** The header that a connection began with. */
    public static ProxyHeader of(BackendConnection connection) {
        byte[] received = connection.received().getBytes(StandardCharsets.ISO_8859_1);
        return (ProxyHeader) new ProxyHeaderReader().readOrNull(Unpooled.wrappedBuffer(received));
    }
}
