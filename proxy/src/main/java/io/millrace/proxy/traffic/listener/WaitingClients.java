package io.millrace.proxy.traffic.listener;

import io.millrace.proxy.net.socket.Descriptors;
import io.millrace.proxy.net.socket.DetachedSocket;
import io.millrace.proxy.net.socket.Sockets;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The clients that wait at the acceptors of one {@link BoundSocket}. Threading: any thread but a worker. */
@NullMarked
public final class WaitingClients {

    private final List<Door> doors;

    WaitingClients(List<Door> doors) {
        this.doors = doors;
    }

    void drain(boolean covered, int mostEntitled) {
        onAcceptors(acceptor -> acceptor.drain(covered, mostEntitled));
    }

    boolean drained() {
        return acceptors().allMatch(Acceptor::drained);
    }

    boolean anyHeld() {
        return acceptors().anyMatch(Acceptor::waiting);
    }

    /** Makes paused acceptors hold the clients of their backlogs too, with half of the free file descriptors at most. */
    public void acceptBacklog() {
        // Lazy, because kernels before 6.2 list all file descriptors to count them, and a range has thousands of
        // sockets.
        onAcceptors(acceptor -> acceptor.acceptBacklog(() -> Descriptors.free(Descriptors.limit()) / 2 / doors.size()));
    }

    /** Serves the held clients now, even above the limit. */
    public void serveHeld() {
        onAcceptors(Acceptor::serveHeld);
    }

    /** Takes away the held clients of these destinations. The caller owns their file descriptors. */
    public List<DetachedSocket> detach(Predicate<InetSocketAddress> destinations) {
        List<DetachedSocket> clients = new ArrayList<>();
        onAcceptors(acceptor -> acceptor.takeHeld(destinations).forEach(client -> clients.add(client.detach())));
        return clients;
    }

    /** Takes a client that a predecessor's acceptor has held. */
    public void adopt(DetachedSocket client) {
        Acceptor first = acceptors().findFirst().orElseThrow();
        first.worker()
                .submit(() -> first.onAccepted(Sockets.adopt(first.worker(), client)))
                .syncUninterruptibly();
    }

    private Stream<Acceptor> acceptors() {
        return doors.stream().filter(Acceptor.class::isInstance).map(Acceptor.class::cast);
    }

    private void onAcceptors(Consumer<Acceptor> action) {
        acceptors()
                .forEach(each -> each.worker().submit(() -> action.accept(each)).syncUninterruptibly());
    }
}
