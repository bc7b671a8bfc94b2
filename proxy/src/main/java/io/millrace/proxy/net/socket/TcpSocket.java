package io.millrace.proxy.net.socket;

import io.millrace.proxy.config.TcpKeepalive;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.netty.buffer.ByteBuf;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.LongAdder;

/**
 * One TCP connection on one worker.
 *
 * <p>Threading: that worker. Limits: see {@link #bound}. Errors: no method throws for what the network does; it is told to the
 * {@link SocketHandler}, in a later turn unless the method says otherwise.
 */
public abstract class TcpSocket implements Carrier {

    /*
     *   accepted ──begin──┐
     *                     ├──> OPEN (reading or paused) ──close, reset──> CLOSED ──> onClosed
     *   connected ────────┘     │ input ends: onInputEnd, onFailed
     *                           │ output ends: endOutput, onOutputFailed
     *
     * The two directions end each for itself; the descriptor goes only with close or reset.
     */
    private SocketHandler handler;

    /** Null where nobody counts it. */
    private LongAdder countedAmong;
    /** Null unless bytes waited to be sent when it was last measured. */
    private SendProgress sendProgress;

    /** Null unless this is a backend socket over a link. */
    private SocketAccount account;

    /** Null until it has carried some traffic, and where the buffers cannot be limited. */
    private KernelBuffers kernelBuffers;

    private int uncheckedSentBytes;
    private int uncheckedReceivedBytes;

    /** Who is told of events from now on. To be set before {@link #begin}, and exchangeable at any time later. */
    public final void handler(SocketHandler next) {
        handler = next;
    }

    public final SocketHandler handler() {
        return handler;
    }

    /** Has it be one of {@code openSockets} until it is closed. To be called once at most, while it is open. */
    public final void countAmong(LongAdder openSockets) {
        openSockets.increment();
        countedAmong = openSockets;
    }

    /** It is closed, for good. To be called once by those that have a descriptor. */
    final void countNoMore() {
        if (countedAmong != null) {
            countedAmong.decrement();
        }
        if (kernelBuffers != null) {
            kernelBuffers.release();
        }
        releaseAccount();
    }

    /** Null unless this is a backend socket over a link. */
    public SocketAccount account() {
        return account;
    }

    public final void account(SocketAccount opened) {
        account = opened;
    }

    final void releaseAccount() {
        if (account != null) {
            account.release();
        }
    }

    final void countSent(long bytes) {
        if (account != null) {
            account.bytes().addSent(bytes);
        }
        uncheckedSentBytes += (int) bytes;
        if (uncheckedSentBytes >= KernelBuffers.CHECK_BYTES) {
            if (watchKernelBuffers()) {
                kernelBuffers.limitSendQueue(uncheckedSentBytes);
            }
            uncheckedSentBytes = 0;
        }
    }

    final void countReceived(long bytes) {
        if (account != null) {
            account.bytes().addReceived(bytes);
        }
        uncheckedReceivedBytes += (int) bytes;
        if (uncheckedReceivedBytes >= KernelBuffers.CHECK_BYTES) {
            if (watchKernelBuffers()) {
                kernelBuffers.limitReceiveBuffer(uncheckedReceivedBytes);
            }
            uncheckedReceivedBytes = 0;
        }
    }

    /** Returns whether they can be watched. */
    private boolean watchKernelBuffers() {
        if (!open()) {
            return false;
        }
        if (kernelBuffers == null) {
            kernelBuffers = newKernelBuffersOrNull();
        }
        if (kernelBuffers != null) {
            kernelBuffers.watch();
        }
        return kernelBuffers != null;
    }

    /** As {@link KernelBuffers#untransmittedLimitBytes}. */
    final int untransmittedLimitBytes() {
        return kernelBuffers == null ? 0 : kernelBuffers.untransmittedLimitBytes();
    }

