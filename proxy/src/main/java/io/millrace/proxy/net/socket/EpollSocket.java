package io.millrace.proxy.net.socket;

import io.millrace.healthcheck.probe.UnixAddress;
import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.PollRounds;
import io.millrace.proxy.net.loop.RawHandle;
import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelException;
import io.netty.channel.IoEvent;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoEvent;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.epoll.Native;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.NativeInetAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A socket that is its descriptor, in the epoll set of its worker's loop.
 *
 * <p>Threading: its worker. Why: a relayed message is one receive, one send and no allocation, where a channel, its pipeline
 * and its write queue cost more than both system calls together.
 */
final class EpollSocket extends TcpSocket implements RawHandle, Runnable {

    /*
     *   epoll ──handle──┬─ connecting: to the listener of the connect
     *                   ├─ room: EpollOutput ── sends what waited, moves the splice that ends here
     *                   └─ input: EpollInput ── reads, moves the splice that begins here
     *
     * Edge triggered. What must not be told within a method of this socket is noted in `news` and told after the
     * events, by this object.
     */
    private static final Logger LOG = LoggerFactory.getLogger(EpollSocket.class);

    static final int HUNG_UP = 0x10;
    private static final int ENDING = Native.EPOLLRDHUP | Native.EPOLLERR | HUNG_UP;

    private static final EpollIoOps END = EpollIoOps.valueOf(Native.EPOLLRDHUP | Native.EPOLLET);
    private static final EpollIoOps END_AND_ROOM = END.with(EpollIoOps.EPOLLOUT);
    private static final EpollIoOps INPUT =
            EpollIoOps.valueOf(Native.EPOLLIN | Native.EPOLLRDHUP | EpollInput.URGENT_DATA | Native.EPOLLET);
    private static final EpollIoOps INPUT_AND_ROOM = INPUT.with(EpollIoOps.EPOLLOUT);

    static final int TAKE_IN = 1;
    static final int OUTPUT_FAILED = 2;
    private static final int CLOSED = 4;
    /** The heap of a socket with its input, output, addresses and registration. */
    private static final int OBJECT_BYTES = 512;

    /** A socket with more to send moves later, so that its message stays small. */
    private static final int MAX_MOVED_BYTES = 1 << 20;

    private final EpollShare share;
    private final SocketDescriptor descriptor;
    private final EpollInput input;
    private final EpollOutput output;
    private IoRegistration registration;
    private InetSocketAddress remote;
    private InetSocketAddress local;
    private byte[] acceptedFrom;
    private ConnectListener connecting;
    private long firstRound;
    private long lastEventNanos;

    private byte news;
    private boolean open = true;
    private boolean begun;
    private boolean failed;
    private boolean roomAsked;
    private boolean inputAsked = true;
    private boolean adopted;
    private boolean unix;

    private EpollSocket(EpollShare share, SocketDescriptor descriptor) {
        this.share = share;
        this.descriptor = descriptor;
        this.input = new EpollInput(this, share);
        this.output = new EpollOutput(this, share);
    }

    /** Takes over a descriptor that was just accepted, and has inherited TCP_NODELAY. */
    static EpollSocket accepted(EpollShare share, SocketDescriptor descriptor) {
        EpollSocket socket = new EpollSocket(share, descriptor);
        socket.output.sendsAtOnce();
        byte[] from = new byte[share.acceptedFrom[0]];
        System.arraycopy(share.acceptedFrom, 1, from, 0, from.length);
        socket.acceptedFrom = from;
        return socket;
    }

    /** Takes over a descriptor that a Unix socket has just accepted. */
    static EpollSocket acceptedUnix(EpollShare share, SocketDescriptor descriptor) {
        EpollSocket socket = new EpollSocket(share, descriptor);
        socket.remote = SocketFile.PEER;
        socket.markUnix();
        return socket;
    }

    /** A Unix socket refuses the options of TCP, and a send that names an address. */
    private void markUnix() {
        unix = true;
        local = SocketFile.PEER;
        output.sendsAtOnce();
    }

