package io.millrace.proxy.testing.udp;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A name server on loopback that knows addresses of some names, and calls every other name unknown. */
public final class NameServer implements AutoCloseable {
    private static final int HEADER_BYTES = 12;
    private static final int TYPE_A = 1;
    private static final int TYPE_AAAA = 28;
    private static final int ANSWER = 0x8180;
    private static final int SERVER_FAILURE = 0x8182;
    private static final int NO_SUCH_NAME = 0x8183;

    private final DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    private final Map<String, List<String>> addresses = new ConcurrentHashMap<>();
    private final Set<String> failingNames = ConcurrentHashMap.newKeySet();

    private final int ttlSeconds;
    private volatile boolean failing;
    private volatile boolean silent;

    /** With a TTL of one second. */
    public NameServer() throws IOException {
        this(1);
    }

    public NameServer(int ttlSeconds) throws IOException {
        this.ttlSeconds = ttlSeconds;
        Thread thread = new Thread(this::serve, "name-server");
        thread.setDaemon(true);
        thread.start();
    }

    /** From now on. */
    public void knows(String name, String... literals) {
        addresses.put(name, List.of(literals));
        failingNames.remove(name);
    }

    /** From now on. */
    public void forgets(String name) {
        addresses.remove(name);
    }

    /** From now on, every query gets SERVFAIL. */
    public void fails() {
        failing = true;
    }

    /** Queries for this name get SERVFAIL, until {@link #knows} is called for it. */
    public void fails(String name) {
        failingNames.add(name);
    }

    /** From now on, no query gets a response. */
    public void fallsSilent() {
        silent = true;
    }

    /** Ends {@link #fallsSilent}. */
    public void respondsAgain() {
        silent = false;
    }

    /** Its address as a configuration file names it. */
    public String address() {
        return "127.0.0.1:" + socket.getLocalPort();
    }

    private void serve() {
        try {
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[1500], 1500);
                socket.receive(packet);
                if (silent) {
                    continue;
                }
                ByteBuffer reply = reply(ByteBuffer.wrap(packet.getData(), 0, packet.getLength()));
                socket.send(new DatagramPacket(reply.array(), reply.position(), packet.getSocketAddress()));
            }
        } catch (IOException closed) {
            socket.close();
        }
    }

    private ByteBuffer reply(ByteBuffer query) throws IOException {
        short id = query.getShort();
        query.position(HEADER_BYTES);
        String name = name(query);
        int type = query.getShort();
        query.getShort();
        byte[] question = Arrays.copyOfRange(query.array(), HEADER_BYTES, query.position());
        List<String> known = addresses.get(name);
        boolean fails = failing || failingNames.contains(name);
        List<String> answers = fails || known == null
                ? List.of()
                : known.stream()
                        .filter(each -> type == (each.contains(":") ? TYPE_AAAA : TYPE_A))
                        .toList();
        ByteBuffer reply = ByteBuffer.allocate(4096)
                .putShort(id)
                .putShort((short) (fails ? SERVER_FAILURE : known == null ? NO_SUCH_NAME : ANSWER))
                .putShort((short) 1)
                .putShort((short) answers.size())
                .putInt(0)
                .put(question);
        for (String answer : answers) {
            reply.putShort((short) (0xc000 | HEADER_BYTES))
                    .putShort((short) type)
                    .putShort((short) 1)
                    .putInt(ttlSeconds)
                    .putShort((short) (type == TYPE_A ? 4 : 16))
                    .put(InetAddress.getByName(answer).getAddress());
        }
        return reply;
    }

    private static String name(ByteBuffer query) {
        StringBuilder name = new StringBuilder();
        for (int length = query.get(); length > 0; length = query.get()) {
            byte[] label = new byte[length];
            query.get(label);
            name.append(name.isEmpty() ? "" : ".").append(new String(label, StandardCharsets.US_ASCII));
        }
        return name.toString();
    }

    @Override
    public void close() {
        socket.close();
    }
}
