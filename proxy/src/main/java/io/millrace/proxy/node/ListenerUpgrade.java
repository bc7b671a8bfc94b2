package io.millrace.proxy.node;

import io.millrace.proxy.net.loop.Workers;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.net.transfer.UpgradePart;
import io.millrace.proxy.traffic.listener.BoundSocket;
import io.millrace.proxy.traffic.listener.FlowTransfer;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Passes the listening sockets to a successor, with their waiting clients and UDP flows. */
@NullMarked
final class ListenerUpgrade implements UpgradePart {

    private static final TransferMessage.Kind TAKEN = new TransferMessage.Kind("listening-sockets-taken");

    private final Workers workers;
    private final Supplier<List<BoundSocket>> sockets;
    private final FlowTransfer flows;
    private final NodeQuic quic;

    /** The sockets that the successor takes. The others serve until the release. */
    private List<BoundSocket> moving = List.of();

    /** Whether it also takes their held clients. The previous release does not, so they are served here. */
    private boolean successorTakesClients;

    ListenerUpgrade(Workers workers, Supplier<List<BoundSocket>> sockets, FlowTransfer flows, NodeQuic quic) {
        this.workers = workers;
        this.sockets = sockets;
        this.flows = flows;
        this.quic = quic;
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
        predecessor.send(TransferMessage.of(TAKEN, out -> {
            out.writeInt(taken.size());
            for (BoundSocket socket : taken) {
                out.writeUTF(socket.key());
            }
            out.writeBoolean(true);
        }));
    }

    @Override
    public boolean receive(TransferMessage message) throws IOException {
        if (!message.kind().equals(TAKEN)) {
            return flows.receive(message) || WaitingClientTransfer.receive(message, sockets);
        }
        DataInputStream body = message.body();
        Set<String> taken = new HashSet<>();
        for (int left = body.readInt(); left > 0; left--) {
            taken.add(body.readUTF());
        }
        successorTakesClients = body.available() > 0 && body.readBoolean();
        moving = sockets.get().stream()
                .filter(socket -> taken.contains(socket.key()) && !socket.lostFile())
                .toList();
        return true;
    }

    @Override
    public void copy(TransferSink successor) throws IOException {
        flows.copy(moving, successor);
    }

    @Override
    public void pause(TransferSink successor) throws IOException {
        workers.onEach(worker -> moving.forEach(socket -> socket.pause(worker)));
        flows.pause(moving, successor);
    }

    @Override
    public void resume() {
        flows.resume();
        sockets.get().forEach(BoundSocket::resume);
    }

    @Override
    public void release(TransferSink successor) throws IOException {
        List<TransferMessage> clients = WaitingClientTransfer.detach(successorTakesClients ? moving : List.of());
        moving.forEach(BoundSocket::leaveFile);
        // QUIC connections send through their sockets until they have drained.
        for (BoundSocket socket : sockets.get()) {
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
}
