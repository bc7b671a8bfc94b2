package io.millrace.proxy.net.socket;

import io.millrace.healthcheck.errno.Errno;
import io.millrace.proxy.net.loop.Footprint;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.channels.NotYetConnectedException;

/** What goes out on an {@link EpollSocket}: sent at once, or kept until there is room. Threading: the socket's worker. */
final class EpollOutput {

    /*
     * Room to write is asked for (EPOLLOUT) while connecting and while bytes wait. It is not taken back at once: a socket that
     * never comes to a second event spares the call. But an event that says both "input" and "room" costs an object of Netty's,
     * so after a few of them it is.
     */
    private static final int NEEDLESS_ROOM_EVENTS = 2;

    /** The send from which on TCP_NODELAY is set: a first one never waits, and many a connection has no other. */
    private static final int SENDS_AT_ONCE = 2;

    /**
     * The write from which on it is worth to ask the kernel whether the next one will fit, 16 KiB: what does not fit waits in memory, where
     * that of small ones is not worth a system call.
     */
    private static final int LARGE_BYTES = 16 * 1024;

    private final EpollSocket socket;
    private final EpollShare share;
    private SendQueue unsent;
    private Splice splice;

    private byte needlessRoomEvents;
    private byte sends;
    private boolean wroteMuch;
    private boolean saidFull;
    private boolean awaitsSent;
    private boolean awaitsTransmitted;
    private boolean endFollows;
    private boolean ended;

    EpollOutput(EpollSocket socket, EpollShare share) {
        this.socket = socket;
        this.share = share;
    }

    /** The socket has inherited TCP_NODELAY. */
    void sendsAtOnce() {
        sends = SENDS_AT_ONCE;
    }

    /** As {@link TcpSocket#write(ByteBuf, int)}. */
    void write(ByteBuf source, int bytes) {
        write(source, bytes, endFollows);
    }

    /** With {@code moreFollows}, the kernel holds a partial packet for the next send or FIN. */
    void write(ByteBuf source, int bytes, boolean moreFollows) {
        if (ended()) {
            source.skipBytes(bytes);
            return;
        }
        int sent = 0;
        if (nothingUnsent()) {
            wroteMuch |= bytes >= LARGE_BYTES;
            sent = trySend(source, bytes, moreFollows);
            source.skipBytes(sent);
        }
        if (sent < bytes) {
            queue(source, bytes - sent);
        }
    }

    /** Returns how many bytes are done with: sent, or dropped since sending has failed. */
    private int trySend(ByteBuf source, int bytes, boolean moreFollows) {
        ByteBuf sendable = EpollShare.isSendable(source) ? source : share.copy(source, bytes);
        try {
            noteSend();
            return moreFollows ? sendBeforeMore(sendable, bytes) : share.send(descriptor(), sendable, bytes);
        } catch (IOException | NotYetConnectedException e) {
            breakOff(e);
            return bytes;
        } finally {
            if (sendable != source) {
                sendable.release();
            }
        }
    }

    private int sendBeforeMore(ByteBuf sendable, int bytes) throws IOException {
        share.vector.clear();
        share.vector.add(sendable, sendable.readerIndex(), bytes);
        return descriptor().sendBeforeEnd(share.vector);
    }

    /** Follows the write, because counting may lower the limit under which the writer was promised room. */
    void countWritten(int bytes) {
        int limitBytes = untransmittedLimitBytes();
        socket.countSent(bytes);
        wroteMuch |= untransmittedLimitBytes() < limitBytes;
    }

    void countSpliced(long bytes) {
        socket.countSent(bytes);
    }

    /** To be called before a send: sees to it that no small one waits until the peer has confirmed those before (TCP_NODELAY). */
    void noteSend() throws IOException {
        if (sends < SENDS_AT_ONCE && ++sends == SENDS_AT_ONCE) {
            descriptor().calls().setTcpNoDelay(true);
        }
    }

