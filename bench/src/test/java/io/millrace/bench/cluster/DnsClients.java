package io.millrace.bench.cluster;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A process that asks DNS servers for the A records of names ten times a second, and logs each {@link Answer}.
 *
 * <p>Arguments: the servers and the names, each separated by commas. It ends with its input.
 */
final class DnsClients {
    private static final int PORT = 53;
    private static final int ANSWER_COUNT_OFFSET = 6;

    /** From the start of a record to its data, if its name is a pointer (RFC 1035, section 4.1.3). */
    private static final int DATA_OFFSET = 12;

    /** @param nanos when it arrived, by {@link System#nanoTime} */
    record Answer(long nanos, String server, String name, String address) {
        /** Ignores a last line that is incomplete. */
        static List<Answer> parse(String log) {
            return log.substring(0, log.lastIndexOf('\n') + 1)
                    .lines()
                    .map(line -> line.split(" ", -1))
                    .map(words -> new Answer(Long.parseLong(words[0]), words[1], words[2], words[3]))
                    .toList();
        }
    }

    private final InetAddress server;
    private final String name;
    private final byte[] query;
    private final DatagramSocket socket = new DatagramSocket();

    private DnsClients(InetAddress server, String name) throws IOException {
        this.server = server;
        this.name = name;
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        // One question, recursion desired.
        message.writeBytes(new byte[] {0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0});
        for (String label : name.split("\\.", -1)) {
            message.write(label.length());
            message.writeBytes(label.getBytes(StandardCharsets.US_ASCII));
        }
        // The root label, type A, class IN.
        message.writeBytes(new byte[] {0, 0, 1, 0, 1});
        query = message.toByteArray();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // A client that dies logs no answers, which the test notices.
    public static void main(String[] args) throws IOException {
        String[] servers = args[0].split(",", -1);
        String[] names = args[1].split(",", -1);
        ScheduledExecutorService threads = Executors.newScheduledThreadPool(servers.length * names.length + 1);
        for (String server : servers) {
            for (String name : names) {
                DnsClients client = new DnsClients(InetAddress.getByName(server), name);
                threads.execute(client::receive);
                threads.scheduleWithFixedDelay(client::send, 0, 100, TimeUnit.MILLISECONDS);
            }
        }
        System.in.readAllBytes();
        System.exit(0);
    }

    private void send() {
        try {
            socket.send(new DatagramPacket(query, query.length, server, PORT));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void receive() {
        byte[] response = new byte[512];
        int data = query.length + DATA_OFFSET;
        try {
            while (true) {
                socket.receive(new DatagramPacket(response, response.length));
                if (ByteBuffer.wrap(response).getShort(ANSWER_COUNT_OFFSET) > 0) {
                    InetAddress address = InetAddress.getByAddress(Arrays.copyOfRange(response, data, data + 4));
                    System.err.println(System.nanoTime() + " " + server.getHostAddress() + " " + name + " "
                            + address.getHostAddress());
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
