package io.millrace.proxy.feature.discovery;

import io.millrace.proxy.net.loop.NanoClock;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A response body with a deadline, which the JDK's own stream lacks, and with a limit on the bytes of one value.
 *
 * <p>Threading: one reader; any thread may close it. Limits: it holds one delivery of the client at a time.
 */
@NullMarked
final class TimedBody extends InputStream implements HttpResponse.BodySubscriber<TimedBody> {
    private static final int MAX_VALUE_MEBIBYTES = 4;

    /** Data, or the end of the body. */
    private record Delivery(
            List<ByteBuffer> buffers,
            boolean last,
            @Nullable Throwable failure) {}

    private final long deadlineNanos;
    private final BlockingQueue<Delivery> deliveries = new LinkedBlockingQueue<>();
    private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    private final Deque<ByteBuffer> buffers = new ArrayDeque<>();
    private volatile boolean ended;
    private long valueBytes;

    TimedBody(long deadlineNanos) {
        this.deadlineNanos = deadlineNanos;
    }

    void beginValue() {
        valueBytes = 0;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        while (buffers.isEmpty()) {
            if (ended) {
                return -1;
            }
            await();
        }
        ByteBuffer first = buffers.getFirst();
        int count = Math.min(length, first.remaining());
        first.get(into, offset, count);
        if (!first.hasRemaining()) {
            buffers.removeFirst();
        }
        valueBytes += count;
        if (valueBytes > (long) MAX_VALUE_MEBIBYTES << 20) {
            throw new IOException("an object in the response is larger than " + MAX_VALUE_MEBIBYTES + " MiB");
        }
        return count;
    }

    private void await() throws IOException {
        var unused = subscription.thenAccept(source -> source.request(1));
        Delivery next;
        try {
            long leftNanos = deadlineNanos - NanoClock.now();
            next = leftNanos <= 0 ? null : deliveries.poll(leftNanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("stopped");
        }
        if (next == null) {
            throw new IOException("the server has gone silent");
        }
        if (next.failure() != null) {
            throw new IOException("the connection broke during the response", next.failure());
        }
        ended = next.last();
        next.buffers().stream().filter(ByteBuffer::hasRemaining).forEach(buffers::add);
    }

    @Override
    public void close() {
        if (!ended) {
            var unused = subscription.thenAccept(Flow.Subscription::cancel);
        }
    }

    @Override
    public CompletionStage<TimedBody> getBody() {
        return CompletableFuture.completedStage(this);
    }

    @Override
    public void onSubscribe(Flow.Subscription source) {
        subscription.complete(source);
    }

    @Override
    public void onNext(List<ByteBuffer> item) {
        deliveries.add(new Delivery(item, false, null));
    }

    @Override
    public void onError(Throwable failure) {
        deliveries.add(new Delivery(List.of(), true, failure));
    }

    @Override
    public void onComplete() {
        deliveries.add(new Delivery(List.of(), true, null));
    }
}
