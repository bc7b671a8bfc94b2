package io.millrace.proxy.net.socket;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.net.loop.PollRounds;
import io.millrace.proxy.net.loop.RawHandle;
import io.millrace.proxy.net.loop.Worker;
import io.netty.channel.ChannelException;
import io.netty.channel.IoEvent;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.epoll.LinuxSocket;
import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.util.concurrent.RejectedExecutionException;

/** A listening socket that is its descriptor, in the epoll set of its worker's loop. */
final class EpollListeningSocket extends ListeningSocket implements RawHandle {

    /*
     * Level triggered: what is not accepted is told again. One connection is accepted for each event, and no call made that
     * finds nothing, until events in successive rounds show that more are waiting; then twice as many each time.
     */
    private static final int MOST_AT_ONCE = 64;

    private static final EpollIoOps NOTHING = EpollIoOps.EPOLLERR.with(EpollIoOps.EPOLLET);

    private final Worker worker;
    private final LinuxSocket descriptor;
    private final AcceptListener listener;
    private final InetSocketAddress address;
    private final int backlog;
    private final boolean ipv6;

    /** Whether the descriptor belongs to a {@link SocketFile}, and is shared with the other workers. */
    private final boolean unix;

    private EpollShare share;
    private IoRegistration registration;
    private boolean accepting;
    private boolean closed;
    private int atOnce = 1;
    private long lastRound;

    private EpollListeningSocket(
            Worker worker,
            LinuxSocket descriptor,
            AcceptListener listener,
            InetSocketAddress address,
            int backlog,
            boolean ipv6) {
        this.worker = worker;
        this.descriptor = descriptor;
        this.backlog = backlog;
        this.listener = listener;
        this.address = address;
        this.ipv6 = ipv6;
        this.unix = UnixAddress.isUnix(address);
    }

    /** As {@link Sockets#bind}. What is set on the listening socket holds for those it accepts. */
    static ListeningSocket bind(Worker worker, InetSocketAddress address, int backlog, AcceptListener listener)
            throws IOException {
        boolean ipv6 = address.getAddress() instanceof Inet6Address;
        LinuxSocket descriptor = newSocket(ipv6);
        try {
            descriptor.setReuseAddress(true);
            descriptor.setReusePort(true);
            descriptor.setTcpNoDelay(true);
            FreeBind.allow(descriptor);
            descriptor.bind(address);
            descriptor.listen(backlog);
            return new EpollListeningSocket(worker, descriptor, listener, descriptor.localAddress(), backlog, ipv6);
        } catch (IOException | RuntimeException e) {
            descriptor.close();
            throw e;
        }
    }

    /** As {@link Sockets#share}. */
    static ListeningSocket share(Worker worker, SocketFile file, int backlog, AcceptListener listener) {
        return new EpollListeningSocket(worker, file.socket(), listener, file.address(), backlog, false);
    }

    /** As {@link Sockets#adopt}. */
    static ListeningSocket adopt(Worker worker, int number, int backlog, AcceptListener listener) {
        LinuxSocket descriptor = LinuxSocket.newSocket(number);
        InetSocketAddress address = descriptor.localAddress();
        boolean ipv6 = address.getAddress() instanceof Inet6Address;
        return new EpollListeningSocket(worker, descriptor, listener, address, backlog, ipv6);
    }

    @Override
    public int descriptor() {
        return descriptor.intValue();
    }

    private static LinuxSocket newSocket(boolean ipv6) throws IOException {
        try {
            return LinuxSocket.newSocketStream(ipv6);
        } catch (ChannelException e) {
            throw new IOException(e);
        }
    }

    @Override
    public InetSocketAddress address() {
        return address;
    }

    @Override
    public int queued(int otherwise) {
        try {
            return unix ? otherwise : SocketInfo.of(worker).backlog(descriptor);
        } catch (IOException e) {
            return otherwise;
        }
    }

    @Override
    public void keepAlive(TcpKeepalive keepalive) {
        if (!unix) {
            KeepaliveOptions.set(descriptor, keepalive);
        }
    }

    @Override
    public void accepting(boolean wanted) {
        assert worker.loop().inEventLoop();
        if (accepting == wanted || closed) {
            return;
        }
        accepting = wanted;
        if (registration == null) {
            register();
        }
        registration.submit(wanted ? EpollIoOps.EPOLLIN : NOTHING);
    }

    private void register() {
        try {
            share = EpollShare.of(worker);
            registration = share.register(this);
        } catch (IOException e) {
            throw new IllegalStateException("cannot accept on " + address, e);
        }
    }

    @Override
    public void registeredIn(PollRounds rounds) {
        share.rounds = rounds;
    }

    @Override
    public FileDescriptor fd() {
        return descriptor;
    }

    @Override
    public void handle(IoRegistration ignored, IoEvent event) {
        long round = share.rounds.current();
        atOnce = round == lastRound + 1 ? Math.min(2 * atOnce, MOST_AT_ONCE) : 1;
        lastRound = round;
        for (int accepted = 0; accepted < atOnce && accepting; accepted++) {
            if (!accept()) {
                atOnce = 1;
            }
        }
    }

    /** Whether there was a connection. */
    private boolean accept() {
        int accepted;
        try {
            accepted = descriptor.accept(share.acceptedFrom);
        } catch (IOException e) {
            if (endsOneConnectionOnly(e)) {
                return true;
            }
            listener.onAcceptFailed(e);
            return false;
        }
        if (accepted < 0) {
            return false;
        }
        SocketDescriptor client = SocketDescriptor.accepted(share, accepted, ipv6);
        EpollSocket socket = unix ? EpollSocket.acceptedUnix(share, client) : EpollSocket.accepted(share, client);
        try {
            listener.onAccepted(socket);
        } catch (RuntimeException | Error e) {
            socket.close();
            listener.onAcceptFailed(e);
        }
        return true;
    }

    @Override
    public void close() {
        if (worker.loop().inEventLoop()) {
            acceptWaiting();
            closeNow();
            return;
        }
        try {
            worker.submit(() -> {
                        acceptWaiting();
                        closeNow();
                    })
                    .syncUninterruptibly();
        } catch (RejectedExecutionException loopHasEnded) {
            closeNow();
        }
    }

    /* Who waits in the backlog has been told that it is connected, and may have asked for something: the kernel would reset it. */
    private void acceptWaiting() {
        if (accepting) {
            acceptBacklog(backlog);
        }
    }

    @Override
    public void acceptBacklog(int limit) {
        int most = Math.min(limit, backlog);
        while (registration != null && !closed && most > 0 && accept()) {
            most--;
        }
    }

    private void closeNow() {
        closed = true;
        accepting = false;
        // First: while another process holds the socket, epoll would keep reporting the closed number.
        if (registration != null) {
            registration.cancel();
        }
        try {
            if (!unix) {
                descriptor.close();
            }
        } catch (IOException ignored) {
            // The descriptor is gone whatever close reports.
        }
    }
}