    /** As {@link TcpSocket#write(ByteBuf, ByteBuf, int)}. */
    void write(ByteBuf head, ByteBuf source, int bytes) {
        int headBytes = head.readableBytes();
        boolean atOnce = headBytes > 0 && bytes > 0 && nothingUnsent() && !ended();
        if (atOnce && EpollShare.isSendable(head) && EpollShare.isSendable(source)) {
            writeBoth(head, headBytes, source, bytes);
        } else {
            write(head, headBytes);
            write(source, bytes);
        }
    }

    private void writeBoth(ByteBuf head, int headBytes, ByteBuf source, int bytes) {
        int sent;
        try {
            share.vector.clear();
            share.vector.add(head, head.readerIndex(), headBytes);
            share.vector.add(source, source.readerIndex(), bytes);
            wroteMuch |= headBytes + bytes >= LARGE_BYTES;
            noteSend();
            sent = endFollows
                    ? descriptor().sendBeforeEnd(share.vector)
                    : (int) descriptor().writevAddresses(share.vector.memoryAddress(0), share.vector.count());
        } catch (IOException e) {
            breakOff(e);
            sent = headBytes + bytes;
        }
        int ofHead = Math.min(sent, headBytes);
        head.skipBytes(ofHead);
        source.skipBytes(sent - ofHead);
        if (ofHead < headBytes) {
            queue(head, headBytes - ofHead);
        }
        if (sent < headBytes + bytes) {
            queue(source, bytes - (sent - ofHead));
        }
    }

    private void queue(ByteBuf source, int bytes) {
        if (unsent == null) {
            unsent = new SendQueue(share.worker.allocator());
        }
        boolean first = unsent.bytes() == 0;
        try {
            unsent.add(source, bytes);
        } catch (OutOfMemoryError e) {
            source.skipBytes(source.readableBytes());
            breakOffForWantOfMemory(e);
            return;
        }
        if (first) {
            awaitRoom();
        }
    }

    private boolean nothingUnsent() {
        return unsent == null || unsent.bytes() == 0;
    }

    // ---- sendfile -------------------------------------------------------------------------------------------------

    /** As {@link TcpSocket#sendFile}. */
    int sendFile(SendableFile file, long position, int bytes) {
        if (ended()) {
            return refuseFile();
        }
        try {
            int sent = nothingUnsent() ? descriptor().sendFile(file, position, bytes) : 0;
            if (sent >= 0 && sent < bytes) {
                becomeFull();
            }
            return sent;
        } catch (IOException e) {
            breakOff(e);
            return switch (Errno.of(e)) {
                case EPIPE, ECONNRESET, ETIMEDOUT, EHOSTUNREACH, ENETUNREACH -> refuseFile();
                default -> -1;
            };
        }
    }

    /** The peer is gone, which is not the file's fault. The sender waits until the handler learns of it. */
    private int refuseFile() {
        saidFull = true;
        return 0;
    }

    /** As {@link TcpSocket#awaitTransmitted}. */
    void awaitTransmitted() {
        if (!ended()) {
            setAwaitsTransmitted(true);
            becomeFull();
        }
    }

    private void setAwaitsTransmitted(boolean awaits) {
        awaitsTransmitted = awaits;
        try {
            descriptor()
                    .calls()
                    .setIntOpt(
                            TcpCounts.LEVEL_TCP,
                            KernelBuffers.TCP_NOTSENT_LOWAT,
                            awaits ? 1 : socket.untransmittedLimitBytes());
        } catch (IOException ignored) {
            // Without the option, room is reported as usual, which is only earlier.
        }
    }

    private void becomeFull() {
        saidFull = true;
        needlessRoomEvents = 0;
        socket.askForRoomAnew();
    }

    // ---- room -----------------------------------------------------------------------------------------------------

    /** As {@link TcpSocket#writable}. */
    boolean writable() {
        saidFull |= !nothingUnsent() || fullAfterMuch();
        return !saidFull;
    }

    /** Whether the kernel has no room for as much again as it has just taken; then it is to tell when it has. */
    private boolean fullAfterMuch() {
        if (!wroteMuch || saidFull || ended()) {
            return false;
        }
        wroteMuch = false;
        if (share.hasRoom(descriptor(), socket.untransmittedLimitBytes())) {
            return false;
        }
        needlessRoomEvents = 0;
        socket.askForRoomAnew();
        return true;
    }

