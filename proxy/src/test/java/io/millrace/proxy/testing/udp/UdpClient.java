package io.millrace.proxy.testing.udp;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A client of one address, for which a datagram from anywhere else is an error; waits up to 10 s for an answer.
 *
 * <p>Why it is not connected: the JDK's connected sockets send no empty datagrams.
 */
public final class UdpClient implements AutoCloseable {
    private static final int PATIENCE_MILLIS = 10_000;
    private static final int ATTEMPT_MILLIS = 100;

    private final DatagramSocket socket;

    private InetSocketAddress server;

    private UdpClient(DatagramSocket socket, InetSocketAddress server) {
        this.socket = socket;
        this.server = server;
    }

    public static UdpClient of(InetSocketAddress server) throws IOException {
        return from("127.0.0.1", server);
    }

    public static UdpClient from(String address, InetSocketAddress server) throws IOException {
        return new UdpClient(new DatagramSocket(0, InetAddress.getByName(address)), server);
    }

    /** From now on speaks to another server, as when an address has moved to another machine. */
    public void turnTo(InetSocketAddress other) {
        server = other;
    }

    public void send(String text) throws IOException {
        send(text.getBytes(StandardCharsets.UTF_8));
    }

    public void send(byte[] bytes) throws IOException {
        socket.send(new DatagramPacket(bytes, bytes.length, server));
    }

    public String receive() throws IOException {
        return new String(receiveBytes(), StandardCharsets.UTF_8);
    }

    public byte[] receiveBytes() throws IOException {
        return receiveBytes(PATIENCE_MILLIS);
    }

    private byte[] receiveBytes(int millis) throws IOException {
        DatagramPacket answer = new DatagramPacket(new byte[65_536], 65_536);
        socket.setSoTimeout(millis);
        socket.receive(answer);
        if (!answer.getSocketAddress().equals(server)) {
            throw new AssertionError("an answer from " + answer.getSocketAddress() + " in place of " + server);
        }
        return Arrays.copyOf(answer.getData(), answer.getLength());
    }

    public String ask(String text) throws IOException {
        send(text);
        return receive();
    }

    /** Asks until there is an answer to this, as a client does whose datagram may be lost. */
    public String askAgainAndAgain(String text) throws IOException {
        for (int attempt = 0; attempt < PATIENCE_MILLIS / ATTEMPT_MILLIS; attempt++) {
            send(text);
            String answer = answerOrNull(text);
            if (answer != null) {
                return answer;
            }
        }
        throw new AssertionError("no answer to " + text);
    }

    private String answerOrNull(String text) throws IOException {
        try {
            String answer;
            do {
                answer = new String(receiveBytes(ATTEMPT_MILLIS), StandardCharsets.UTF_8);
            } while (!answer.endsWith(text));
            return answer;
        } catch (SocketTimeoutException lost) {
            return null;
        }
    }

    @Override
    public void close() {
        socket.close();
    }
}
