package io.millrace.proxy.feature.policy.mirror;

import io.millrace.proxy.backend.pool.Pool;
import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.MemoryHolder;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.http.Failure;
import io.millrace.proxy.traffic.http.InternalStream;
import io.millrace.proxy.traffic.http.RequestSender;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RequestBodyStage;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The copy of a request that goes to the pool of a {@link RouteMirror}. It takes the client's place in an exchange of
 * its own, and drops the response.
 *
 * <p>The original never waits for it. Body data that the pool does not take at once is queued, and the copy is aborted
 * when the mirror has no room for that. It is also the first to go when the node is short of memory.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
final class MirroredRequest extends InternalStream implements RequestBodyStage, MemoryHolder {
    /** Only the status is used. A body is read to keep the connection, unless that would take much of the worker's time. */
    private static final int MAX_RESPONSE_BYTES = 1024 * 1024;

    /** What an array in the queue costs besides its content. */
    private static final int PIECE_OVERHEAD_BYTES = 32;

    private enum Body {
        ARRIVING,
        /** The end has arrived, and waits behind the queue. */
        ENDED,
        SENT
    }

    private final Worker worker;
    private final RouteMirror mirror;
    private final RequestSender sender;
    private final Queue<byte[]> queue = new ArrayDeque<>(0);
    private final Deadline timeout = new Deadline() {
        @Override
        protected void onDeadline() {
            exchange.fail(Failure.REQUEST_TIMEOUT);
        }
    };

    private boolean running = true;
    private Body body;
    private byte @Nullable [] trailers;
    private long queuedBytes;
    private long responseBytes;
    private int status;

    /** 0 until the original has ended, and if its client left before there was a status. */
    private int originalStatus;

    private MirroredRequest(RouteMirror mirror, Request request, boolean hasBody) {
        super(request);
        this.worker = request.worker();
        this.mirror = mirror;
        this.sender = exchange.sender();
        this.body = hasBody ? Body.ARRIVING : Body.SENT;
    }

    /** Sends a copy of {@code request}, whose head is as its own pool gets it. */
    static MirroredRequest start(RouteMirror mirror, Request request, Pool pool, boolean hasBody) {
        MirroredRequest copy = new MirroredRequest(mirror, request, hasBody);
        request.worker().memory().add(copy);
        copy.beginCopy("mirror", request, pool);
        return copy;
    }

    // ---- the original

    /** Whether it has to see the rest of the body. */
    private boolean wantsBody() {
        return running && body == Body.ARRIVING;
    }

    @Override
    public boolean allowSplice() {
        return !wantsBody();
    }

    /** Copies the next {@code bytes} of {@code source}, and leaves them unread. */
    @Override
    public boolean onData(Request request, ByteBuf source, int bytes, long totalBytes) {
        if (!wantsBody()) {
            return true;
        }
        if (queue.isEmpty() && sender.wantsRequestData()) {
            int start = source.readerIndex();
            sender.requestData(source, bytes);
            source.readerIndex(start);
        } else if (mirror.reserve(bytes + PIECE_OVERHEAD_BYTES)) {
            queuedBytes += bytes + PIECE_OVERHEAD_BYTES;
            byte[] piece = new byte[bytes];
            source.getBytes(source.readerIndex(), piece);
            queue.add(piece);
            worker.memory().noteGrowth(bytes + PIECE_OVERHEAD_BYTES);
        } else {
            cancel();
        }
        return true;
    }

    @Override
    public void onBodyEnd(byte @Nullable [] lines, int length) {
        if (wantsBody()) {
            trailers = lines == null ? null : Arrays.copyOf(lines, length);
            body = Body.ENDED;
            resumeRequest();
        }
    }

    @Override
    public void flush() {
        sender.flushRequest();
    }

    @Override
    public void close(int result) {
        originalStatus = result;
        if (!running) {
            compareStatuses();
        } else if (wantsBody()) {
            cancel();
        } else if (writable()) {
            worker.setDeadline(timeout, mirror.timeoutNanos());
        }
    }

    // ---- its own exchange

    @Override
    public void resumeRequest() {
        while (!queue.isEmpty() && sender.wantsRequestData()) {
            byte[] piece = queue.remove();
            queuedBytes -= piece.length + PIECE_OVERHEAD_BYTES;
            mirror.release(piece.length + PIECE_OVERHEAD_BYTES);
            ByteBuf source = worker.allocator().directBuffer(piece.length).writeBytes(piece);
            try {
                sender.requestData(source, piece.length);
            } finally {
                source.release();
            }
        }
        if (body == Body.ENDED && queue.isEmpty() && sender.takesRequestEnd()) {
            body = Body.SENT;
            sender.requestEnd(trailers, trailers == null ? 0 : trailers.length);
        }
        flush();
    }

    @Override
    public boolean requestComplete() {
        return body == Body.SENT;
    }

    @Override
    public void answerHead(ResponseHead head, BodyFraming received) {
        status = head.status();
    }

    @Override
    public void answerData(ByteBuf source, int bytes) {
        source.skipBytes(bytes);
        responseBytes += bytes;
        if (!writable()) {
            // Not within this call, which comes from the connection that would be closed.
            worker.setDeadline(timeout, 0);
        }
    }

    @Override
    public boolean writable() {
        return responseBytes <= MAX_RESPONSE_BYTES;
    }

    @Override
    public void answerEnd(byte @Nullable [] lines, int length) {
        finish(RouteMirror.Result.FAILED);
    }

    @Override
    public void abortAnswer(Failure failure) {
        finish(RouteMirror.Result.FAILED);
    }

    private void cancel() {
        exchange.abandon(Failure.CLIENT_GONE);
        finish(RouteMirror.Result.ABORTED);
    }

    private void finish(RouteMirror.Result withoutResponse) {
        if (!running) {
            return;
        }
        running = false;
        exchange.dispose();
        worker.cancelDeadline(timeout);
        worker.memory().remove(this);
        queue.clear();
        mirror.release(queuedBytes);
        mirror.onEnd(status == 0 ? withoutResponse : RouteMirror.Result.RESPONDED);
        compareStatuses();
    }

    private void compareStatuses() {
        if (status != 0 && originalStatus != 0) {
            mirror.compare(originalStatus, status);
        }
    }

    // ---- memory

    @Override
    public void measure(Footprint footprint) {
        footprint.add(queuedBytes);
        exchange.addTo(footprint);
        footprint.end(HolderState.CACHED);
    }

    @Override
    public void shed(HolderState held, long bytes) {
        cancel();
    }
}
