package io.millrace.proxy.net.quic;

import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.InheritedSockets;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps QUIC connections alive through an upgrade. They cannot move, and the successor reads the sockets. So it sends
 * their datagrams to a loopback port of the old process, which responds through its own copies of the sockets.
 *
 * <p>A relayed datagram is the port's secret, the client's address, the local address and the payload. The kind of the
 * message that announces the port has the version of this format.
 *
 * <p>Threading: any. {@code millrace-quic-relay} receives.
 */
@NullMarked
final class UpgradeRelay {
    private static final Logger LOG = LoggerFactory.getLogger(UpgradeRelay.class);
    private static final TransferMessage.Kind KIND = new TransferMessage.Kind("quic-relay/1");
    private static final int SECRET_BYTES = 16;
    private static final int MAX_DATAGRAM_BYTES = 64 * 1024;
    private static final int RECEIVE_BUFFER_BYTES = 4 << 20;

    interface Receiver {
        void receive(InetSocketAddress from, InetSocketAddress to, ByteBuf datagram);
    }

    private record Target(long pid, InetSocketAddress port, ByteBuffer secret) {}

    private final int process;
    private final byte[] secret = new byte[SECRET_BYTES];
    private final Receiver receiver;

    /** The predecessors that still run, by the first field of their connection IDs. */
    private final Map<Integer, Target> targets = new ConcurrentHashMap<>();

    private final CompletableFuture<Void> predecessorsEnded;
    private final @Nullable DatagramChannel sender;
    private @Nullable DatagramChannel inbox;

    UpgradeRelay(int process, SecureRandom random, Inheritance inheritance, Receiver receiver) {
        this.process = process;
        this.receiver = receiver;
        random.nextBytes(secret);
        try {
            List<CompletableFuture<?>> exits = new ArrayList<>();
            for (TransferMessage message : inheritance.take(KIND)) {
                exits.add(follow(message.body()));
            }
            predecessorsEnded = CompletableFuture.allOf(exits.toArray(CompletableFuture<?>[]::new));
            sender = targets.isEmpty() ? null : DatagramChannel.open();
            if (sender != null) {
                sender.configureBlocking(false);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot relay QUIC datagrams to the old process", e);
        }
    }

    /** The result is done when that predecessor has ended. */
    private CompletableFuture<?> follow(DataInputStream in) throws IOException {
        int predecessor = in.readInt();
        Target target = new Target(
                in.readLong(), InheritedSockets.readAddress(in), ByteBuffer.wrap(TransferMessage.readBytes(in)));
        ProcessHandle running = ProcessHandle.of(target.pid()).orElse(null);
        if (running == null) {
            return CompletableFuture.completedFuture(null);
        }
        targets.put(predecessor, target);
        return running.onExit().thenRun(() -> targets.remove(predecessor));
    }

    CompletableFuture<Void> predecessorsEnded() {
        return predecessorsEnded;
    }

    /** Announces this process, and its own predecessors that are still draining. */
    synchronized void offer(TransferSink successor) throws IOException {
        if (inbox == null) {
            inbox = listen();
        }
        Map<Integer, Target> all = new HashMap<>(targets);
        all.put(
                process,
                new Target(
                        ProcessHandle.current().pid(),
                        (InetSocketAddress) inbox.getLocalAddress(),
                        ByteBuffer.wrap(secret)));
        for (Map.Entry<Integer, Target> each : all.entrySet()) {
            successor.send(TransferMessage.of(KIND, out -> {
                out.writeInt(each.getKey());
                out.writeLong(each.getValue().pid());
                InheritedSockets.writeAddress(out, each.getValue().port());
                TransferMessage.writeBytes(out, each.getValue().secret());
            }));
        }
    }

    private DatagramChannel listen() throws IOException {
        DatagramChannel opened = DatagramChannel.open();
        try {
            opened.setOption(StandardSocketOptions.SO_RCVBUF, RECEIVE_BUFFER_BYTES);
            opened.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        } catch (IOException e) {
            opened.close();
            throw new IOException("cannot open a loopback port for QUIC connections: " + e.getMessage(), e);
        }
        Thread thread = new Thread(() -> receiveAll(opened), "millrace-quic-relay");
        thread.setDaemon(true);
        thread.start();
        return opened;
    }

    private void receiveAll(DatagramChannel port) {
        byte[] bytes = new byte[MAX_DATAGRAM_BYTES];
        while (port.isOpen()) {
            try {
                ByteBuffer buffer = ByteBuffer.wrap(bytes);
                port.receive(buffer);
                DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes, 0, buffer.position()));
                if (MessageDigest.isEqual(secret, in.readNBytes(SECRET_BYTES))) {
                    InetSocketAddress from = InheritedSockets.readAddress(in);
                    InetSocketAddress to = InheritedSockets.readAddress(in);
                    receiver.receive(from, to, Unpooled.wrappedBuffer(in.readAllBytes()));
                }
            } catch (IOException e) {
                LOG.debug("cannot receive a relayed QUIC datagram: {}", e.toString());
            }
        }
    }

    /** Returns false if no such predecessor runs. The datagram remains the caller's. */
    boolean forward(int predecessor, InetSocketAddress from, InetSocketAddress to, ByteBuf datagram) {
        Target target = targets.get(predecessor);
        if (sender == null || target == null) {
            return false;
        }
        try {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream(datagram.readableBytes() + 64);
            DataOutputStream out = new DataOutputStream(bytes);
            out.write(target.secret().array());
            InheritedSockets.writeAddress(out, from);
            InheritedSockets.writeAddress(out, to);
            datagram.getBytes(datagram.readerIndex(), bytes, datagram.readableBytes());
            sender.send(ByteBuffer.wrap(bytes.toByteArray()), target.port());
        } catch (IOException e) {
            LOG.debug("cannot relay a QUIC datagram: {}", e.toString());
        }
        return true;
    }

    synchronized void close() {
        close(inbox);
        close(sender);
    }

    private static void close(@Nullable DatagramChannel channel) {
        try {
            if (channel != null) {
                channel.close();
            }
        } catch (IOException e) {
            LOG.debug("cannot close the QUIC relay: {}", e.toString());
        }
    }
}
