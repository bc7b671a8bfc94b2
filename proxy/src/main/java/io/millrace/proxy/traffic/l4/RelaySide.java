package io.millrace.proxy.traffic.l4;

import io.millrace.proxy.net.socket.SocketHandler;
import io.millrace.proxy.net.socket.Sockets;
import io.millrace.proxy.net.socket.TcpSocket;
import io.millrace.proxy.traffic.accesslog.Ending.By;
import io.netty.buffer.ByteBuf;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One connection of a {@link Relay}: what is read from it is written to its peer. Threading: its worker. */
final class RelaySide implements SocketHandler {

    /*
     * A side is done when its input has ended (FIN received and everything before it handed over) and its output is
     * finished (everything from the peer written, then FIN sent). Only then is it closed in peace; closed before, it was
     * a failure, and the peer is reset. Where the output comes last, closing sends the FIN.
     */
    private static final Logger LOG = LoggerFactory.getLogger(RelaySide.class);

    /**
     * After how many reads in a row that took all they could the bytes go on inside the kernel: a direction that moves bulk shows
     * it in its first 64 KiB (a read takes half a listener's buffer), and a single message that just fills the buffer does not pay for a pipe.
     */
    private static final int FULL_READS = 2;

    private final Relay relay;
    private final TcpSocket self;
    private final TcpSocket peer;
    private final By side;

    /** Whom bytes are shown to before they go on; null for nobody. */
    private Predicate<ByteBuf> reader;

    private int fullReads;
    private boolean inputEnded;
    private boolean outputFinished;

    /** @param side whose connection {@code self} is */
    RelaySide(Relay relay, By side, TcpSocket self, TcpSocket peer) {
        this.relay = relay;
        this.side = side;
        this.self = self;
        this.peer = peer;
    }

    void showTo(Predicate<ByteBuf> wantsMore) {
        reader = wantsMore;
    }

    void begin(boolean ended) {
        if (!self.open()) {
            relay.reset(side);
        } else if (ended) {
            onInputEnd();
        } else {
            self.reading(peer.writable());
        }
    }

    boolean closed() {
        return !self.open();
    }

    void reset() {
        self.reset();
    }

    /**
     * Closes; a peer for which bytes still wait sees a reset, so that it cannot take what it got for all there was.
     *
     * @param waiting whether they do, or did before the opposite side, through which they may come, was closed
     */
    void endQuietly(boolean waiting) {
        if (waiting) {
            reset();
        } else {
            self.close();
        }
    }

    @Override
    public void onData(ByteBuf in) {
        relay.carried(side, in.readableBytes());
        if (reader != null && !reader.test(in)) {
            reader = null;
        }
        if (self.inputEndFollows()) {
            peer.endFollows();
        }
        peer.write(in, in.readableBytes());
        if (!peer.writable()) {
            peer.flush();
            if (!peer.writable()) {
                self.reading(false);
            }
        }
        spliceBulk();
    }

    private void spliceBulk() {
        fullReads = self.moreMayFollow() ? fullReads + 1 : 0;
        if (fullReads >= FULL_READS && self.canSplice(peer)) {
            fullReads = 0;
            self.splice(peer, Long.MAX_VALUE);
        }
    }

    @Override
    public void onSpliced(long moved) {
        relay.carried(side, moved);
    }

    @Override
    public void onTurnEnd() {
        peer.flush();
    }

    @Override
    public void onWritable() {
        relay.moved();
        peer.reading(true);
    }

    @Override
    public void onInputEnd() {
        if (!inputEnded) {
            inputEnded = true;
            relay.inputEnded(side);
            relay.opposite(this).finishOutput();
            closeWhenDone();
        }
    }

    private void finishOutput() {
        self.awaitSent();
    }

    @Override
    public void onSent() {
        outputFinished = true;
        if (inputEnded) {
            self.close();
        } else {
            self.endOutput();
        }
    }

    private void closeWhenDone() {
        if (inputEnded && outputFinished) {
            self.close();
        }
    }

    @Override
    public void onOutputFailed() {
        relay.reset(side);
    }

    @Override
    public void onFailed(Throwable cause) {
        boolean fault = Sockets.isFault(cause);
        if (fault) {
            LOG.error(
                    "relay of {} and {} reset after an internal error",
                    self.remoteAddress(),
                    peer.remoteAddress(),
                    cause);
        }
        relay.reset(fault ? By.FAULT : side);
    }

    @Override
    public void onClosed() {
        if (!(inputEnded && outputFinished)) {
            relay.endedBy(side);
            relay.opposite(this).reset();
        }
        relay.onClosed();
    }
}