    /** As {@link TcpSocket#unsentBytes}. */
    long unsentBytes() {
        return (unsent == null ? 0 : unsent.bytes()) + pipedBytes();
    }

    long pipedBytes() {
        return splice == null ? 0 : splice.waiting();
    }

    void measure(Footprint footprint) {
        if (!nothingUnsent()) {
            unsent.measure(footprint);
        }
    }

    /** As {@link TcpSocket#awaitSent}. */
    void awaitSent() {
        if (ended()) {
            return;
        }
        if (nothingUnsent()) {
            socket.handler().onSent();
        } else {
            awaitsSent = true;
        }
    }

    /** Asks for an event as soon as there is room to send. */
    void awaitRoom() {
        needlessRoomEvents = 0;
        socket.askForRoom(true);
    }

    /**
     * There is room.
     *
     * @param peerEnds whether the peer ends the connection, after which few events come
     */
    void onRoom(boolean peerEnds) {
        if (nothingUnsent() && splice == null && !saidFull) {
            if (!peerEnds && ++needlessRoomEvents == NEEDLESS_ROOM_EVENTS) {
                socket.askForRoom(false);
            }
            return;
        }
        if (!nothingUnsent()) {
            sendUnsent();
        } else if (saidFull) {
            tellRoom();
        }
        if (splice != null && nothingUnsent()) {
            splice.move();
        }
    }

    private void sendUnsent() {
        try {
            noteSend();
            unsent.sendOn(descriptor(), share.vector);
        } catch (IOException e) {
            breakOff(e);
            return;
        }
        if (saidFull && nothingUnsent()) {
            tellRoom();
        }
        if (awaitsSent && nothingUnsent() && !ended()) {
            awaitsSent = false;
            socket.handler().onSent();
        }
    }

    private void tellRoom() {
        saidFull = false;
        if (awaitsTransmitted) {
            setAwaitsTransmitted(false);
        }
        socket.handler().onWritable();
    }

    // ---- the end --------------------------------------------------------------------------------------------------

    boolean ended() {
        return ended || !socket.open();
    }

    /** As {@link TcpSocket#endFollows}. */
    void endFollows() {
        endFollows = true;
    }

    /** As {@link TcpSocket#endOutput}. */
    void end() {
        if (ended()) {
            return;
        }
        ended = true;
        descriptor().endOutput();
    }

    /**
     * Writing has failed. When the reason is a reset, this has taken it from the kernel, and the input will seem to end in
     * peace; EPIPE alone comes after a true end.
     */
    void breakOff(Exception cause) {
        if (ended()) {
            return;
        }
        ended = true;
        if (Errno.of(cause) != Errno.EPIPE) {
            socket.breakInput(cause);
        }
        dropUnsent();
        socket.later(EpollSocket.OUTPUT_FAILED);
    }

    /** A part of the stream is missing from here on: the peer must see that, so the end of it will be a reset. */
    private void breakOffForWantOfMemory(OutOfMemoryError cause) {
        socket.endWithReset();
        breakOff(new IOException("no memory for what waits to be sent", cause));
    }

    /** Forgets what waits, as when the socket is closed. */
    void dropUnsent() {
        saidFull = false;
        if (unsent != null) {
            unsent.dropAll();
        }
        if (splice != null) {
            splice.sinkGone();
        }
    }

    /** Removes and returns what waits in memory. What waits in a pipe goes back to the source of the splice. */
    byte[] takeUnsent() {
        byte[] bytes = unsent == null ? new byte[0] : unsent.copy();
        dropUnsent();
        return bytes;
    }

    // ---- the sink of a splice -------------------------------------------------------------------------------------

    boolean maySplice() {
        return splice == null && !ended();
    }

    void splice(Splice begun) {
        splice = begun;
    }

    SocketDescriptor descriptor() {
        return socket.descriptor();
    }

    int untransmittedLimitBytes() {
        return socket.untransmittedLimitBytes();
    }

    void spliceOver() {
        splice = null;
    }
}