    /** As {@link Sockets#adopt}. */
    static EpollSocket adopted(EpollShare share, DetachedSocket detached) {
        EpollSocket socket = new EpollSocket(share, SocketDescriptor.adopted(detached.descriptor()));
        socket.remote = detached.remote();
        socket.adopted = true;
        if (socket.remote.getPort() == 0 && socket.descriptor.isUnix()) {
            socket.markUnix();
        }
        return socket;
    }

    /** As {@link Sockets#connect}. */
    static TcpSocket connect(
            Worker worker,
            InetSocketAddress address,
            int bufferBytes,
            SocketBinding binding,
            SocketAccount account,
            ConnectListener listener) {
        EpollSocket socket;
        try {
            EpollShare share = EpollShare.of(worker);
            if (UnixAddress.isUnix(address)) {
                socket = new EpollSocket(share, SocketDescriptor.openUnix(share));
                socket.markUnix();
            } else {
                boolean ipv6 = address.getAddress() instanceof Inet6Address;
                socket = new EpollSocket(share, SocketDescriptor.open(share, ipv6));
            }
        } catch (ChannelException e) {
            listener.onConnectFailed(e);
            return null;
        }
        socket.bound(bufferBytes);
        socket.account(account);
        socket.connect(address, binding, listener);
        return socket;
    }

    private void connect(InetSocketAddress address, SocketBinding binding, ConnectListener listener) {
        remote = address;
        connecting = listener;
        try {
            if (binding != null) {
                binding.apply(descriptor.calls());
            }
            descriptor.calls().connect(unix ? new DomainSocketAddress(UnixAddress.path(address)) : address);
            register(INPUT_AND_ROOM);
        } catch (IOException e) {
            connecting = null;
            close();
            listener.onConnectFailed(e);
        }
    }

    @Override
    public void bound(int bufferBytes) {
        input.bound(bufferBytes);
    }

    @Override
    public boolean begin(boolean startReading) {
        try {
            input.wanted(startReading);
            register(INPUT);
            begun = true;
            return true;
        } catch (IOException e) {
            share.tellNotRegistered(e);
            close();
            return false;
        }
    }

