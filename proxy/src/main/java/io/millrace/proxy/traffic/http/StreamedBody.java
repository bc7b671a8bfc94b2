package io.millrace.proxy.traffic.http;

import static java.util.Objects.requireNonNull;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.policy.BodySink;
import io.millrace.proxy.traffic.policy.BodySource;
import io.millrace.proxy.traffic.policy.FileSink;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the body of one local response from its source or its shared buffer to the client, only while the client has
 * room.
 *
 * <p>Threading: the worker of the client's connection, except for the methods of {@link BodySink}.
 */
@NullMarked
final class StreamedBody implements BodySink, Runnable {

    /** Four TLS records, which leave in one write. */
    static final int MAX_PIECE_BYTES = 64 * 1024;

    private static final Logger LOG = LoggerFactory.getLogger(StreamedBody.class);

    /** After so many, the worker's other connections get their turn. */
    private static final int PIECES_PER_TURN = 8;

    /** Receives the progress. The end is never reported from within {@link #begin} or a call to the sink. */
    interface Listener {

        void onBodyMoved();

        void onBodyEnd(boolean complete);
    }

    private enum State {
        READY,
        READING,
        COMPLETE,
        FAILED,
        CLOSED
    }

    private final Worker worker;
    private final Responder responder;
    private final @Nullable BodySource source;
    private final Listener listener;

    private State state = State.READY;
    private long remaining;

    /** A private view of what is left of the last buffer. */
    private @Nullable ByteBuf unsent;

    /** Whether {@link #move} is running or due, so that nothing else needs to call it. */
    private boolean moving;

    /** The pieces that were sent in the current turn. */
    private int pieces;

    private @Nullable FileOutput fileOutput;

    /** @param source null if the body is one shared buffer */
    StreamedBody(Worker worker, Responder responder, @Nullable BodySource source, long length, Listener listener) {
        this.worker = worker;
        this.responder = responder;
        this.source = source;
        this.remaining = length;
        this.listener = listener;
    }

    /** Sends what is available. Returns true if that was the whole body, in which case the listener gets no end. */
    boolean begin(@Nullable ByteBuf shared) {
        unsent = shared == null ? null : shared.retainedDuplicate();
        move();
        if (state == State.FAILED) {
            runLater();
        }
        return state == State.COMPLETE;
    }

    /** The client has room again. */
    void resume() {
        if (!moving) {
            run();
        }
    }

    @Override
    public void run() {
        try {
            move();
        } catch (RuntimeException fault) {
            LOG.error("a response is cut short after an internal error", fault);
            state = state == State.CLOSED ? state : State.FAILED;
        }
        if (state == State.COMPLETE || state == State.FAILED) {
            listener.onBodyEnd(state == State.COMPLETE);
        }
    }

    private void move() {
        moving = true;
        pieces = 0;
        while (state == State.READY && pieces < PIECES_PER_TURN && !responder.full() && state == State.READY) {
            if (unsent != null) {
                sendPiece(unsent);
                pieces++;
            } else {
                state = State.READING;
                requireNonNull(source).read(this);
            }
        }
        moving = false;
        if (pieces > 0 && (state == State.READY || state == State.READING)) {
            responder.flush();
        }
        if (state == State.READY && pieces >= PIECES_PER_TURN && !responder.full()) {
            runLater();
        }
    }

    /* Unlike a plain task, a scheduled one runs only after the loop has handled the sockets' events. */
    private void runLater() {
        moving = true;
        var unused = worker.loop().schedule(this, 0, TimeUnit.NANOSECONDS);
    }

    /* Writing may close this body, so the buffer is taken out of its field meanwhile. */
    private void sendPiece(ByteBuf data) {
        int bytes = (int) Math.min(Math.min(data.readableBytes(), responder.pieceBytes()), remaining);
        unsent = null;
        try {
            if (bytes > 0) {
                listener.onBodyMoved();
                responder.data(data, bytes);
                remaining -= bytes;
            }
        } finally {
            if (state == State.READY && data.isReadable()) {
                unsent = data;
            } else {
                data.release();
            }
        }
        if (state == State.READY && remaining == 0) {
            state = State.COMPLETE;
        }
    }

    @Override
    public void write(ByteBuf data) {
        ByteBuf view = data.retainedDuplicate();
        data.release();
        deliver(State.READY, view);
    }

    @Override
    public void readAgain() {
        deliver(State.READY, null);
    }

    @Override
    public void fail() {
        deliver(State.FAILED, null);
    }

    @Override
    public int pieceBytes() {
        return responder.pieceBytes();
    }

    @Override
    public @Nullable FileSink fileSink() {
        Outgoing out = fileOutput == null ? responder.fileOutput() : null;
        if (out != null) {
            fileOutput = new FileOutput(worker, out, this, listener);
        }
        return fileOutput;
    }

    /** How much the current read may send from a file. */
    int fileBytes() {
        return responder.fileBytes();
    }

    /** Ends a read that has sent so many bytes from a file; -1 if it has failed. */
    void onSentFromFile(int bytes) {
        if (bytes > 0) {
            listener.onBodyMoved();
            responder.sentFromFile(bytes);
            remaining -= bytes;
            pieces += bytes / MAX_PIECE_BYTES;
        }
        accept(bytes < 0 ? State.FAILED : remaining == 0 ? State.COMPLETE : State.READY, null);
    }

    private void deliver(State next, @Nullable ByteBuf data) {
        if (worker.loop().inEventLoop() && moving) {
            accept(next, data);
            return;
        }
        try {
            worker.execute(() -> {
                accept(next, data);
                resume();
            });
        } catch (RejectedExecutionException stopped) {
            release(data);
        }
    }

    private void accept(State next, @Nullable ByteBuf data) {
        if (state == State.READING) {
            state = next;
            unsent = data;
        } else {
            release(data);
        }
    }

    private static void release(@Nullable ByteBuf data) {
        if (data != null) {
            data.release();
        }
    }

    /** A shared buffer counts as the copy of one piece would. */
    int heldBytes() {
        if (source != null) {
            return source.heldBytes();
        }
        return unsent == null ? 0 : Math.min(unsent.capacity(), MAX_PIECE_BYTES);
    }

    void close() {
        state = State.CLOSED;
        release(unsent);
        unsent = null;
        if (fileOutput != null) {
            worker.cancelDeadline(fileOutput);
        }
        if (source != null) {
            source.close();
        }
    }
}
