package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.loop.SpareBuffers;
import io.millrace.proxy.net.socket.SendableFile;
import io.millrace.proxy.net.socket.TcpSocket;
import io.netty.buffer.ByteBuf;

/**
 * Bytes on their way to one socket within one turn of its loop: small ones are gathered in one buffer, so that a head
 * with a small body costs one write; large ones go past it, together with what is gathered.
 *
 * <p>Threading: the socket's worker. Ownership: of the gathered buffer, until it is written or discarded.
 */
public final class Outgoing {

    /** What is copied at most: more costs less as a second piece of the same write. */
    private static final int COPY_LIMIT_BYTES = 4096;

    private final TcpSocket socket;
    private final SpareBuffers buffers;
    private ByteBuf gathered;
    private boolean unflushed;
    private int writes;

    public Outgoing(TcpSocket socket, SpareBuffers buffers) {
        this.socket = socket;
        this.buffers = buffers;
    }

    /** A buffer with room for {@code bytes} more, whose content leaves with the next {@link #flush}. */
    public ByteBuf room(int bytes) {
        if (gathered != null && gathered.writableBytes() < bytes) {
            writeGathered();
        }
        if (gathered == null) {
            gathered = buffers.take(bytes);
        }
        return gathered;
    }

    /** Sends the next {@code bytes} of {@code source}, which remains the caller's. */
    public void send(ByteBuf source, int bytes) {
        if (bytes <= COPY_LIMIT_BYTES && (gathered == null || gathered.writableBytes() >= bytes)) {
            room(bytes).writeBytes(source, bytes);
        } else if (gathered == null) {
            noteWrite();
            socket.write(source, bytes);
        } else {
            noteWrite();
            socket.write(gathered, source, bytes);
            discard();
        }
    }

    /** Sends what is gathered and a range of a file, as {@link TcpSocket#sendFile} does. */
    int sendFile(SendableFile file, long position, int bytes) {
        noteWrite();
        if (gathered != null) {
            socket.writeBeforeFile(gathered);
            discard();
        }
        return socket.sendFile(file, position, bytes);
    }

    TcpSocket socket() {
        return socket;
    }

    /** How often something was handed to the socket, and so out of the reach of {@link #discard}; may wrap around. */
    public int writes() {
        return writes;
    }

    public void flush() {
        if (gathered != null) {
            writes++;
            unflushed = false;
            socket.writeAndFlush(gathered);
            discard();
        } else if (unflushed) {
            unflushed = false;
            socket.flush();
        }
    }

    /** Whether more of a request may be written. After the output has ended it may, and is dropped. */
    public boolean writable() {
        if (!socket.writable() && !socket.outputEnded()) {
            flush();
        }
        return socket.writable() || socket.outputEnded();
    }

    /** Whether bytes wait for the peer to take them. */
    public boolean blocked() {
        return !socket.outputEnded() && (socket.unsentBytes() > 0 || !socket.writable());
    }

    /** Flushes where the socket is closed right afterwards, and the peer sends nothing more. */
    public void flushBeforeEnd() {
        if (gathered != null) {
            socket.endFollows();
        }
        flush();
    }

    /** Forgets what is gathered. */
    public void discard() {
        if (gathered != null) {
            ByteBuf empty = gathered;
            gathered = null;
            buffers.giveBack(empty);
        }
    }

    private void writeGathered() {
        if (gathered != null) {
            noteWrite();
            socket.write(gathered, gathered.readableBytes());
            discard();
        }
    }

    /** Before the write: one that fails, as for want of memory, may have sent a part. */
    private void noteWrite() {
        unflushed = true;
        writes++;
    }
}