    final void measureKernelBuffers(Footprint footprint, boolean inputMayWait) {
        // A buffer can also fill before much was read from it or written to it.
        if (unsentBytes() > 0 || inputMayWait) {
            watchKernelBuffers();
        }
        if (kernelBuffers != null) {
            kernelBuffers.measure(footprint);
        }
    }

    KernelBuffers newKernelBuffersOrNull() {
        return null;
    }

    /** Bytes that wait in the pipe of a splice to this socket. */
    long pipedBytes() {
        return 0;
    }

    /**
     * Bounds what waits in memory for a slow peer to about {@code bufferBytes}: half before {@link #writable} turns false, half
     * in the read that was under way. A bare descriptor turns it false as soon as anything waits, or would with the next large
     * write, since the kernel's own buffer is full then and goes on sending. To be called before {@link #begin}.
     */
    public abstract void bound(int bufferBytes);

    /** Registers an accepted socket with its worker's loop. Returns false when that fails: the socket is closed, without an event. */
    public abstract boolean begin(boolean reading);

    @Override
    public abstract InetSocketAddress remoteAddress();

    @Override
    public abstract InetSocketAddress localAddress();

    /** What the kernel has counted so far; takes a system call. */
    public TcpCounts counts() {
        return TcpCounts.UNKNOWN;
    }

    @Override
    public final long sendIdleNanos() {
        return counts().sendIdleNanos();
    }

    /** Adds the memory of this socket and its queues to the current part of {@code footprint}. */
    public void measure(Footprint footprint) {
        measureBacklog(footprint);
    }

    /** Marks the current part of {@code footprint} as blocked if bytes wait here, and notes when the peer last took some. */
    public final void measureBacklog(Footprint footprint) {
        if (throttled()) {
            footprint.markThrottled();
        }
        if (unsentBytes() == 0) {
            sendProgress = null;
            return;
        }
        if (sendProgress == null) {
            sendProgress = new SendProgress(this, footprint.nowNanos());
        }
        footprint.markBlocked();
        sendProgress.report(this, footprint);
    }

    /** Sets TCP keepalive, with up to four system calls. No effect on a socket that is closed or is a stream of another one. */
    public void keepAlive(TcpKeepalive keepalive) {}

    // ---- input ----------------------------------------------------------------------------------------------------

    /** Reads, or leaves what comes in the kernel. Data is never told from within this call. */
    public abstract void reading(boolean wanted);

    public abstract boolean reading();

    /** Whether the last read took as many bytes as it could, so that the kernel may hold more that came before. */
    public abstract boolean moreMayFollow();

    /** Whether what was told last is known to be the last there is: the end of the input follows as soon as it is read. */
    public boolean inputEndFollows() {
        return false;
    }

    // ---- output ---------------------------------------------------------------------------------------------------

    /**
     * Sends the next {@code bytes} of {@code source}, which remains the caller's; what cannot leave now is copied and waits.
     * It may wait for {@link #flush}. Once the output has ended, or the socket is closed, the bytes are taken and dropped.
     */
    public abstract void write(ByteBuf source, int bytes);

    /** Sends all of {@code head}, then the next {@code bytes} of {@code source}, in one system call where possible. As {@link #write}. */
    public abstract void write(ByteBuf head, ByteBuf source, int bytes);

    public abstract void flush();

    /** Writes all of {@code source} and flushes. That saves TLS a copy. */
    public void writeAndFlush(ByteBuf source) {
        write(source, source.readableBytes());
        flush();
    }

    /** Whether more may be written; if not, {@link SocketHandler#onWritable} follows. */
    public abstract boolean writable();

    /** Bytes that wait in memory to be sent. */
    public abstract long unsentBytes();

    /**
     * Asks for {@link SocketHandler#onSent}, which comes at once, from within this call, when nothing waits; never once the
     * output has ended.
     */
    public abstract void awaitSent();

