package io.millrace.proxy.node;

import io.millrace.proxy.control.StateMessage;
import io.millrace.proxy.net.socket.DetachedSocket;
import io.millrace.proxy.net.transfer.TransferMessage;
import io.millrace.proxy.net.transfer.TransferSink;
import io.millrace.proxy.traffic.listener.BoundSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.NullMarked;

/**
 * Passes the clients that acceptors hold to the successor of an upgrade. They then get its rules, as those in the
 * backlog do. Threading: as {@link io.millrace.proxy.net.transfer.UpgradePart}.
 */
@NullMarked
final class WaitingClientTransfer {

    /** It comes with the client's descriptor. {@code socket} is the key of the listening socket. */
    record Client(String socket, String host, int port) {}

    private static final StateMessage<Client> CLIENT = new StateMessage<>("waiting-client/1", Client.class);

    private WaitingClientTransfer() {}

    /** Takes the clients from sockets that have paused. Follow it with {@link #send}. */
    static List<TransferMessage> detach(List<BoundSocket> moving, BiPredicate<BoundSocket, InetSocketAddress> leaves) {
        List<TransferMessage> messages = new ArrayList<>();
        for (BoundSocket socket : moving) {
            for (DetachedSocket held : socket.waiting().detach(destination -> leaves.test(socket, destination))) {
                InetSocketAddress from = held.remote();
                Client client = new Client(socket.key(), from.getAddress().getHostAddress(), from.getPort());
                messages.add(CLIENT.of(client, List.of(held.descriptor())));
            }
        }
        return messages;
    }

    static void send(List<TransferMessage> clients, TransferSink successor) throws IOException {
        try {
            for (TransferMessage client : clients) {
                successor.send(client);
            }
        } finally {
            clients.forEach(TransferMessage::discard);
        }
    }

    static boolean receive(TransferMessage message, Map<String, BoundSocket> byKey) {
        return CLIENT.receive(message, client -> adopt(client, message, byKey));
    }

    private static void adopt(Client client, TransferMessage message, Map<String, BoundSocket> byKey) {
        InetSocketAddress from = new InetSocketAddress(InetAddress.ofLiteral(client.host()), client.port());
        Optional.ofNullable(byKey.get(client.socket()))
                .ifPresent(socket -> socket.waiting()
                        .adopt(new DetachedSocket(
                                message.takeDescriptors().getFirst(), from, new byte[0], new byte[0])));
    }
}
