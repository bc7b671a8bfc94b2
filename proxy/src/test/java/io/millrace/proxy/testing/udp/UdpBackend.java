package io.millrace.proxy.testing.udp;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;

/** A server of datagrams on 127.0.0.1 that answers each with its own name, a colon and what it got; or not at all. */
public final class UdpBackend implements AutoCloseable {
    private static final int LONGEST = 65_507;

    private final DatagramSocket socket;
    private final String name;
    private final AtomicInteger received = new AtomicInteger();
    private volatile int answers = 1;

    private UdpBackend(DatagramSocket socket, String name) {
        this.socket = socket;
        this.name = name;
    }

    /** One whose name is the port that it is asked from. */
    public static UdpBackend tellingPorts() throws IOException {
        return start(null);
    }

    /** @param name empty for answers that are what was asked */
    public static UdpBackend start(String name) throws IOException {
        return start(name, "127.0.0.1", 0);
    }

    /** On any loopback address and port. */
    public static UdpBackend start(String name, String address, int port) throws IOException {
        DatagramSocket socket = new DatagramSocket(port, InetAddress.getByName(address));
        socket.setReceiveBufferSize(4 * 1024 * 1024);
        UdpBackend backend = new UdpBackend(socket, name);
        Thread thread = new Thread(backend::serve, "udp-backend-" + name);
        thread.setDaemon(true);
        thread.start();
        return backend;
    }

    /** How many times each datagram is answered from here on. */
    public void answers(int times) {
        answers = times;
    }

    /** As an endpoint of a configuration. */
    public String endpoint() {
        return "127.0.0.1:" + port();
    }

    public int port() {
        return socket.getLocalPort();
    }

    public int received() {
        return received.get();
    }

    private void serve() {
        byte[] buffer = new byte[LONGEST];
        try {
            while (true) {
                DatagramPacket asked = new DatagramPacket(buffer, buffer.length);
                socket.receive(asked);
                received.incrementAndGet();
                answer(asked);
            }
        } catch (IOException closed) {
            socket.close();
        }
    }

    private byte[] prefix(DatagramPacket asked) {
        String said = name == null ? Integer.toString(asked.getPort()) : name;
        return said.isEmpty() ? new byte[0] : (said + ":").getBytes(StandardCharsets.UTF_8);
    }

    private void answer(DatagramPacket asked) throws IOException {
        byte[] prefix = prefix(asked);
        byte[] answer = new byte[prefix.length + asked.getLength()];
        System.arraycopy(prefix, 0, answer, 0, prefix.length);
        System.arraycopy(asked.getData(), 0, answer, prefix.length, asked.getLength());
        for (int i = 0; i < answers; i++) {
            InetSocketAddress to = (InetSocketAddress) asked.getSocketAddress();
            socket.send(new DatagramPacket(answer, answer.length, to));
        }
    }

    @Override
    public void close() {
        socket.close();
    }
}
