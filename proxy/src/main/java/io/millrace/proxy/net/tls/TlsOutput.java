package io.millrace.proxy.net.tls;

import io.millrace.proxy.net.socket.TcpSocket;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import javax.net.ssl.SSLException;

/** What goes out on a {@link TlsSocket}: gathered, encrypted and sent, up to its end. Threading: the socket's worker. */
final class TlsOutput {

    /*
     * What is written is gathered until it is flushed or fills a record, so that a message costs one record and one write below.
     * What fills records by itself is encrypted where it is, and leaves at once. The records of smaller writes collect in the
     * worker's buffer until the flush, or until another socket needs that buffer, so that several HTTP/2 frames cost one write below.
     *
     * Answers of TLS itself wait while the peer does not take what there is for it already: it must not be able to pile them up.
     */
    private static final int DUE_WAITS_BEHIND_BYTES = 16 * 1024;

    private final TlsSocket socket;
    private final TcpSocket lower;
    private final TlsShare share;
    private Records records;
    private ByteBuf gathered;

    private boolean ended;
    private boolean broken;
    private boolean endsWhenSent;

    TlsOutput(TlsSocket socket, TlsShare share) {
        this.socket = socket;
        this.lower = socket.lower();
        this.share = share;
    }

    /** The handshake is done. */
    void open(Records opened) {
        records = opened;
    }

    int gatheredBytes() {
        return gathered == null ? 0 : gathered.readableBytes();
    }

    // ---- writing --------------------------------------------------------------------------------------------------

    /** As {@link TlsSocket#write(ByteBuf, int)}. */
    void write(ByteBuf source, int bytes) {
        write(Unpooled.EMPTY_BUFFER, source, bytes);
    }

    /** As {@link TlsSocket#write(ByteBuf, ByteBuf, int)}. */
    void write(ByteBuf head, ByteBuf source, int bytes) {
        int headBytes = head.readableBytes();
        if (ended() || records == null) {
            head.skipBytes(headBytes);
            source.skipBytes(bytes);
        } else if (gatheredBytes() + headBytes + (long) bytes < TlsShare.RECORD_BYTES) {
            gather(head, headBytes);
            gather(source, bytes);
        } else {
            encryptThrough(head, headBytes);
            encryptThrough(source, bytes);
            if (bytes > TlsShare.RECORD_BYTES) {
                sendAll();
            }
        }
    }

    private void sendAll() {
        encryptGathered();
        if (share.cipherBytes(this) > 0) {
            send(share.cipher(this));
        }
    }

    private void gather(ByteBuf source, int bytes) {
        if (bytes > 0) {
            if (gathered == null) {
                gathered = share.takeRecordBuffer();
            }
            gathered.writeBytes(source, bytes);
        }
    }

    /** Encrypts what fills records, and gathers what is left. */
    private void encryptThrough(ByteBuf source, int bytes) {
        int left = bytes;
        while (left > 0 && !ended()) {
            int part;
            if (gathered == null && left >= TlsShare.RECORD_BYTES && TlsInput.isDirect(source)) {
                part = left - left % TlsShare.RECORD_BYTES;
                encrypt(source, part);
            } else {
                part = Math.min(left, TlsShare.RECORD_BYTES - gatheredBytes());
                gather(source, part);
                if (gatheredBytes() == TlsShare.RECORD_BYTES) {
                    encryptGathered();
                }
            }
            left -= part;
        }
        source.skipBytes(left);
    }

    private void encryptGathered() {
        if (gathered != null) {
            ByteBuf full = gathered;
            gathered = null;
            encrypt(full, full.readableBytes());
            share.giveBack(full);
        }
    }

    private void encrypt(ByteBuf source, int bytes) {
        ByteBuf out = share.cipher(this);
        int left = bytes;
        try {
            while (left > 0) {
                if (out.writableBytes() < records.roomBytes()) {
                    send(out);
                }
                int taken = records.encrypt(source, left, out);
                if (taken == 0 && !out.isReadable()) {
                    throw new SSLException("a record finds no room");
                }
                if (taken == 0) {
                    send(out);
                }
                left -= taken;
            }
        } catch (SSLException e) {
            source.skipBytes(left);
            breakOff();
            socket.outputFailed();
        }
    }

    /** The worker's buffer for records, after those in it have been sent. */
    ByteBuf emptyCipher() {
        ByteBuf out = share.cipher(this);
        send(out);
        return out;
    }

    /** Sends its records because another socket needs the buffer. A failure must not reach that one. */
    void vacate(ByteBuf out) {
        try {
            send(out);
        } catch (OutOfMemoryError noBuffer) {
            breakOff();
            socket.outputFailed();
        }
    }

    /** Has the socket below send what {@code out} holds. */
    void send(ByteBuf out) {
        try {
            if (out.isReadable()) {
                lower.write(out, out.readableBytes());
            }
        } finally {
            out.clear();
        }
    }

    /** Encrypts {@code source} where it is, unless it shares a record with earlier writes. */
    void writeAndFlush(ByteBuf source) {
        if (gathered == null && records != null && !ended() && TlsInput.isDirect(source)) {
            encrypt(source, source.readableBytes());
        } else {
            write(source, source.readableBytes());
        }
        flush();
    }

    void flush() {
        sendAll();
        lower.flush();
    }

    /**
     * TLS itself has something to say.
     *
     * @param last whether it is an alert, behind which nothing follows
     */
    void sendDue(boolean last) {
        if (last || lower.unsentBytes() < DUE_WAITS_BEHIND_BYTES) {
            ByteBuf out = emptyCipher();
            records.takeDue(out);
            send(out);
            lower.flush();
        }
    }

    // ---- the end --------------------------------------------------------------------------------------------------

    boolean ended() {
        return ended || broken || lower.outputEnded();
    }

    /** As {@link TlsSocket#endOutput}. */
    void end() {
        if (ended) {
            return;
        }
        flush();
        ended = true;
        if (!broken && records != null) {
            sayEnd();
        }
        endsWhenSent = true;
        lower.awaitSent();
    }

    /** Sends close_notify. */
    void sayEnd() {
        ByteBuf out = emptyCipher();
        records.end(out);
        send(out);
        lower.flush();
    }

    /** Whether FIN waits for what was written before it. */
    boolean endsWhenSent() {
        return endsWhenSent;
    }

    void endLower() {
        endsWhenSent = false;
        lower.endOutput();
    }

    /** Nothing more leaves; forgets what is gathered. */
    void breakOff() {
        broken = true;
        share.forget(this);
        if (gathered != null) {
            share.giveBack(gathered);
            gathered = null;
        }
    }
}
