package io.millrace.proxy.feature.policy.files;

import io.millrace.proxy.net.loop.Worker;
import io.millrace.proxy.traffic.policy.BodySink;
import io.millrace.proxy.traffic.policy.BodySource;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.channels.FileChannel;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams a range of an open file, one piece for each read. It owns the channel and one of the places for open files.
 *
 * <p>Threading: called on the event loop; reads and closes on a file thread.
 */
@NullMarked
final class FileBody implements BodySource {

    static final int PIECE_BYTES = 32 * 1024;

    private static final Logger LOG = LoggerFactory.getLogger(FileBody.class);

    private final FileThreads threads;
    private final Worker worker;
    private final FileChannel channel;
    private final long end;
    private long position;

    FileBody(FileThreads threads, Worker worker, FileChannel channel, ByteRange range) {
        this.threads = threads;
        this.worker = worker;
        this.channel = channel;
        this.position = range.start();
        this.end = range.start() + range.length();
    }

    @Override
    public void read(BodySink sink) {
        long from = position;
        int length = (int) Math.min(PIECE_BYTES, end - from);
        position += length;
        worker.memory().noteRead(length);
        threads.execute(() -> readPiece(from, length, sink));
    }

    /* The buffer is taken here, so that a read that waits for a thread holds no memory. */
    private void readPiece(long from, int length, BodySink sink) {
        ByteBuf piece = null;
        try {
            piece = worker.allocator().directBuffer(length, length);
            while (piece.isWritable()) {
                if (piece.writeBytes(channel, from + piece.writerIndex(), piece.writableBytes()) < 0) {
                    throw new IOException("the file has become shorter");
                }
            }
        } catch (IOException | OutOfMemoryError failed) {
            LOG.debug("static: read failed: {}", failed.toString());
            if (piece != null) {
                piece.release();
            }
            sink.fail();
            return;
        }
        sink.write(piece);
    }

    @Override
    public void close() {
        threads.execute(() -> {
            try {
                channel.close();
            } catch (IOException failed) {
                LOG.debug("static: close failed: {}", failed.toString());
            } finally {
                threads.fileClosed();
            }
        });
    }
}
