package io.millrace.proxy.behaviour.multiplexed;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntPredicate;

/** Stands between one UDP client and a server, like a NAT whose outer address can change. */
final class UdpDetour implements AutoCloseable {
    private final DatagramSocket inner = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    private final InetSocketAddress server;
    private final AtomicReference<byte[]> first = new AtomicReference<>();
    private volatile DatagramSocket outer;
    private volatile SocketAddress client;

    /** Whether datagrams to the client are lost. */
    volatile boolean deaf;

    /** Which datagrams to the server are lost, by their size. */
    volatile IntPredicate loses = bytes -> false;

    /** Datagrams to the server wait for this. */
    volatile CompletableFuture<Void> released = CompletableFuture.completedFuture(null);

    private interface Forward {
        void send(DatagramPacket packet) throws IOException;
    }

    UdpDetour(InetSocketAddress server) throws IOException {
        this.server = server;
        moveTo("127.0.0.1");
        pump(inner, packet -> {
            client = packet.getSocketAddress();
            first.compareAndSet(null, Arrays.copyOf(packet.getData(), packet.getLength()));
            packet.setSocketAddress(this.server);
            released.join();
            if (!loses.test(packet.getLength())) {
                outer.send(packet);
            }
        });
    }

    InetSocketAddress address() {
        return (InetSocketAddress) inner.getLocalSocketAddress();
    }

    byte[] firstDatagram() {
        return first.get();
    }

    /** Goes on from a new port of this loopback address. */
    void moveTo(String address) throws IOException {
        DatagramSocket before = outer;
        DatagramSocket next = new DatagramSocket(0, InetAddress.getByName(address));
        pump(next, packet -> {
            packet.setSocketAddress(client);
            if (!deaf) {
                inner.send(packet);
            }
        });
        outer = next;
        if (before != null) {
            before.close();
        }
    }

    private static void pump(DatagramSocket from, Forward forward) {
        Thread thread = new Thread(
                () -> {
                    while (!from.isClosed()) {
                        try {
                            DatagramPacket packet = new DatagramPacket(new byte[2048], 2048);
                            from.receive(packet);
                            forward.send(packet);
                        } catch (IOException ignored) {
                            // A socket was closed, which loses the datagram.
                        }
                    }
                },
                "udp-detour");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() {
        inner.close();
        outer.close();
    }
}
