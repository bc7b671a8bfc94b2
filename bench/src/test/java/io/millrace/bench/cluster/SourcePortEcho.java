package io.millrace.bench.cluster;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;

/** A UDP server that replies with the source port that it sees. */
final class SourcePortEcho {
    static final int PORT = 5140;

    private SourcePortEcho() {}

    public static void main(String[] args) throws IOException {
        try (DatagramSocket socket = new DatagramSocket(PORT)) {
            System.out.println("listening");
            DatagramPacket packet = new DatagramPacket(new byte[4], 4);
            while (true) {
                socket.receive(packet);
                ByteBuffer.wrap(packet.getData()).putInt(packet.getPort());
                socket.send(packet);
            }
        }
    }

    /** Sends to the address in its argument from each port on standard input, and prints the reply. */
    static final class Client {
        private Client() {}

        public static void main(String[] args) throws IOException {
            BufferedReader ports = new BufferedReader(new InputStreamReader(System.in, US_ASCII));
            for (String port = ports.readLine(); port != null; port = ports.readLine()) {
                try (DatagramSocket socket = new DatagramSocket(Integer.parseInt(port))) {
                    DatagramPacket packet = new DatagramPacket(new byte[4], 4, new InetSocketAddress(args[0], PORT));
                    socket.setSoTimeout(30_000);
                    socket.send(packet);
                    socket.receive(packet);
                    System.out.println(ByteBuffer.wrap(packet.getData()).getInt());
                }
            }
        }
    }
}
