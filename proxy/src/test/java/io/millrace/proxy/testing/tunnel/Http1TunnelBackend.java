package io.millrace.proxy.testing.tunnel;

import io.millrace.proxy.testing.Await;
import io.millrace.proxy.testing.BackendConnection;
import io.millrace.proxy.testing.BackendScript;
import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.RecordingBackend;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import javax.net.ssl.SSLContext;

/** Tunnels on connections of their own, each the only one that this backend is asked for there. */
public final class Http1TunnelBackend implements TunnelBackend {
    private static final String SWITCHING =
            "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                    + "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n";

    private final RecordingBackend backend;
    private volatile boolean refuses;
    private volatile CountDownLatch agreed = new CountDownLatch(0);

    /** @param tlsOrNull null for clear text */
    public Http1TunnelBackend(SSLContext tlsOrNull) throws IOException {
        backend = tlsOrNull == null
                ? RecordingBackend.start(this::serve)
                : RecordingBackend.startTls(tlsOrNull, this::serve);
    }

    private void serve(BackendConnection connection) throws IOException {
        if (connection.requestOrNull() == null) {
            return;
        }
        if (refuses) {
            connection.send("HTTP/1.1 403 Forbidden\r\nContent-Length: 2\r\n\r\nno");
            connection.ending();
            return;
        }
        Await.passed(agreed);
        connection.send(SWITCHING + HELLO);
        BackendScript.echo().serve(connection);
        connection.send(LAST);
    }

    @Override
    public String address() {
        return backend.address();
    }

    @Override
    public void refuses() {
        refuses = true;
    }

    @Override
    public void waits() {
        agreed = new CountDownLatch(1);
    }

    @Override
    public void agree() {
        agreed.countDown();
    }

    @Override
    public int asked() {
        return (int) backend.connections().stream()
                .filter(connection -> connection.received().contains("\r\n\r\n"))
                .count();
    }

    @Override
    public String received(int tunnel) {
        String all = backend.connection(tunnel).received();
        return all.substring(all.indexOf("\r\n\r\n") + 4);
    }

    @Override
    public void endOutput(int tunnel) throws IOException {
        backend.connection(tunnel).halfClose();
    }

    @Override
    public void reset(int tunnel) throws IOException {
        backend.connection(tunnel).reset();
    }

    @Override
    public Ending endingOrNull(int tunnel) {
        return backend.connection(tunnel).seenEndingOrNull();
    }

    @Override
    public void close() throws IOException {
        backend.close();
    }
}
