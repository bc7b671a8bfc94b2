package io.millrace.proxy.cli.warmup;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import org.jspecify.annotations.NullMarked;

/** One UDP flow to the echo backend. */
@NullMarked
record UdpClient(DatagramSocket socket, DatagramPacket packet) implements Client {

    static Client connect(InetSocketAddress node) throws IOException {
        DatagramSocket socket = new DatagramSocket(0, node.getAddress());
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.connect(node);
        return new UdpClient(socket, new DatagramPacket(new byte[100], 100));
    }

    @Override
    public void send() throws IOException {
        socket.send(packet);
    }

    @Override
    public boolean receive() throws IOException {
        socket.receive(packet);
        return true;
    }

    @Override
    public void close() {
        socket.close();
    }
}
