package io.millrace.proxy.net.socket;

import io.netty.buffer.ByteBuf;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;

/** A socket without a network, which remembers what is written to it. */
public final class MemorySocket extends TcpSocket {
    private final ByteArrayOutputStream sent = new ByteArrayOutputStream();
    private int writes;
    private boolean reading;
    private boolean outputEnded;
    private boolean open = true;
    private boolean failsToBegin;
    private Error writeFailure;
    private long unsentBytes;

    /** What was written since this was asked last. */
    public byte[] takeSent() {
        byte[] taken = sent.toByteArray();
        sent.reset();
        return taken;
    }

    /** How often something was written, whatever of it was taken. */
    public int writes() {
        return writes;
    }

    /** From now on {@link #begin} finds no room in the loop: the socket is closed then. */
    public void failToBegin() {
        failsToBegin = true;
    }

    /** From now on so many bytes wait to be sent; 0 for none. */
    public void fill(long bytes) {
        unsentBytes = bytes;
    }

    /** From now on writing ends with {@code failure}. */
    public void failWrites(Error failure) {
        writeFailure = failure;
    }

    @Override
    public void bound(int bufferBytes) {}

    @Override
    public boolean begin(boolean readingAtOnce) {
        reading = readingAtOnce;
        open = !failsToBegin;
        return open;
    }

    @Override
    public InetSocketAddress remoteAddress() {
        return new InetSocketAddress("127.0.0.2", 40_000);
    }

    @Override
    public InetSocketAddress localAddress() {
        return new InetSocketAddress("127.0.0.1", 8080);
    }

    @Override
    public void reading(boolean wanted) {
        reading = wanted;
    }

    @Override
    public boolean reading() {
        return reading;
    }

    @Override
    public boolean moreMayFollow() {
        return false;
    }

    @Override
    public void write(ByteBuf source, int bytes) {
        if (writeFailure != null) {
            throw writeFailure;
        }
        writes++;
        byte[] taken = new byte[bytes];
        source.readBytes(taken);
        sent.writeBytes(taken);
    }

    @Override
    public void write(ByteBuf head, ByteBuf source, int bytes) {
        write(head, head.readableBytes());
        write(source, bytes);
    }

    @Override
    public void flush() {}

    @Override
    public boolean writable() {
        return unsentBytes == 0;
    }

    @Override
    public long unsentBytes() {
        return unsentBytes;
    }

    @Override
    public void awaitSent() {
        handler().onSent();
    }

    @Override
    public void endOutput() {
        outputEnded = true;
    }

    @Override
    public boolean outputEnded() {
        return outputEnded;
    }

    @Override
    public boolean open() {
        return open;
    }

    @Override
    public void close() {
        open = false;
    }

    @Override
    public void reset() {
        close();
    }
}