    private void register(EpollIoOps wanted) throws IOException {
        registration = share.register(this);
        try {
            registration.submit(wanted);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        roomAsked = wanted == INPUT_AND_ROOM;
    }

    @Override
    public void registeredIn(PollRounds rounds) {
        share.rounds = rounds;
        firstRound = rounds.current();
    }

    @Override
    public FileDescriptor fd() {
        return descriptor;
    }

    SocketDescriptor descriptor() {
        return descriptor;
    }

    @Override
    public void measure(Footprint footprint) {
        footprint.add(OBJECT_BYTES);
        output.measure(footprint);
        measureKernelBuffers(footprint, input.ready());
        measureBacklog(footprint);
    }

    @Override
    KernelBuffers newKernelBuffersOrNull() {
        return unix ? null : new KernelBuffers(share.worker, this, descriptor.calls());
    }

    @Override
    long pipedBytes() {
        return output.pipedBytes();
    }

    @Override
    public void keepAlive(TcpKeepalive keepalive) {
        if (open && !unix) {
            KeepaliveOptions.set(descriptor.calls(), keepalive);
        }
    }

    @Override
    public TcpCounts counts() {
        return open && !unix ? share.counts(descriptor) : TcpCounts.UNKNOWN;
    }

    @Override
    public InetSocketAddress remoteAddress() {
        if (remote == null) {
            remote = NativeInetAddress.address(acceptedFrom, 0, acceptedFrom.length);
        }
        return remote;
    }

    @Override
    public InetSocketAddress localAddress() {
        if (local == null && open) {
            local = descriptor.calls().localAddress();
        }
        return local;
    }

    /** As {@link Sockets#acceptedAt}. */
    InetSocketAddress acceptedAt() {
        return unix
                ? UnixAddress.of(descriptor.calls().localDomainSocketAddress().path())
                : localAddress();
    }

    // ---- events ---------------------------------------------------------------------------------------------------

    @Override
    public void handle(IoRegistration ignored, IoEvent event) {
        int ready = ((EpollIoEvent) event).ops().value();
        if (share.worker.batchesEvents()) {
            lastEventNanos = share.rounds.countEvent(lastEventNanos);
        }
        try {
            if ((ready & ~Native.EPOLLOUT) != 0) {
                input.announced(ready, inFirstRound());
            }
            if (connecting != null) {
                onConnectEvent(ready);
                return;
            }
            if ((ready & Native.EPOLLOUT) != 0) {
                output.onRoom((ready & ENDING) != 0);
            }
            input.takeInUnlessNextRound();
        } catch (RuntimeException | Error e) {
            onFault(e);
        }
    }

    /** Goes on with what could not be done, or told, at the time. */
    @Override
    public void run() {
        int due = news;
        news = 0;
        try {
            if ((due & CLOSED) != 0) {
                handler().onClosed();
                return;
            }
            if ((due & OUTPUT_FAILED) != 0 && open) {
                handler().onOutputFailed();
            }
            if ((due & TAKE_IN) != 0) {
                input.takeIn();
            }
        } catch (RuntimeException | Error e) {
            onFault(e);
        }
    }

    /** Has {@link #run} tell {@code what} in a later turn. */
    void later(int what) {
        if (news == 0) {
            share.rounds.runSoon(this);
        }
        news |= (byte) what;
    }

    /** Whether events may be those of an older socket with this descriptor. */
    private boolean inFirstRound() {
        return share.rounds.current() == firstRound;
    }

    private void onConnectEvent(int ready) {
        if (inFirstRound()) {
            return;
        }
        ConnectListener listener = connecting;
        try {
            boolean connected = (ready & (Native.EPOLLOUT | Native.EPOLLERR | HUNG_UP)) == Native.EPOLLOUT;
            if (!connected && !descriptor.calls().finishConnect()) {
                return;
            }
            connecting = null;
            EphemeralPorts.refuseSelfConnect(descriptor.calls(), remote);
        } catch (IOException e) {
            connecting = null;
            close();
            listener.onConnectFailed(e);
            return;
        }
        begun = true;
        listener.onConnected(this);
    }

    @Override
    public void onRound() {
        try {
            input.onRound();
        } catch (RuntimeException | Error e) {
            onFault(e);
        }
    }

    /** Asks for an event as soon as there is room to send, or spares the kernel to tell. */
    void askForRoom(boolean wanted) {
        if (roomAsked != wanted) {
            roomAsked = wanted;
            submitInterest();
        }
    }

    /** As {@link #askForRoom}, where the kernel may have said so before and would not again. */
    void askForRoomAnew() {
        roomAsked = true;
        submitInterest();
    }

    /** Turns the events for new input on or off. When they are turned on, the kernel reports what has come meanwhile. */
    void askForInput(boolean wanted) {
        if (inputAsked != wanted) {
            inputAsked = wanted;
            submitInterest();
        }
    }

    private void submitInterest() {
        if (inputAsked) {
            registration.submit(roomAsked ? INPUT_AND_ROOM : INPUT);
        } else {
            registration.submit(roomAsked ? END_AND_ROOM : END);
        }
    }

    // ---- input and output -----------------------------------------------------------------------------------------

    @Override
    public void reading(boolean wanted) {
        input.wanted(wanted);
        input.takeInSoon();
    }

    @Override
    public boolean reading() {
        return input.wanted();
    }

    @Override
    public boolean moreMayFollow() {
        return input.moreMayFollow();
    }

    @Override
    public boolean inputEndFollows() {
        return input.endFollows();
    }

    /** Reading will fail as soon as what came before is read. */
    void breakInput(Exception cause) {
        input.breakOff(cause);
    }

    @Override
    public void write(ByteBuf source, int bytes) {
        output.write(source, bytes);
        output.countWritten(bytes);
    }

    @Override
    public void write(ByteBuf head, ByteBuf source, int bytes) {
        int total = head.readableBytes() + bytes;
        output.write(head, source, bytes);
        output.countWritten(total);
    }

    @Override
    public void flush() {
        // What could leave has left when it was written.
    }

    @Override
    public boolean writable() {
        return output.writable();
    }

    @Override
    public long unsentBytes() {
        return output.unsentBytes();
    }

    @Override
    public void awaitSent() {
        output.awaitSent();
    }

    @Override
    public void endFollows() {
        if (!unix) {
            output.endFollows();
        }
    }

    @Override
    public void endOutput() {
        output.end();
    }

    @Override
    public boolean outputEnded() {
        return output.ended();
    }

    @Override
    public boolean canSplice(TcpSocket sink) {
        return sink instanceof EpollSocket other && other.output.maySplice() && input.maySplice();
    }

    @Override
    public void splice(TcpSocket sink, long maxBytes) {
        if (canSplice(sink)) {
            EpollOutput other = ((EpollSocket) sink).output;
            Splice splice = new Splice(input, other, maxBytes);
            other.splice(splice);
            input.splice(splice);
        }
    }

    @Override
    public boolean splicing() {
        return input.splicing();
    }

    @Override
    public boolean canSendFile() {
        return !unix;
    }

    @Override
    public void writeBeforeFile(ByteBuf head) {
        int bytes = head.readableBytes();
        output.write(head, bytes, true);
        output.countWritten(bytes);
    }

    @Override
    public int sendFile(SendableFile file, long position, int bytes) {
        int sent = output.sendFile(file, position, bytes);
        countSent(Math.max(0, sent));
        return sent;
    }

    @Override
    public void awaitTransmitted() {
        output.awaitTransmitted();
    }

    // ---- upgrade --------------------------------------------------------------------------------------------------

    @Override
    public boolean movable() {
        return begun && healthy() && (news & OUTPUT_FAILED) == 0 && input.intact() && unsentBytes() <= MAX_MOVED_BYTES;
    }

    @Override
    public DetachedSocket detach() {
        byte[] unread = input.takeSpliced();
        byte[] unsent = output.takeUnsent();
        open = false;
        countNoMore();
        if (registration != null) {
            registration.cancel();
        }
        return new DetachedSocket(descriptor.intValue(), remoteAddress(), unsent, unread);
    }

    // ---- ends -----------------------------------------------------------------------------------------------------

    @Override
    public boolean open() {
        return open;
    }

    /** Whether it is open, and no failure was told. */
    boolean healthy() {
        return open && !failed;
    }

    /** The program's own fault, in a call of the handler. */
    void onFault(Throwable fault) {
        try {
            fail(fault);
        } catch (RuntimeException | Error again) {
            LOG.error("a connection is closed after a second internal error", again);
            close();
        }
    }

    /** Tells that the connection has failed, once. */
    void fail(Throwable cause) {
        if (open && !failed && handler() != null) {
            failed = true;
            input.stop();
            handler().onFailed(cause);
        } else {
            LOG.error("a connection is closed after a second internal error", cause);
            close();
        }
    }

    @Override
    public void close() {
        if (!open) {
            return;
        }
        open = false;
        countNoMore();
        connecting = null;
        output.dropUnsent();
        input.close();
        if ((adopted || share.worker.startsChild()) && registration != null) {
            // While another process has a copy, epoll would report this socket's events for the next one with its
            // number.
            registration.cancel();
        }
        closeDescriptor();
        if (registration != null) {
            registration.cancel();
        }
        if (begun && handler() != null) {
            later(CLOSED);
        }
    }

    private void closeDescriptor() {
        try {
            descriptor.close();
        } catch (IOException ignored) {
            // The descriptor is gone whatever close reports, and nothing that it could still say is waited for.
        }
    }

    @Override
    public void reset() {
        if (open) {
            endWithReset();
            close();
        }
    }

    /** Lets the peer see a reset as soon as the socket is closed. */
    void endWithReset() {
        try {
            descriptor.calls().setSoLinger(0);
        } catch (IOException ignored) {
            // Only a connection that has ended already refuses.
        }
    }
}
