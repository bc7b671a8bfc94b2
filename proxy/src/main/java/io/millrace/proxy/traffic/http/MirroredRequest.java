package io.millrace.proxy.traffic.http;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Footprint;
import io.millrace.proxy.net.loop.HolderState;
import io.millrace.proxy.net.loop.MemoryHolder;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.stats.tally.Tally;
import io.millrace.proxy.traffic.policy.Forwarding;
import io.millrace.proxy.traffic.policy.Mirror;
import io.millrace.proxy.traffic.policy.Request;
import io.millrace.proxy.traffic.policy.RoutePlan;
import io.millrace.proxy.traffic.wire.BodyFraming;
import io.millrace.proxy.traffic.wire.RequestHead;
import io.millrace.proxy.traffic.wire.ResponseHead;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The copy of a request that goes to the pool of a {@link Mirror}. It takes the client's place in an {@link Exchange} of
 * its own, and drops the response.
 *
 * <p>The original never waits for it. Body data that the pool does not take at once is queued, and the copy is aborted
 * when the mirror has no room for that. It is also the first to go when the node is short of memory.
 *
 * <p>Threading: the worker of the client's connection.
 */
@NullMarked
final class MirroredRequest extends InternalStream implements MemoryHolder {
    private static final HttpCounters UNREPORTED = new HttpCounters();
    private static final Tally NO_ROUTE = new Tally();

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
    private final Mirror mirror;
    private final Exchange exchange;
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

    private MirroredRequest(HttpWorker http, Mirror mirror, boolean hasBody) {
        super(http.worker());
        this.worker = http.worker();
        this.mirror = mirror;
        this.exchange = new Exchange(http, this, UNREPORTED);
        this.sender = exchange.backend().sender;
        this.body = hasBody ? Body.ARRIVING : Body.SENT;
    }

    /** Sends a copy of {@code request}, whose head is as its own pool gets it. */
    static MirroredRequest start(HttpWorker http, Mirror mirror, Request request, Exchange original, boolean hasBody) {
        MirroredRequest copy = new MirroredRequest(http, mirror, hasBody);
        RequestHead head = http.takeRequestHead(original.settings().rules());
        head.copyRequest(request.head());
        http.worker().memory().add(copy);
        http.worker().memory().noteGrowth(head.heldBytes());
        copy.exchange.backend().skipConnectRetry();
        copy.exchange.backend().skipQueue();
        Forwarding timeouts = new Forwarding(
                List.of(), null, request.plan().forwarding().timeouts().uncounted(), null, null, null, null);
        RoutePlan plan = new RoutePlan("mirror", NO_ROUTE, List.of(), 0, null, timeouts, List.of());
        copy.exchange.beginFetch(plan, mirror.pool(), head, head, original);
        return copy;
    }

    // ---- the original

    /** Whether it has to see the rest of the body. */
    boolean wantsBody() {
        return running && body == Body.ARRIVING;
    }

    /** Copies the next {@code bytes} of {@code source}, and leaves them unread. */
    void onData(ByteBuf source, int bytes) {
        if (!wantsBody()) {
            return;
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
    }

    void onBodyEnd(byte @Nullable [] lines, int length) {
        if (wantsBody()) {
            trailers = lines == null ? null : Arrays.copyOf(lines, length);
            body = Body.ENDED;
            resumeRequest();
        }
    }

    void flush() {
        sender.flushRequest();
    }

    /** @param result its status; 0 for none */
    void onOriginalEnd(int result) {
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
        finish(Mirror.Result.FAILED);
    }

    @Override
    public void abortAnswer(Failure failure) {
        finish(Mirror.Result.FAILED);
    }

    private void cancel() {
        exchange.abandon(Failure.CLIENT_GONE);
        finish(Mirror.Result.ABORTED);
    }

    private void finish(Mirror.Result withoutResponse) {
        if (!running) {
            return;
        }
        running = false;
        exchange.dispose();
        worker.cancelDeadline(timeout);
        worker.memory().remove(this);
        queue.clear();
        mirror.release(queuedBytes);
        mirror.onEnd(status == 0 ? withoutResponse : Mirror.Result.RESPONDED);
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
