package io.millrace.proxy.node;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.transfer.Inheritance;
import io.millrace.proxy.net.transfer.InheritedSockets;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.traffic.listener.BoundSocket;
import io.millrace.proxy.traffic.listener.FlowTransfer;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Passes the listening sockets to a successor, with their UDP flows and the clients that wait for its addresses. Those
 * that wait for another address stay, and are served here in their turn.
 */
@NullMarked
final class ListenerUpgrade implements UpgradePart {

    private static final TransferMessage.Kind TAKEN = new TransferMessage.Kind("listening-sockets-taken");

    private final Workers workers;
    private final Supplier<List<BoundSocket>> sockets;
    private final Supplier<List<BoundSocket>> activeStreams;
    private final FlowTransfer flows;
    private final NodeQuic quic;

    /** In a successor, until the release: its sockets. */
    private final Map<String, BoundSocket> byKey = new HashMap<>();

    /** The sockets that the successor takes. The others serve until the release. */
    private List<BoundSocket> moving = List.of();

    /** The successor's TCP addresses by port. Null for the previous release, which takes no held clients. */
    private @Nullable Map<Integer, List<InetSocketAddress>> successorAddresses;

    /** @param activeStreams those of the {@code sockets} that accept connections for the active configuration */
    ListenerUpgrade(
            Workers workers,
            Supplier<List<BoundSocket>> sockets,
            Supplier<List<BoundSocket>> activeStreams,
            NodeQuic quic,
            Inheritance inheritance) {
        this.workers = workers;
        this.sockets = sockets;
        this.activeStreams = activeStreams;
        this.flows = new FlowTransfer(workers, sockets, inheritance);
        this.quic = quic;
        inheritance.onceReleased(byKey::clear);
    }

    @Override
    public void offer(TransferSink successor) throws IOException {
        moving = sockets.get();
        for (BoundSocket socket : moving) {
            socket.offer(successor);
        }
        quic.offer(successor);
    }

    @Override
    public void reply(TransferSink predecessor) throws IOException {
        List<BoundSocket> taken = sockets.get();
        taken.forEach(socket -> byKey.putIfAbsent(socket.key(), socket));
        List<InetSocketAddress> addresses = activeStreams.get().stream()
                .map(BoundSocket::bound)
                .filter(address -> !UnixAddress.isUnix(address))
                .toList();
        predecessor.send(TransferMessage.of(TAKEN, out -> {
            out.writeInt(taken.size());
            for (BoundSocket socket : taken) {
                out.writeUTF(socket.key());
            }
            // Appended, because the previous release refuses a reply of an unknown kind.
            out.writeInt(addresses.size());
            for (InetSocketAddress address : addresses) {
                InheritedSockets.writeAddress(out, address);
            }
        }));
    }

    @Override
    public boolean receive(TransferMessage message) throws IOException {
        if (!message.kind().equals(TAKEN)) {
            return flows.receive(message, byKey) || WaitingClientTransfer.receive(message, byKey);
        }
        DataInputStream body = message.body();
        Set<String> taken = new HashSet<>();
        for (int left = body.readInt(); left > 0; left--) {
            taken.add(body.readUTF());
        }
        successorAddresses = body.available() > 0 ? readAddresses(body) : null;
        moving = sockets.get().stream()
                .filter(socket -> taken.contains(socket.key()) && !socket.lostFile())
                .toList();
        return true;
    }

    private static Map<Integer, List<InetSocketAddress>> readAddresses(DataInputStream body) throws IOException {
        List<InetSocketAddress> addresses = new ArrayList<>();
        for (int left = body.readInt(); left > 0; left--) {
            addresses.add(InheritedSockets.readAddress(body));
        }
        return addresses.stream().collect(Collectors.groupingBy(InetSocketAddress::getPort));
    }

    /** For a client of a moving socket. Only a wildcard that the successor narrows has others. */
    private boolean successorServes(BoundSocket socket, InetSocketAddress destination) {
        return successorAddresses == null
                || UnixAddress.isUnix(socket.bound())
                || successorAddresses.getOrDefault(destination.getPort(), List.of()).stream()
                        .anyMatch(address -> InheritedSockets.includes(address, destination));
    }

    @Override
    public void copy(TransferSink successor) throws IOException {
        flows.copy(moving, successor);
    }

    @Override
    public void pause(TransferSink successor) throws IOException {
        workers.onEach(worker -> moving.forEach(socket -> socket.pause(worker)));
        // The successor would reset the clients of an address that it lacks.
        moving.stream()
                .filter(socket -> !socket.datagrams() && !successorServes(socket, socket.bound()))
                .forEach(socket -> socket.waiting().acceptBacklog());
        flows.pause(moving, successor);
    }

    @Override
    public void resume() {
        flows.resume();
        sockets.get().forEach(BoundSocket::resume);
    }

    @Override
    public void release(TransferSink successor) throws IOException {
        if (successorAddresses == null) {
            moving.forEach(socket -> socket.waiting().serveHeld());
        }
        List<TransferMessage> clients = WaitingClientTransfer.detach(moving, this::successorServes);
        moving.forEach(BoundSocket::leaveFile);
        // QUIC connections send through their sockets until they have drained.
        for (BoundSocket socket : sockets.get()) {
            if (!socket.datagrams()) {
                // A client that has its turn here from now on must not move.
                socket.address().drain();
            }
            if (!socket.quic()) {
                socket.close();
            } else if (!moving.contains(socket)) {
                socket.shut();
            }
        }
        WaitingClientTransfer.send(clients, successor);
    }

    /** QUIC connections got their datagrams through the successor, so they are lost. */
    @Override
    public void onSuccessorExit() {
        workers.onEach(worker -> worker.connections().forEach(connection -> {
            if (connection.overQuic()) {
                connection.abort();
            }
        }));
        quic.close();
    }

    void close() {
        flows.close();
    }
}
