package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.loop.Worker;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayDeque;

/** What the TLS sockets of one worker share, so that an idle one holds no buffer. Threading: that worker. */
final class TlsShare implements AutoCloseable {

    /** The most that one record holds. */
    static final int RECORD_BYTES = 16 * 1024;

    /** What one read of the socket below brings at most, behind the part of a record that came before. */
    private static final int PLAIN_BYTES = 64 * 1024 + 2 * RECORD_BYTES;

    /** Four records of the usual overhead, and what the first write of a connection adds (session tickets). */
    private static final int CIPHER_BYTES = 4 * RECORD_BYTES + 4 * 1024;

    private static final int MOST_SPARE = 16;

    final Worker worker;

    /** The buffer that is lent to the handlers. */
    final ByteBuf plain;

    /** Records on their way to the socket below {@link #cipherUser}. */
    private final ByteBuf cipher;

    private TlsOutput cipherUser;

    private final ByteBufAllocator allocator;
    private final ArrayDeque<ByteBuf> spare = new ArrayDeque<>(MOST_SPARE);

    private TlsShare(Worker worker) {
        this.worker = worker;
        this.allocator = worker.allocator();
        this.plain = allocator.directBuffer(PLAIN_BYTES, PLAIN_BYTES);
        this.cipher = allocator.directBuffer(CIPHER_BYTES, CIPHER_BYTES);
    }

    static TlsShare of(Worker worker) {
        return worker.shared(TlsShare.class, TlsShare::new);
    }

    /** The buffer for outgoing records, with those that {@code user} has left in it. Another socket's are sent first. */
    ByteBuf cipher(TlsOutput user) {
        if (cipherUser != user) {
            if (cipher.isReadable()) {
                cipherUser.vacate(cipher);
            }
            cipherUser = user;
        }
        return cipher;
    }

    /** The bytes that {@code user} has left in {@link #cipher}. */
    int cipherBytes(TlsOutput user) {
        return cipherUser == user ? cipher.readableBytes() : 0;
    }

    /** Drops those bytes, and the reference to their connection. */
    void forget(TlsOutput user) {
        if (cipherUser == user) {
            cipherUser = null;
            cipher.clear();
        }
    }

    /** An empty buffer for one record's data. Ownership: the caller's, until {@link #giveBack}. */
    ByteBuf takeRecordBuffer() {
        ByteBuf kept = spare.pollLast();
        return kept != null ? kept : allocator.directBuffer(RECORD_BYTES, RECORD_BYTES);
    }

    void giveBack(ByteBuf recordBuffer) {
        if (spare.size() < MOST_SPARE) {
            spare.addLast(recordBuffer.clear());
        } else {
            recordBuffer.release();
        }
    }

    @Override
    public void close() {
        plain.release();
        cipher.release();
        spare.forEach(ByteBuf::release);
        spare.clear();
    }
}