    /**
     * Announces that the output ends in this turn, right behind what is written next: both may then leave in one packet.
     *
     * <p>Where it ends with {@link #close}, only for a peer that sends nothing more: a close that meets unread bytes resets the connection, and what
     * waits for the end would be lost.
     */
    public void endFollows() {}

    /** Sends FIN. To be called when nothing waits to be sent. */
    public abstract void endOutput();

    /** Whether FIN was sent, or writing has failed. */
    public abstract boolean outputEnded();

    // ---- bandwidth limits -----------------------------------------------------------------------------------------

    /** Whether bytes wait for a bandwidth limit now, in either direction. Neither peer is to blame for that. */
    @Override
    public boolean throttled() {
        return false;
    }

    /** How long it has been {@link #throttled} in all, by the worker's coarse clock. */
    @Override
    public long throttledNanos() {
        return 0;
    }

    /**
     * Sets a deadline again if some of its timeout was spent {@link #throttled}, and returns whether it did. For one deadline of the
     * connection at a time.
     */
    public boolean extendIfThrottled(Deadline expired, long timeoutNanos) {
        return false;
    }

    // ---- splice ---------------------------------------------------------------------------------------------------

    /** Whether bytes can go from here to {@code sink} without passing through memory. */
    public boolean canSplice(TcpSocket sink) {
        return false;
    }

    /**
     * Lets the next bytes that come in go to {@code sink} inside the kernel, until {@code maxBytes} have left, the input ends, or
     * so little comes that copying is cheaper; then they are told as data again. What has left is told by {@link
     * SocketHandler#onSpliced} and {@link SocketHandler#onTurnEnd} of this socket. Nobody may write to {@code sink} meanwhile.
     * A sink that is full stops the reading by itself, which {@link SocketHandler#onTurnEnd} tells as well: {@link #unsentBytes}
     * of the sink is positive then. What a sink that fails or is closed did not take is told as data.
     *
     * @param maxBytes {@link Long#MAX_VALUE} for no bound
     */
    public void splice(TcpSocket sink, long maxBytes) {
        throw new UnsupportedOperationException("splice on " + getClass().getSimpleName());
    }

    /** Whether a {@link #splice} from here is under way. */
    public boolean splicing() {
        return false;
    }

    // ---- sendfile -------------------------------------------------------------------------------------------------

    /** Whether {@link #sendFile} and {@link #awaitTransmitted} may be called. */
    public boolean canSendFile() {
        return false;
    }

    /** Writes all of {@code head} so that it shares a packet with the {@link #sendFile} that must follow at once. */
    public void writeBeforeFile(ByteBuf head) {
        write(head, head.readableBytes());
    }

    /**
     * Sends as much of a range of the file as the kernel takes now. If that is not all, the socket
     * is not {@link #writable}. The range must be in the page cache, or this waits for the disk.
     *
     * @return how many bytes of the file were taken; -1 if it ends before {@code position}, or cannot be read
     */
    public int sendFile(SendableFile file, long position, int bytes) {
        throw new UnsupportedOperationException("sendfile on " + getClass().getSimpleName());
    }

    /** Makes the socket not {@link #writable} until the kernel has transmitted all that it was given. */
    public void awaitTransmitted() {
        throw new UnsupportedOperationException("sendfile on " + getClass().getSimpleName());
    }

    // ---- upgrade --------------------------------------------------------------------------------------------------

    /** Whether another process could go on with it now: it is open, has not failed, and has no state such as that of TLS. */
    public boolean movable() {
        return false;
    }

    /** Gives up a {@link #movable} socket. It counts as closed, but neither the peer nor the handler notices anything. */
    public DetachedSocket detach() {
        throw new UnsupportedOperationException("detach on " + getClass().getSimpleName());
    }

    // ---- ends -----------------------------------------------------------------------------------------------------

    public abstract boolean open();

    /** Closes: what waits in memory is dropped. Harmless when closed. */
    public abstract void close();

    /** Closes so that the peer sees a reset, and cannot take what it got for complete. */
    public abstract void reset();
}
