package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.net.loop.Deadline;
import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.net.socket.SendableFile;
import io.millrace.proxy.traffic.policy.BodySink;
import io.millrace.proxy.traffic.policy.BodySource;
import io.millrace.proxy.traffic.policy.ByteRange;
import io.millrace.proxy.traffic.policy.FileSink;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One download of a range of a large file: by {@code sendfile} where the connection has it, else from memory while the
 * file is hot, else by reads on a file thread. It fails unless all its bytes belong to the version that was looked up.
 *
 * <p>Threading: the event loop. While a read is open, a file thread may act in its place.
 */
@NullMarked
final class FileBody extends Deadline implements BodySource {

    /** A copy of fewer bytes costs less than the further system calls. */
    static final int MIN_SENDFILE_BYTES = 256 * 1024;

    private static final int PREFETCH_BYTES = 2 << 20;

    /** How long pages that were just read are trusted to stay in the page cache. */
    private static final long PREFETCH_VALID_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Reads double in size while the client keeps up. What it does not take in time is dropped, and read again later. */
    private static final int MIN_READ_BYTES = 64 * 1024;

    private static final int MAX_READ_BYTES = 512 * 1024;
    private static final long KEEP_AHEAD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final Logger LOG = LoggerFactory.getLogger(FileBody.class);

    private final Worker worker;
    private final OpenFile file;
    private final long start;
    private final long end;
    private final @Nullable SendableFile sendable;

    private FileVariant variant;
    private long position;
    private long prefetchedEnd;
    private long prefetchedNanos;
    private @Nullable ByteBuf ahead;
    private long aheadStart;
    private boolean sentFromFile;
    private boolean verified;
    private boolean closed;

    /** Ownership: takes one reference to {@code file}. */
    FileBody(Worker worker, FileVariant variant, OpenFile file, ByteRange range) {
        this.worker = worker;
        this.variant = variant;
        this.file = file;
        this.start = range.start();
        this.position = range.start();
        this.end = range.start() + range.length();
        this.sendable = range.length() >= MIN_SENDFILE_BYTES ? file.sendable() : null;
    }

    @Override
    public void read(BodySink sink) {
        variant = variant.latest();
        ByteBuf content = variant.content();
        FileSink direct = sendable == null ? null : sink.fileSink();
        FileSnapshot snapshot = sentFromFile ? null : variant.snapshot();
        if (direct != null && snapshot != null) {
            position += direct.send(snapshot.sendable(), position, (int) (end - position));
        } else if (sendable != null && direct != null) {
            sendFile(sendable, content != null, sink, direct);
        } else if (content != null) {
            sendPiece(content, (int) position, sink);
        } else if (ahead != null && position < aheadStart + ahead.capacity()) {
            sendPiece(ahead, (int) (position - aheadStart), sink);
        } else {
            readAhead(sink);
        }
    }

    /*
     * The kernel reads the file's pages only when it transmits them, which for a slow client is much later. So the last
     * byte, which completes the response, waits until all others are transmitted and the file is found unchanged,
     * or only appended to.
     */
    private void sendFile(SendableFile from, boolean justRead, BodySink sink, FileSink direct) {
        sentFromFile = true;
        long last = end - 1;
        long cachedEnd =
                justRead ? end : worker.nowNanos() - prefetchedNanos < PREFETCH_VALID_NANOS ? prefetchedEnd : 0;
        if (position >= cachedEnd) {
            prefetch(sink);
        } else if (position < last) {
            position += direct.send(from, position, (int) (Math.min(cachedEnd, last) - position));
            if (position == last) {
                direct.awaitTransmitted();
            }
        } else {
            try {
                if (verified || !file.isWritten(false)) {
                    position += direct.send(from, position, 1);
                } else {
                    verify(sink);
                }
            } catch (IOException failed) {
                fail(sink, failed);
            }
        }
    }

    private void verify(BodySink sink) {
        file.threads().execute(() -> {
            try {
                file.requireAppended(start, end, null);
                verified = true;
                sink.readAgain();
            } catch (IOException failed) {
                fail(sink, failed);
            }
        });
    }

    private void prefetch(BodySink sink) {
        long from = position;
        long bytes = Math.min(PREFETCH_BYTES, end - from);
        prefetchedEnd = from + bytes;
        file.threads().execute(() -> {
            try {
                file.prefetch(from, bytes);
                prefetchedNanos = worker.nowNanos();
                sink.readAgain();
            } catch (IOException failed) {
                fail(sink, failed);
            }
        });
    }

    /** Passes no more than is sent at once, so that a slow client never holds the whole buffer. */
    private void sendPiece(ByteBuf from, int index, BodySink sink) {
        int bytes = (int) Math.min(Math.min(sink.pieceBytes(), from.writerIndex() - index), end - position);
        position += bytes;
        sink.write(from.retainedSlice(index, bytes));
    }

    private void readAhead(BodySink sink) {
        int wanted = ahead == null ? MIN_READ_BYTES : Math.min(2 * ahead.capacity(), MAX_READ_BYTES);
        int bytes = (int) Math.min(wanted, end - position);
        long from = position;
        dropAhead();
        file.threads().execute(() -> {
            try {
                ByteBuf data = file.read(from, bytes, false, worker.allocator());
                try {
                    worker.execute(() -> onRead(data, sink));
                } catch (RejectedExecutionException stopped) {
                    data.release();
                }
            } catch (IOException | OutOfMemoryError failed) {
                fail(sink, failed);
            }
        });
    }

    private void onRead(ByteBuf data, BodySink sink) {
        if (closed) {
            data.release();
            return;
        }
        ahead = data;
        aheadStart = position;
        worker.memory().noteRead(data.capacity());
        worker.setDeadline(this, KEEP_AHEAD_NANOS);
        sink.readAgain();
    }

    @Override
    protected void onDeadline() {
        dropAhead();
    }

    private void dropAhead() {
        if (ahead != null) {
            ahead.release();
            ahead = null;
            worker.cancelDeadline(this);
        }
    }

    private static void fail(BodySink sink, Throwable cause) {
        LOG.debug("static: a download is cut short: {}", cause.toString());
        sink.fail();
    }

    @Override
    public int heldBytes() {
        return ahead == null ? 0 : ahead.capacity();
    }

    @Override
    public void close() {
        closed = true;
        dropAhead();
        file.release();
    }
}
