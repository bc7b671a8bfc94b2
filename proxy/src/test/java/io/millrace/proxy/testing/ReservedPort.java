package io.millrace.proxy.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/**
 * A TCP port on loopback that nothing listens on, for a test that must name its port before it binds it.
 *
 * <p>Why: a connection in TIME_WAIT holds the port for a minute. Linux then assigns it to no other process, but a
 * listener with SO_REUSEADDR can bind it by number. The port is chosen on the wildcard address, so it is also free on
 * the other loopback addresses.
 */
public final class ReservedPort {
    private ReservedPort() {}

    public static int next() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1);
                Socket client = new Socket(InetAddress.getLoopbackAddress(), server.getLocalPort())) {
            // The side that closes first enters TIME_WAIT.
            server.accept().close();
            client.getInputStream().readAllBytes();
            return server.getLocalPort();
        }
    }
}
