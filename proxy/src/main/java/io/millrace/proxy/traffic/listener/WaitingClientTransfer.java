package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.socket.DetachedSocket;
import io.millrace.proxy.net.transfer.InheritedSockets;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import java.io.DataInput;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Passes the clients that acceptors hold to the successor of an upgrade. They then get its rules, as those in the
 * backlog do. Threading: as {@link io.millrace.proxy.net.transfer.UpgradePart}.
 */
@NullMarked
public final class WaitingClientTransfer {

    /** A successor that does not send this would close the clients, so they are served here. */
    private static final TransferMessage.Kind WANTED = new TransferMessage.Kind("waiting-clients-wanted");

    /** The key of the listening socket and the client's address, with the client's descriptor. */
    private static final TransferMessage.Kind CLIENT = new TransferMessage.Kind("waiting-client");

    private boolean wanted;

    /** An upgrade begins. */
    public void reset() {
        wanted = false;
    }

    public void reply(TransferSink predecessor) throws IOException {
        predecessor.send(TransferMessage.of(WANTED));
    }

    /** Takes the clients from sockets that have paused. Follow it with {@link #send}. */
    public List<TransferMessage> detach(List<BoundSocket> moving) {
        List<TransferMessage> messages = new ArrayList<>();
        for (BoundSocket socket : wanted ? moving : List.<BoundSocket>of()) {
            for (DetachedSocket client : socket.detachWaiting()) {
                messages.add(TransferMessage.of(CLIENT, List.of(client.descriptor()), out -> {
                    out.writeUTF(socket.key());
                    InheritedSockets.writeAddress(out, client.remote());
                }));
            }
        }
        return messages;
    }

    public void send(List<TransferMessage> clients, TransferSink successor) throws IOException {
        try {
            for (TransferMessage client : clients) {
                successor.send(client);
            }
        } finally {
            clients.forEach(TransferMessage::discard);
        }
    }

    public boolean receive(TransferMessage message, Supplier<List<BoundSocket>> sockets) throws IOException {
        if (message.kind().equals(CLIENT)) {
            DataInput body = message.body();
            String key = body.readUTF();
            InetSocketAddress remote = InheritedSockets.readAddress(body);
            sockets.get().stream()
                    .filter(socket -> socket.key().equals(key))
                    .findFirst()
                    .ifPresent(socket -> socket.adoptWaiting(new DetachedSocket(
                            message.takeDescriptors().getFirst(), remote, new byte[0], new byte[0])));
            return true;
        }
        wanted |= message.kind().equals(WANTED);
        return message.kind().equals(WANTED);
    }
}
