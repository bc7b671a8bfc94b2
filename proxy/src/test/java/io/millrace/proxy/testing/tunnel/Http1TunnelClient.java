package io.millrace.proxy.testing.tunnel;

import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.RawClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLException;

/** A tunnel on a connection of its own, by Upgrade. */
public final class Http1TunnelClient implements TunnelClient {
    private static final String OPENING =
            "GET /chat HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                    + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n";

    private final Socket line;
    private final RawClient client;
    private int status;

    /**
     * Asks for the tunnel. Ownership: of both sockets.
     *
     * @param line what {@code socket} is on: itself, or the clear text beneath TLS
     */
    public Http1TunnelClient(Socket socket, Socket line) throws IOException {
        this.line = line;
        client = RawClient.over(socket);
        client.send(OPENING);
    }

    @Override
    public boolean agreed() throws IOException {
        status = client.response().status();
        return status == 101;
    }

    @Override
    public int status() {
        return status;
    }

    @Override
    public void send(byte[] bytes) throws IOException {
        client.send(bytes);
    }

    @Override
    public byte[] exactly(int length) throws IOException {
        return client.readExactly(length);
    }

    @Override
    public byte[] echo(byte[] bytes) throws IOException {
        CompletableFuture<Void> sending = CompletableFuture.runAsync(() -> {
            try {
                client.send(bytes);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        byte[] back = client.readExactly(bytes.length);
        sending.join();
        return back;
    }

    @Override
    public void endOutput() throws IOException {
        client.halfClose();
    }

    @Override
    public void reset() throws IOException {
        line.setSoLinger(true, 0);
        line.close();
    }

    @Override
    public Ending ending() throws IOException {
        try {
            return client.ending();
        } catch (SSLException reset) {
            return Ending.RESET;
        }
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
